import t from "tap";
import { KvdError } from "../../../src/core/base/errors.ts";
import { bytes, SimulatedEtcdApi } from "../etcd/services/simulated-etcd-api.ts";

const PUT = { kind: "put", key: bytes("a"), value: bytes("1"), previous: false } as const;

t.test("a write succeeds once although the gateway's cluster time is far ahead", async (t) => {
  const api = await SimulatedEtcdApi.at("follower", t);
  const { port, stream, clock } = api.gateway;
  stream.time.learn(stream.time.at(clock.nowMs()) + 3_600_000, clock.nowMs(), true);
  t.match(await api.wait(port.execute(PUT)), { revision: 2, version: 1 });
});

t.test("in a plain cluster the port alone refuses what a caller may not do", async (t) => {
  const api = await SimulatedEtcdApi.with(t);
  const port = api.gateway.port.with({ rights: { id: "app", role: "read-write", prefix: bytes("app/") } });
  const all = { start: bytes("a"), end: undefined, previous: false, from: 1, skip: 0, waits: false };
  for (const ask of [
    () => port.execute(PUT),
    () => port.read({ kind: "get", key: PUT.key }),
    () => port.follow(all),
  ])
    t.equal(await api.cluster.codeOf(ask()), "forbidden");
  t.same(await api.contents(), []);
});

t.test(
  "a follower of changes gets each one once, although its poll is repeated in an election",
  async (t) => {
    const api = await SimulatedEtcdApi.at("follower", t);
    const { cluster, gateway } = api;
    const revisions: number[] = [];
    const followed = { start: PUT.key, end: undefined, previous: false, from: 2, skip: 0, waits: true };
    const following = gateway.port.follow(followed, ({ changes }) =>
      revisions.push(...changes.map((one) => one.revision)),
    );
    await cluster.runFor(100);
    await api.wait(gateway.port.execute(PUT));
    // The poll's wait ends while the node has no leader.
    await cluster.runFor(4600);
    for (const index of [0, 1, 2]) if (index !== api.node) cluster.kill(index);
    const last = await api.wait(following.catch((error: unknown) => error));
    t.ok(last instanceof KvdError, "no repeat finds the change again");
    t.same(revisions, [2]);
  },
);
