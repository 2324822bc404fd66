import t from "tap";
import { Directory } from "../../../src/client/calls/directory.ts";
import { OwnCluster } from "../../../src/client/calls/own-cluster.ts";
import { inLineage } from "../../../src/core/base/lineage.ts";
import type { LinkId } from "../../../src/core/transport/service.ts";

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
