import { createSocket } from "node:dgram";
import { once } from "node:events";
import t from "tap";
import { freePorts } from "../../../../src/tools/dev/ports.ts";
import { RollCall } from "../../../../src/tools/migration/deployment/roll-call.ts";

t.test("a machine learns whether another is ready, absent or cut off", async (t) => {
  const [a, b] = (await freePorts(2)).map((port, index) => ({
    name: `n${index}`,
    endpoint: `127.0.0.1:${port}`,
    port,
  }));
  const plan = { secret: "secret", members: [a!, b!] };
  await RollCall.during(plan, a!, async (call) => {
    const other = async () => [...(await call.others(new AbortController().signal)).values()].join();
    t.equal(await other(), "absent");
    await RollCall.during(plan, b!, async (theirs) => {
      t.equal(await other(), "rehearsing");
      theirs.isReady = true;
      t.equal(await other(), "ready");
    });
    const silent = createSocket("udp4");
    t.teardown(() => void silent.close());
    await once(silent.bind(b!.port, "127.0.0.1"), "listening");
    t.equal(await other(), "unreached");
    await t.rejects(RollCall.during(plan, b!, other), /cannot bind UDP port \d+: EADDRINUSE/);
  });
});
