import t from "tap";
import { formatCursor } from "../../../../src/client/watches/watch-cursor.ts";
import { copyChanges, passTime } from "../../../../src/tools/backup/run/change-feed.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";
import { QUIET_JOB as job } from "../../../framework/storage/trial-disk.ts";

const cursorAt = (low: number, high: number) =>
  formatCursor({
    marks: [
      { start: Buffer.from(""), end: Buffer.from("m"), from: low },
      { start: Buffer.from("m"), end: undefined, from: high },
    ],
  });

t.test("a cycle ends soon after its last group has skipped the target revision", async (t) => {
  const deletion = (key: string, revision: number) => ({
    kind: "delete",
    key: Buffer.from(key),
    revision,
    time: new Date(0),
    endsRevision: true,
  });
  const watch = {
    cursor: cursorAt(1, 1),
    async *[Symbol.asyncIterator]() {
      this.cursor = cursorAt(10, 1);
      yield deletion("a", 9);
      for (let revision = 10; ; revision++) {
        this.cursor = cursorAt(10, revision + 1);
        yield deletion("z", revision);
      }
    },
  };
  const client = Object.assign(virtualCluster(1).client, { watch: () => watch });
  const feed = { client, job, write: async () => undefined, corrected: (ms: number) => ms };
  t.same(await copyChanges(cursorAt(1, 1), cursorAt(10, 10), feed), { to: cursorAt(10, 11), count: 2 });
});

t.test("the root group passes a backup cycle's time even if a shard has moved since", async (t) => {
  const { cluster, client, ended, leader } = virtualCluster(3);
  const spread = (groups: number) =>
    ended(client.shards.spread("s/", groups).then(() => client.shards.settled()));
  await ended(client.put("key", "value"));
  const root = leader();
  for (const { host } of cluster.members)
    host.jumpWallClock(root.host.wallMs() - host.wallMs() + (host === root.host ? 0 : 1000));
  await cluster.runFor(15_000);
  await spread(3);
  await cluster.runFor(5_000);
  // A cycle ends at the latest timestamp of any group, which is ahead of the root group's clock.
  const untilMs = Math.floor(root.host.wallMs()) + 1000;
  await spread(1);
  t.ok(await ended(passTime(client, untilMs, job.signal)), "the history reaches into the former group");
  t.ok(root.groups[0]?.state.machine.hasPassed(untilMs));
});
