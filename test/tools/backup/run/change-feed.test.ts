import t from "tap";
import { formatCursor } from "../../../../src/client/watches/watch-cursor.ts";
import { copyChanges } from "../../../../src/tools/backup/run/change-feed.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";
import { QUIET_JOB as job } from "../../../framework/storage/trial-disk.ts";

const cursorAt = (low: number, high: number) =>
  formatCursor([
    { start: Buffer.from(""), end: Buffer.from("m"), from: low },
    { start: Buffer.from("m"), end: undefined, from: high },
  ]);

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
