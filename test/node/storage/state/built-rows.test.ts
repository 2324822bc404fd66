import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { HOME_GROUP } from "../../../../src/core/base/ids.ts";
import type { RowOperation } from "../../../../src/node/storage/format/record.ts";
import { isReference } from "../../../../src/node/storage/format/reference-rows.ts";
import { STATE_TABLES } from "../../../../src/node/storage/format/schema.ts";
import { cutChunks, STREAM_START, streamOf } from "../../../../src/node/storage/format/snapshot-chunks.ts";
import { stateOperation } from "../../../../src/node/storage/format/state-operation.ts";
import { SYSTEM_DISK } from "../../../../src/node/storage/lmdb/system-disk.ts";
import { writeChunks } from "../../../../src/node/storage/state/built-rows.ts";
import { bytesOf, crypto, keyRow, pattern, record } from "../../../contract/storage-fixture.ts";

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
