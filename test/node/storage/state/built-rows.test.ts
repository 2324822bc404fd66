import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { broken, present } from "../../../../src/core/base/assert.ts";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import type { ChangeRecord } from "../../../../src/core/kv/history/change-record.ts";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import { decodeReceipt } from "../../../../src/node/storage/format/receipt.ts";
import type { RowOperation } from "../../../../src/node/storage/format/record.ts";
import { isReference } from "../../../../src/node/storage/format/reference-rows.ts";
import { RECEIPT_KEY, STATE_TABLES } from "../../../../src/node/storage/format/schema.ts";
import {
  cutChunks,
  STREAM_START,
  type StreamRow,
  streamOf,
} from "../../../../src/node/storage/format/snapshot-chunks.ts";
import { makeManifest } from "../../../../src/node/storage/format/snapshot-manifest.ts";
import { stateOperation } from "../../../../src/node/storage/format/state-operation.ts";
import { SYSTEM_DISK } from "../../../../src/node/storage/lmdb/system-disk.ts";
import { outlineOf } from "../../../../src/node/storage/snapshot.ts";
import { writeChunks } from "../../../../src/node/storage/state/built-rows.ts";
import { COMMIT_KEYS_MAX } from "../../../../src/node/storage/state/staged-keys.ts";
import { ValueReferences } from "../../../../src/node/storage/state/value-references.ts";
import { manifestAt } from "../../../framework/fixtures/fake-snapshots.ts";
import { memoryDisk } from "../../../framework/storage/memory-disk.ts";
import {
  bytesOf,
  comparable,
  crypto,
  IDENTITY,
  keyRow,
  pattern,
  record,
} from "../../../framework/storage/storage-fixture.ts";

t.test("a key refers to its change, and gets its value back when a later row removes that", async (t) => {
  const path = mkdtempSync(join(tmpdir(), "kvd-built-"));
  const environment = await SYSTEM_DISK.createEnvironment(path, STATE_TABLES);
  t.teardown(async () => {
    await environment.close();
    rmSync(path, { recursive: true });
  });
  const write = (...rows: RowOperation[]) => {
    const { sealed } = cutChunks(crypto, { progress: STREAM_START, streams: [streamOf(rows)], isEnd: true });
    const step = { progress: STREAM_START, chunks: sealed.map(({ chunk }) => chunk) };
    return writeChunks({ crypto, environment }, step, (operations) => environment.commit(operations));
  };
  const [key, made] = [bytesOf("key"), { ...record(pattern(300)), createRevision: 5, modRevision: 5 }];
  const events = [{ key, revision: 5, previousRevision: 0, record: made }];
  const change = stateOperation(crypto, ROOT_GROUP, { table: "events", revision: 5, part: 0, events });
  const whole = stateOperation(crypto, ROOT_GROUP, keyRow(key, made));
  const stored = () => Buffer.from(present(environment.get("keys", whole.key), "the key is there"));

  await write(change, whole);
  t.ok(isReference(stored()));
  await write({ ...change, value: undefined });
  t.same(stored(), Buffer.from(whole.value ?? []));
});

/** A new state that takes one step at a time. */
async function newState() {
  const environment = await memoryDisk().createEnvironment("/state", STATE_TABLES);
  const references = new ValueReferences(crypto, (table, key) => environment.get(table, key), broken);
  let [cut, built] = [STREAM_START, STREAM_START];
  /** Returns the number of keys that each commit has written. Without rows, it ends the build. */
  const write = async (rows: readonly StreamRow[]): Promise<number[]> => {
    const { progress, sealed } = cutChunks(crypto, { progress: cut, streams: [streamOf(rows)], isEnd: true });
    const keys: number[] = [];
    const step = { progress: built, chunks: sealed.map(({ chunk }) => chunk) };
    const next = await writeChunks({ crypto, environment }, step, (operations) => {
      keys.push(operations.filter(({ table }) => table === "keys").length);
      environment.commitNow(operations);
    });
    [cut, built] = [progress, present(next, "the chunks are sound")];
    return keys;
  };
  const stored = ({ key }: RowOperation) => {
    const value = environment.get("keys", key);
    const whole = references.whole({ table: "keys", key, value }).value;
    return value && { isReference: isReference(value), whole: comparable(whole) };
  };
  return { environment, write, stored };
}

/** A large put as a snapshot has it, and the whole row of its key. */
function heldPut(name: string, revision: number) {
  const key = bytesOf(name);
  const made = { ...record(pattern(2000, revision)), createRevision: revision, modRevision: revision };
  const events = [{ key, revision, previousRevision: 0, record: made }];
  const row = stateOperation(crypto, ROOT_GROUP, { table: "events", revision, part: 0, events });
  return { change: { ...row, holdsKey: true }, whole: stateOperation(crypto, ROOT_GROUP, keyRow(key, made)) };
}

