import t from "tap";
import { isDue, renewalObstacle } from "../../../../src/cli/kvadm/secrets/due-certificate.ts";
import { present } from "../../../../src/core/base/assert.ts";
import { Authority } from "../../../../src/system/certificates/authority.ts";
import { certificatesIn } from "../../../../src/system/io/certificates.ts";

const DAY_MS = 24 * 3_600_000;
const authority = await Authority.create();
const held = present(certificatesIn(await authority.forNode("n1", []))[0], "it has a certificate");

t.test("an expired certificate is renewed, unless the CA has expired or the clock is wrong", async (t) => {
  const todayMs = Date.now();
  let days = 800;
  t.capture(Date, "now", () => todayMs + days * DAY_MS);
  t.ok(isDue(held, authority, DAY_MS));
  t.equal(renewalObstacle(held, authority, Date.now()), undefined);
  t.match(renewalObstacle(held, authority, todayMs), /clock is .* ahead/);
  days = 4000;
  t.match(renewalObstacle(held, authority, Date.now()), /renew-authority/);
});
