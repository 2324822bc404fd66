import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { type Fetching, fetchSnapshot } from "../../../../src/tools/backup/snapshot/snapshot-fetch.ts";
import { pollMembers } from "../../../../src/tools/monitor/poll.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";
import { QUIET_JOB } from "../../../framework/storage/trial-disk.ts";

/** A cluster with one key. A snapshot normally comes from the `preferred` follower. */
async function clusterOf(size: number) {
  const world = virtualCluster(size);
  const { cluster, client, ended, leader } = world;
  await ended(client.put("first", "v"));
  await cluster.runFor(2_000);
  const [preferred, ...others] = cluster.members.filter((member) => member !== leader());
  const notes: string[] = [];
  const job = { ...QUIET_JOB, onNote: (note: string) => void notes.push(note) };
  async function fetch(options: Pick<Fetching, "sender"> = {}) {
    const members = await ended(pollMembers(client, 500));
    const fetching = { client, job, timeoutMs: 2_000, chunkTimeoutMs: 2_000, maxAgeMs: 0, ...options };
    return ended(fetchSnapshot({ id: ROOT_GROUP, operator: client.operator, members }, fetching));
  }
  return { ...world, preferred: present(preferred, "there is a follower"), others, notes, fetch };
}

t.test("a follower with a full disk is skipped, unless it was named", async (t) => {
  const { cluster, client, ended, preferred, others, notes, fetch } = await clusterOf(3);
  preferred.storage.fill(60_000);
  await cluster.runFor(3_000);
  await ended(client.put("second", "v"));
  t.match(await fetch(), { servedBy: others[0]?.name, manifest: { machine: { keyCount: 2 } } });
  t.match(notes, [/^asking another member, because \S+ provided no snapshot/]);
  await t.rejects(fetch({ sender: preferred.address }), /try another node/);
});

t.test("without a quorum, the survivor with the most writes sends the snapshot", async (t) => {
  const { cluster, client, ended, leader, preferred, others, notes, fetch } = await clusterOf(5);
  for (const { name } of [leader(), ...others]) cluster.network.cut(name, preferred.name);
  await ended(client.put("second", "v"));
  await cluster.runFor(1_000);
  for (const member of [leader(), ...others.slice(1)]) member.kill();
  await cluster.runFor(3_000);
  t.equal(preferred.status()?.keys, 1);
  t.match(await fetch(), { servedBy: others[0]?.name, manifest: { machine: { keyCount: 2 } } });
  t.match(notes, [/^no quorum is reachable/]);
});