t.test("the keys of large values reach their table together, and the last row of each counts", async (t) => {
  const { environment, write, stored } = await newState();
  const puts = Array.from({ length: COMMIT_KEYS_MAX + 10 }, (_, at) =>
    heldPut(`key${(at * 7) % 2000}`, at + 1),
  );
  const changes = puts.map(({ change }) => change);
  t.same(await write(changes.slice(0, 1000)), [0]);
  t.same(await write(changes.slice(1000)), [0]);
  t.same(await write([]), [COMMIT_KEYS_MAX, 10]);
  t.equal(environment.rows("meta"), 0, "nothing stays staged");
  t.equal(environment.rows("keys"), 2000);
  const last = puts.slice(-2000).map(({ whole }) => whole);
  t.strictSame(
    last.map(stored),
    last.map(({ value }) => ({ isReference: true, whole: comparable(value) })),
  );
});

t.test("a later row may remove such a key or its change, in the same step or in another", async (t) => {
  const { change, whole } = heldPut("key", 5);
  const rescued = { isReference: false, whole: comparable(whole.value) };
  for (const [{ table, key }, expected] of [
    [whole, undefined],
    [change, rescued],
  ] as const) {
    const removal = { table, key, value: undefined };
    for (const steps of [[[change, removal]], [[change], [removal]]]) {
      const { write, stored } = await newState();
      for (const rows of [...steps, []]) await write(rows);
      t.strictSame(stored(whole), expected, `${table}, in ${steps.length} steps`);
    }
  }
});

t.test("a step that was cut short is written again, also in other portions", async (t) => {
  const random = new SeededRandom(7);
  const rows: RowOperation[] = [];
  const last = new Map<string, Uint8Array | undefined>();
  for (let revision = 1; revision <= 60; revision++) {
    const key = bytesOf(`key${random.below(12)}`);
    const made = { ...record(pattern(300, revision)), createRevision: revision, modRevision: revision };
    const row = (at: number, events: ChangeRecord[]) =>
      stateOperation(crypto, ROOT_GROUP, { table: "events", revision: at, part: 0, events });
    const events = [{ key, revision, previousRevision: 0, record: made }];
    const whole = stateOperation(crypto, ROOT_GROUP, keyRow(key, made));
    rows.push(row(revision, events), whole);
    last.set(Buffer.from(whole.key).toString("hex"), whole.value);
    if (revision > 5) rows.push({ ...row(revision - 5, events), value: undefined });
  }
  const parts = { progress: STREAM_START, streams: [streamOf(rows)], isEnd: true, chunkBytes: 1000 };
  const chunks = cutChunks(crypto, parts).sealed.map(({ chunk }) => chunk);
  const disk = memoryDisk();
  const environment = await disk.createEnvironment("/state", STATE_TABLES);
  const manifest = makeManifest(crypto, { ...manifestAt(1), membership: IDENTITY.genesis });
  const subject = { ...outlineOf(manifest), manifest: manifest.encoded };
  const stored = () => decodeReceipt(crypto, environment.get("meta", RECEIPT_KEY))?.progress ?? STREAM_START;
  let lost = 0;
  for (let progress = stored(); progress.chunks < chunks.length; progress = stored()) {
    const step = {
      progress,
      subject,
      chunks: chunks.slice(progress.chunks, progress.chunks + random.between(1, 8)),
    };
    const isCut = random.isLucky(0.5);
    await writeChunks({ crypto, environment }, step, (operations) => {
      if (isCut && operations.some(({ table }) => table === "meta")) lost++;
      else environment.commitNow(operations);
    });
  }
  t.ok(lost > 3);
  t.equal(environment.rows("events"), 5);
  const references = new ValueReferences(
    crypto,
    (table, key) => environment.get(table, key),
    (reason) => broken(reason),
  );
  const found = [...environment.range("keys", {})].map(({ key, value }) => {
    const whole = references.whole({ table: "keys", key, value }).value;
    return [Buffer.from(key).toString("hex"), comparable(whole)];
  });
  t.same(found, [...last].map(([key, value]) => [key, comparable(value)]).sort());
});

t.test("a damaged row in a sound chunk ends the build before any row of its step is written", async (t) => {
  const { environment, write } = await newState();
  const [sound, other] = [heldPut("a", 5).whole, heldPut("b", 6).whole];
  await t.rejects(write([sound, { ...other, value: sound.value }]), /the chunks are sound/);
  t.equal(environment.rows("keys"), 0);
});

t.test("a change is not removed while the row of its key is damaged", async (t) => {
  const { environment, write } = await newState();
  const { change, whole } = heldPut("key", 5);
  for (const rows of [[change], []]) await write(rows);
  const value = Uint8Array.from(environment.get("keys", whole.key) ?? []);
  value[value.length - 1] = (value.at(-1) ?? 0) ^ 1;
  environment.commitNow([{ ...whole, value }]);
  await t.rejects(write([{ table: "events", key: change.key, value: undefined }]), /the chunks are sound/);
  t.equal(environment.rows("events"), 1);
});
