import { tmpdir } from "node:os";
import t from "tap";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import type { ChangeRecord } from "../../../../src/core/kv/history/change-record.ts";
import type { KeyRecord } from "../../../../src/core/kv/key-record.ts";
import { etcdLeaseId, leaseIdsOf } from "../../../../src/core/kv/lease-id.ts";
import {
  FRESH_META,
  type MachineMeta,
  type ReplacedRow,
  type StateRow,
} from "../../../../src/core/kv/state.ts";
import { streamOf } from "../../../../src/node/storage/format/snapshot-chunks.ts";
import { stateOperation } from "../../../../src/node/storage/format/state-operation.ts";
import type { SnapshotManifest } from "../../../../src/node/storage/snapshot.ts";
import { decode, encode } from "../../../../src/system/etcd-protocol/codec.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import { readRevisionKey } from "../../../../src/tools/migration/snapshot/buckets.ts";
import { etcdBuckets } from "../../../../src/tools/migration/snapshot/kvd-to-etcd.ts";
import { ScratchFile } from "../../../../src/tools/migration/snapshot/scratch-file.ts";
import { readerOf, snapshotOf } from "../../../framework/etcd/bolt-files.ts";

type Given = (StateRow | ReplacedRow) & { readonly holdsKey?: true };

const job = { signal: new AbortController().signal, onProgress() {}, onNote() {} };

function recordAt(modRevision: number, more: Partial<KeyRecord> = {}): KeyRecord {
  return {
    value: Buffer.from(`v${modRevision}`),
    createRevision: 1,
    modRevision,
    version: 1,
    leaseId: 0,
    ...more,
  };
}

const keyRow = (key: string, record?: KeyRecord) =>
  ({ table: "keys", key: Buffer.from(key), record }) as const;

function change(key: string, revision: number, record?: KeyRecord, previousRevision = 0): ChangeRecord {
  return { key: Buffer.from(key), revision, record, previousRevision };
}

const changes = (...events: ChangeRecord[]) =>
  ({ table: "events", revision: events.at(-1)?.revision ?? 0, part: 0, events }) as const;

function converted(
  meta: Partial<MachineMeta>,
  given: readonly Given[],
  damage = (bytes: Uint8Array) => bytes,
) {
  const crypto = new SystemCrypto();
  const bytes = damage(
    streamOf(
      given.map((row) => ({ ...stateOperation(crypto, ROOT_GROUP, row), holdsKey: row.holdsKey === true })),
    ),
  );
  const manifest = { machine: { ...FRESH_META, ...meta }, bytes: bytes.length } as SnapshotManifest;
  const read = (offset: number, target: Uint8Array) => {
    target.set(bytes.subarray(offset, offset + target.length));
    return target;
  };
  return ScratchFile.during(tmpdir(), async (scratch) => {
    const file = readerOf(await snapshotOf((await etcdBuckets({ manifest, read }, scratch, job)).buckets));
    const rows = Array.from(file.bucket("key") ?? [], ({ key, value }) => ({
      ...readRevisionKey(key),
      value,
      item: decode("KeyValue", value),
    }));
    const [compaction] = file.bucket("meta") ?? [];
    const compacted = compaction ? readRevisionKey(compaction.value).revision : 0;
    return { rows, compacted, scratchBytes: scratch.bytes };
  });
}

/** The revisions of the rows and of the compaction, for a store whose only key is from revision 5. */
async function revisions(meta: Partial<MachineMeta>, ...later: ChangeRecord[]) {
  const given = [changes(change("a", 5, recordAt(5)), ...later), keyRow("a", recordAt(5))];
  const { rows, compacted } = await converted(meta, given);
  return { rows: rows.map(({ revision }) => revision), compacted };
}

t.test("etcd goes on from kvd's revision, even if that has no change", async (t) => {
  t.same(await revisions({ revision: 5 }), { rows: [5], compacted: 0 });
  t.same(await revisions({ revision: 8 }), { rows: [5, 8], compacted: 0 });
});

