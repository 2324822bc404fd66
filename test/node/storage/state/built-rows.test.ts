import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { broken, present } from "../../../../src/core/base/assert.ts";
import { HOME_GROUP } from "../../../../src/core/base/ids.ts";
import type { ChangeRecord } from "../../../../src/core/kv/history/change-record.ts";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import { decodeReceipt } from "../../../../src/node/storage/format/receipt.ts";
import type { RowOperation } from "../../../../src/node/storage/format/record.ts";
import { isReference } from "../../../../src/node/storage/format/reference-rows.ts";
import { RECEIPT_KEY, STATE_TABLES } from "../../../../src/node/storage/format/schema.ts";
import { cutChunks, STREAM_START, streamOf } from "../../../../src/node/storage/format/snapshot-chunks.ts";
import { makeManifest } from "../../../../src/node/storage/format/snapshot-manifest.ts";
import { stateOperation } from "../../../../src/node/storage/format/state-operation.ts";
import { SYSTEM_DISK } from "../../../../src/node/storage/lmdb/system-disk.ts";
import { writeChunks } from "../../../../src/node/storage/state/built-rows.ts";
import { ValueReferences } from "../../../../src/node/storage/state/value-references.ts";
import {
  bytesOf,
  comparable,
  crypto,
  IDENTITY,
  keyRow,
  pattern,
  record,
} from "../../../contract/storage-fixture.ts";
import { manifestAt } from "../../runtime/state/snapshots/fake-snapshots.ts";
import { memoryDisk } from "../memory-disk.ts";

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
  const change = stateOperation(crypto, HOME_GROUP, { table: "events", revision: 5, part: 0, events });
  const whole = stateOperation(crypto, HOME_GROUP, keyRow(key, made));
  const stored = () => Buffer.from(present(environment.get("keys", whole.key), "the key is there"));

  await write(change, whole);
  t.ok(isReference(stored()));
  await write({ ...change, value: undefined });
  t.same(stored(), Buffer.from(whole.value ?? []));
});

t.test("a change that holds its key takes one commit, unless the step also removes it", async (t) => {
  const [key, made] = [bytesOf("key"), { ...record(pattern(3000)), createRevision: 5, modRevision: 5 }];
  const events = [{ key, revision: 5, previousRevision: 0, record: made }];
  const change = stateOperation(crypto, HOME_GROUP, { table: "events", revision: 5, part: 0, events });
  const whole = stateOperation(crypto, HOME_GROUP, keyRow(key, made));
  const build = async (...rows: RowOperation[]) => {
    const environment = await memoryDisk().createEnvironment("/state", STATE_TABLES);
    const streams = [streamOf([{ ...change, holdsKey: true }, ...rows])];
    const chunks = cutChunks(crypto, { progress: STREAM_START, streams, isEnd: true }).sealed;
    const step = { progress: STREAM_START, chunks: chunks.map(({ chunk }) => chunk) };
    let commits = 0;
    await writeChunks({ crypto, environment }, step, (operations) => {
      commits++;
      environment.commitNow(operations);
    });
    const value = present(environment.get("keys", whole.key), "the key is there");
    const references = new ValueReferences(crypto, (table, at) => environment.get(table, at), broken);
    t.same(
      comparable(references.whole({ table: "keys", key: whole.key, value }).value),
      comparable(whole.value),
    );
    return { commits, isReference: isReference(value) };
  };
  t.same(await build(), { commits: 1, isReference: true });
  t.same(await build({ ...change, value: undefined }), { commits: 2, isReference: false });
});

t.test("a step that was cut short is written again, also in other portions", async (t) => {
  const random = new SeededRandom(7);
  const rows: RowOperation[] = [];
  const last = new Map<string, Uint8Array | undefined>();
  for (let revision = 1; revision <= 60; revision++) {
    const key = bytesOf(`key${random.below(12)}`);
    const made = { ...record(pattern(300, revision)), createRevision: revision, modRevision: revision };
    const row = (at: number, events: ChangeRecord[]) =>
      stateOperation(crypto, HOME_GROUP, { table: "events", revision: at, part: 0, events });
    const events = [{ key, revision, previousRevision: 0, record: made }];
    const whole = stateOperation(crypto, HOME_GROUP, keyRow(key, made));
    rows.push(row(revision, events), whole);
    last.set(Buffer.from(whole.key).toString("hex"), whole.value);
    if (revision > 5) rows.push({ ...row(revision - 5, events), value: undefined });
  }
  const parts = { progress: STREAM_START, streams: [streamOf(rows)], isEnd: true, chunkBytes: 1000 };
  const chunks = cutChunks(crypto, parts).sealed.map(({ chunk }) => chunk);
  const disk = memoryDisk();
  const environment = await disk.createEnvironment("/state", STATE_TABLES);
  const manifest = makeManifest(crypto, { ...manifestAt(1), membership: IDENTITY.genesis }).encoded;
  const stored = () => decodeReceipt(crypto, environment.get("meta", RECEIPT_KEY))?.progress ?? STREAM_START;
  let lost = 0;
  for (let progress = stored(); progress.chunks < chunks.length; progress = stored()) {
    const step = {
      progress,
      manifest,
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
