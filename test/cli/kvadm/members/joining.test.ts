import t from "tap";
import { whyMayBeRunning } from "../../../../src/cli/kvadm/members/joining.ts";
import { openUdpNetwork } from "../../../../src/system/io/udp-network.ts";

const ELSEWHERE = "192.0.2.3";

/** Checks a member whose host resolves to `found`. Nothing is sent to these addresses. */
function check(host: string, port: number, ...found: readonly string[]): Promise<string | undefined> {
  return whyMayBeRunning({ name: "n3", address: { host, port } }, (_, done) => done(found));
}

t.test("a member counts as lost only at a free port of this machine", async (t) => {
  const holder = await openUdpNetwork({ host: "127.0.0.1", port: 0 });
  const { port } = holder.local;
  await t.rejects(check("db3", port, "127.0.0.1"), { code: "running", message: /holds its port/ });
  holder.close();
  t.equal(await check("db3", port, "127.0.0.1"), undefined);
  for (const found of [[], [ELSEWHERE], ["127.0.0.1", ELSEWHERE]])
    t.match(await check("db3", port, ...found), /^db3 does not resolve to this machine/, `waits: ${found}`);
  await t.rejects(check(ELSEWHERE, port, ELSEWHERE), { code: "elsewhere", message: /member remove n3$/ });
});

t.test("a name that resolves to loopback may stand for any address of this machine", async (t) => {
  const holder = await openUdpNetwork({ host: "127.0.0.1", port: 0 });
  t.teardown(() => holder.close());
  const { port } = holder.local;
  await t.rejects(check("db3", port, "127.0.1.1"), { code: "running", message: /holds its port/ });
  t.equal(await check("127.0.1.1", port, "127.0.1.1"), undefined, "an IP address stands only for itself");
});
