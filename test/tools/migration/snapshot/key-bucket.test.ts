import { tmpdir } from "node:os";
import t from "tap";
import type { ChangeRecord } from "../../../../src/core/kv/history/change-record.ts";
import { FRESH_META, type MachineMeta } from "../../../../src/core/kv/state.ts";
import { readRevisionKey } from "../../../../src/tools/migration/snapshot/buckets.ts";
import { KeyBucket } from "../../../../src/tools/migration/snapshot/key-bucket.ts";
import { ScratchFile } from "../../../../src/tools/migration/snapshot/scratch-file.ts";

/** The revisions of the rows and of the compaction, for a store whose only key is from revision 5. */
function converted(meta: Partial<MachineMeta>, events: readonly ChangeRecord[] = []) {
  return ScratchFile.during(tmpdir(), async (scratch) => {
    const bucket = new KeyBucket({ ...FRESH_META, ...meta }, scratch, new AbortController().signal);
    const record = { value: Buffer.of(), createRevision: 5, modRevision: 5, version: 1, leaseId: 0 };
    await bucket.add({ table: "keys", key: Buffer.from("a"), record });
    await bucket.add({ table: "events", revision: 0, part: 0, events });
    await bucket.finish(() => undefined);
    const rows = [];
    for await (const { key } of bucket) rows.push(readRevisionKey(Buffer.from(key)).revision);
    return { rows, compacted: bucket.compacted };
  });
}

t.test("etcd goes on from kvd's revision, even if that has no change", async (t) => {
  t.same(await converted({ revision: 5 }), { rows: [5], compacted: 0 });
  t.same(await converted({ revision: 8 }), { rows: [5, 8], compacted: 0 });
});

t.test("etcd lets no watch begin at a revision whose changes kvd has discarded", async (t) => {
  t.same(await converted({ revision: 9, compacted: 8 }), { rows: [5], compacted: 9 });
  t.same(await converted({ revision: 9, compacted: 6, floor: 8 }), { rows: [5, 9], compacted: 8 });
});

t.test("etcd shows no revision between the steps of a range delete", async (t) => {
  const first = { key: Buffer.from("b"), revision: 6, record: undefined, previousRevision: 0 };
  const late = { ...first, key: Buffer.from("c"), revision: 8, effectiveRevision: 6 };
  t.same(await converted({ revision: 9 }, [first, late]), { rows: [5, 6, 8, 9], compacted: 8 });
});