t.test("etcd lets no watch begin at a revision whose changes kvd has discarded", async (t) => {
  t.same(await revisions({ revision: 9, compacted: 8 }), { rows: [5], compacted: 9 });
  t.same(await revisions({ revision: 9, compacted: 6, floor: 8 }), { rows: [5, 9], compacted: 8 });
});

t.test("etcd shows no revision between the steps of a range delete", async (t) => {
  const late = { ...change("c", 8), effectiveRevision: 6 };
  t.same(await revisions({ revision: 9 }, change("b", 6), late), { rows: [5, 6, 8, 9], compacted: 8 });
});

t.test(
  "older records come in the order of their revisions, and only the last row of a key counts",
  async (t) => {
    const { rows } = await converted({ revision: 12, compacted: 9 }, [
      { ...changes(change("held", 8, recordAt(8))), holdsKey: true },
      keyRow("a", recordAt(7)),
      keyRow("b", recordAt(3)),
      keyRow("c", recordAt(4)),
      keyRow("d", recordAt(2)),
      keyRow("b"),
      changes(
        change("c", 11, recordAt(11), 4),
        change("e", 11, recordAt(11)),
        change("e", 12, undefined, 11),
      ),
      keyRow("c", recordAt(11)),
      { ...keyRow("c", recordAt(4)), table: "replaced" },
    ]);
    t.same(
      rows.map(({ revision, item }) => `${revision} ${item.key} ${Buffer.from(item.value)}`),
      ["2 d v2", "4 c v4", "7 a v7", "8 held v8", "11 c v11", "11 e v11", "12 e "],
    );
  },
);

t.test("a key with a TTL gets a lease only in its current record", async (t) => {
  const expiry = (key: string) =>
    ({ table: "expiries", key: Buffer.from(key), expiry: { kind: "ttl", expiresMs: 5000 } }) as const;
  const { rows } = await converted({ revision: 6, compacted: 3 }, [
    ...["old", "new"].map(expiry),
    changes(change("new", 5, recordAt(5)), change("new", 6, recordAt(6), 5)),
    keyRow("new", recordAt(6)),
    keyRow("old", recordAt(2)),
  ]);
  t.same(
    rows.map(({ item }) => item.lease !== 0n),
    [true, false, true],
  );
});

t.test("each row is what the codec would write, and no value passes through the scratch file", async (t) => {
  const records = [0, 1, 127, 128, 16_384, 700_000].flatMap((valueBytes, at) =>
    [0n, 127n, 2n ** 53n - 1n, -5n].map((lease, next) =>
      recordAt(2 ** (8 * at + 2) + next, {
        value: Buffer.alloc(valueBytes, at),
        version: 2 ** (7 * at),
        ...leaseIdsOf(lease),
      }),
    ),
  );
  const revision = records.at(-1)?.modRevision ?? 0;
  const leases = [...new Set(records.map(({ leaseId }) => leaseId))].filter((id) => id > 0);
  const given = [
    ...leases.map((id) => ({ table: "leases", id, lease: { ttlMs: 1000, expiresMs: 1000 } }) as const),
    ...records.map((record, at) => changes(change(`k${at}`, record.modRevision, record))),
    ...records.map((record, at) => keyRow(`k${at}`, record)),
  ];
  const wanted = records.map((record, at) =>
    encode("KeyValue", { ...record, key: Buffer.from(`k${at}`), lease: etcdLeaseId(record) }),
  );
  for (const compacted of [0, revision]) {
    const { rows, scratchBytes } = await converted({ revision, compacted }, given);
    t.same(
      rows.map(({ value }, at) => wanted[at]?.equals(value)),
      wanted.map(() => true),
    );
    t.ok(scratchBytes < 10_000);
  }
});

t.test("a damaged or cut row is refused", async (t) => {
  const given = [keyRow("a", recordAt(1))];
  await t.rejects(
    converted({}, given, (bytes) => bytes.fill(0, -1)),
    /damaged: a row failed verification/,
  );
  await t.rejects(
    converted({}, given, (bytes) => bytes.subarray(0, -1)),
    /damaged: its last row is truncated/,
  );
});
