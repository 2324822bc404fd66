import t from "tap";
import { Directory } from "../../../src/client/calls/directory.ts";
import { OwnCluster, type Welcome } from "../../../src/client/calls/own-cluster.ts";
import { newIncarnation } from "../../../src/core/base/incarnation.ts";
import { inLineage } from "../../../src/core/base/lineage.ts";
import type { LinkId } from "../../../src/core/transport/service.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";

const LOST = new Uint8Array(32).fill(1);
const RESTORED = inLineage(new Uint8Array(32), LOST);

t.test("a client takes a restored cluster only when its own is gone, and never goes back", async (t) => {
  const nodes = new Directory([1, 2, 3].map((port) => ({ host: "127.0.0.1", port }))).seeds;
  const cluster = new OwnCluster();
  const greet = (index: number, clusterId: Uint8Array, hasLeader = true) => {
    const leader = hasLeader ? { name: "n1", host: "127.0.0.1", port: 1 } : undefined;
    const welcome = { kind: "welcome", clusterId, node: "n1", timeMs: 0, leader, members: [] } as const;
    return cluster.onWelcome(welcome, nodes[index]!, nodes);
  };
  t.same([greet(0, LOST), greet(2, RESTORED), greet(0, LOST)], ["own", "candidate", "own"]);
  nodes[0]!.phase = { kind: "up", link: 1 as LinkId };
  t.same([greet(2, RESTORED), greet(2, RESTORED)], ["candidate", "candidate"], "a copy beside the cluster");
  nodes[0]!.phase = { kind: "closed", notBeforeMs: 0 };
  t.same(
    [greet(2, RESTORED, false), greet(2, RESTORED), greet(2, RESTORED)],
    ["candidate", "candidate", "successor"],
  );
  t.equal(greet(0, LOST), "foreign");
});

t.test("a client tells apart the histories that share a cluster id", async (t) => {
  const random = new SeededRandom(1);
  const history = (origin: "init" | "restore", clusterId: Uint8Array) => ({
    clusterId,
    bootstrapId: newIncarnation(origin, 1, random),
    epoch: 2,
  });
  const standings = (...welcomes: Partial<Welcome>[]): string => {
    const leader = { name: "n1", host: "127.0.0.1", port: 1 };
    const [nodes, cluster] = [new Directory([leader]).seeds, new OwnCluster()];
    const base = { kind: "welcome", clusterId: LOST, node: "n1", timeMs: 0, leader, members: [] } as const;
    return welcomes.map((one) => cluster.onWelcome({ ...base, ...one }, nodes[0]!, nodes)).join(" ");
  };
  const [first, second] = [history("init", LOST), history("init", LOST)];
  const [restored, again] = [history("restore", RESTORED), history("restore", RESTORED)];
  const early = { pending: "n3", epoch: 1 };
  t.equal(standings(first, second, first), "own foreign own");
  t.equal(standings({}, first, {}, second), "own own own foreign", "nodes before 0.9.0 name no history");
  t.equal(standings(early, early, first, early), "own own own unproven");
  t.equal(standings(first, restored, again, restored), "own successor successor foreign");
  t.equal(standings(restored, second), "own foreign", "an empty store is no restore");
  t.equal(standings({ epoch: 9 }, second, { ...first, epoch: 9 }), "own unproven own");
});
