import { setTimeout as sleep } from "node:timers/promises";
import t from "tap";
import {
  isDue,
  keptClientLifetimeMs,
  keptLifetimeMs,
  renewalObstacle,
} from "../../../../src/cli/kvadm/secrets/due-certificate.ts";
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

t.test("a certificate that merely ended with its CA does not pass that lifetime on", async (t) => {
  const hourMs = 3_600_000;
  const old = await Authority.create(60 * hourMs);
  const [ended] = certificatesIn(await old.forClient("app", "0"));
  const node = certificatesIn(await old.forNode("n1", []));
  const briefNode = certificatesIn(await old.forNode("n1", [], hourMs));
  // Dates have whole seconds.
  await sleep(1_000);
  const renewed = await old.extended();
  const [brief] = certificatesIn(await renewed.forClient("app", "0", hourMs));
  t.strictSame(
    [ended, brief].map((one) => one && keptClientLifetimeMs(one, renewed.trusted)),
    [undefined, hourMs],
  );
  t.strictSame([node, briefNode].map(keptLifetimeMs), [undefined, hourMs]);
});
