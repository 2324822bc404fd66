import t from "tap";
import type { NodeId } from "../../../../src/core/base/ids.ts";
import { SlowDisk } from "../../../../src/core/paxos/leader/slow-disk.ts";
import { Cluster, type Node } from "../cluster.ts";
import { membershipOf, SeededRandom } from "../fixtures.ts";

/** The verdict after the same report has come every 100 ms. */
function isWorseAfter(forMs: number, ownMs: number, theirsMs: number, slowDisk = new SlowDisk()): boolean {
  for (let nowMs = 0; nowMs < forMs; nowMs += 100) slowDisk.isWorse(ownMs, theirsMs, nowMs);
  return slowDisk.isWorse(ownMs, theirsMs, forMs);
}

t.test(
  "a disk is worse when for two seconds its writes take over 75 ms, and twice the other's",
  async (t) => {
    t.equal(isWorseAfter(2000, 76, 37), true);
    t.equal(isWorseAfter(1999, 76, 37), false);
    t.equal(isWorseAfter(2000, 75, 0), false);
    t.equal(isWorseAfter(2000, 76, 38), false);
  },
);

t.test("a slow write now and then is no evidence", async (t) => {
  const slowDisk = new SlowDisk();
  t.notOk(Array.from({ length: 100 }, (_, index) => slowDisk.isWorse(188, 1, 500 * index)).includes(true));
});

t.test("leadership stays for a minute after a hand-over, whatever the disks do", async (t) => {
  const slowDisk = new SlowDisk();
  slowDisk.onHandOver(1000);
  t.equal(isWorseAfter(60_999, 5000, 0, slowDisk), false);
  t.equal(slowDisk.isWorse(5000, 0, 61_000), true);
});

/** Three nodes with a leader. Their disks take 1 ms unless `diskMs` says otherwise. */
function ledCluster(): { cluster: Cluster; leader: Node; diskMs: Map<NodeId, number> } {
  const random = new SeededRandom(3);
  const diskMs = new Map<NodeId, number>();
  const cluster: Cluster = new Cluster({
    membership: membershipOf(3),
    random,
    delayMs: () => 1,
    diskMs: (node) => diskMs.get(node) ?? 1,
  });
  for (const node of cluster.nodes) node.start();
  cluster.runUntil(() => cluster.leader !== undefined, 5000);
  const { leader } = cluster;
  if (leader === undefined) throw new Error("nobody leads");
  return { cluster, leader, diskMs };
}

/** Writes continuously, one value at a time. */
function work(cluster: Cluster, forMs: number): void {
  for (const endMs = cluster.nowMs + forMs; cluster.nowMs < endMs; ) {
    cluster.leader?.propose(Uint8Array.of(cluster.nowMs % 251));
    cluster.run(5);
  }
}

const handOvers = ({ notices }: Cluster) => notices.filter(({ notice }) => notice.kind === "slow-disk");

t.test("a leader whose disk turns slow hands over once, to a member with a fast disk", async (t) => {
  const { cluster, leader, diskMs } = ledCluster();
  work(cluster, 500);
  t.same(handOvers(cluster), [], "not while all disks are quick");
  diskMs.set(leader.id, 130);
  work(cluster, 5000);
  t.match(handOvers(cluster), [{ node: leader.id }]);
  t.not(cluster.leader?.id, leader.id);
  const chosen = cluster.acknowledged;
  work(cluster, 500);
  t.ok(cluster.acknowledged > chosen + 20, "and its successor goes on at its own pace");
});

t.test("no leader hands over if all disks are slow", async (t) => {
  const { cluster, leader, diskMs } = ledCluster();
  for (const { id } of cluster.nodes) diskMs.set(id, 130);
  work(cluster, 5000);
  t.same(handOvers(cluster), []);
  t.equal(cluster.leader?.id, leader.id);
});

t.test("leadership does not circulate when one disk after another turns slow", async (t) => {
  const { cluster, leader, diskMs } = ledCluster();
  diskMs.set(leader.id, 130);
  work(cluster, 3000);
  const successor = cluster.leader;
  diskMs.delete(leader.id);
  diskMs.set(successor?.id ?? leader.id, 130);
  work(cluster, 50_000);
  t.equal(handOvers(cluster).length, 1);
  work(cluster, 12_000);
  t.equal(handOvers(cluster).length, 2, "a minute later it does");
});
