import t from "tap";
import { RecentChanges } from "../../../../../src/gateway/etcd/services/watch/recent-changes.ts";

t.test("a small change does not keep alive the other answers that were read with it", async (t) => {
  const recent = new RecentChanges(1);
  for (let revision = 1; revision <= 200; revision++) {
    const read = new Uint8Array(64 * 1024).fill(revision);
    const [key, event, previous] = [read.subarray(0, 1), read.subarray(1, 50), read.subarray(50, 50)];
    recent.add("a", { key, revision, isPut: true, event, previous });
  }
  const changes = [...recent.between({ start: "", end: undefined }, 1, 200)];
  t.same([changes.length, changes[6]?.event], [200, new Uint8Array(49).fill(7)]);
  const buffers = new Set(
    changes.flatMap(({ key, event, previous }) => [key.buffer, event.buffer, previous.buffer]),
  );
  const bytes = [...buffers].reduce((sum, { byteLength }) => sum + byteLength, 0);
  t.ok(bytes < 2 ** 20, `they keep ${bytes} bytes`);
});
