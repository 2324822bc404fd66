import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { LayoutError } from "../../../../src/core/base/layout.ts";
import { makeRecord, RECORD_TYPE } from "../../../../src/node/storage/format/record.ts";
import { ROW_TABLES } from "../../../../src/node/storage/format/schema.ts";
import {
  ChunkChain,
  chunkKey,
  cutChunks,
  openChunk,
  RowJoiner,
  STREAM_START,
  type StoredRow,
  streamOf,
} from "../../../../src/node/storage/format/snapshot-chunks.ts";
import { CHUNK_BYTES } from "../../../../src/node/storage/snapshot.ts";
import { fc } from "../../../framework/fast-check.ts";
import { comparable, crypto, pattern } from "../../../framework/storage/storage-fixture.ts";

function cut(rows: readonly StoredRow[]) {
  let progress = STREAM_START;
  const contents: Uint8Array[] = [];
  for (const streams of [...rows.map((row) => [streamOf([row])]), []]) {
    const made = cutChunks(crypto, { progress, streams, isEnd: streams.length === 0 });
    progress = made.progress;
    for (const { chunk } of made.sealed)
      contents.push(present(openChunk(crypto, contents.length, chunk), "chunks come in order"));
  }
  return { progress, contents };
}

function join(contents: readonly Uint8Array[]): StoredRow[] {
  const joiner = new RowJoiner();
  const rows = contents.flatMap((content) => joiner.add(content));
  joiner.end();
  return rows;
}

t.test("rows of every length come out of the chunks as they went in", async (t) => {
  const row = fc.record({
    table: fc.constantFrom(...ROW_TABLES),
    key: fc.uint8Array({ maxLength: 40 }),
    value: fc.oneof(
      fc.constant(undefined),
      fc.uint8Array({ maxLength: 100 }),
      // Up to a row that fills several chunks by itself.
      fc.integer({ min: 0, max: 2.5 * CHUNK_BYTES }).map((length) => pattern(length)),
    ),
  });
  await fc.assert(
    fc.property(fc.array(row, { maxLength: 12 }), (rows) => {
      const { progress, contents } = cut(rows);
      const chain = new ChunkChain(crypto);
      for (const content of contents) chain.add(content);
      const isFull = contents.slice(0, -1).every((content) => content.length === CHUNK_BYTES);
      const bytes = contents.reduce((sum, content) => sum + content.length, 0);
      return (
        isFull &&
        progress.chunks === contents.length &&
        progress.bytes === bytes &&
        Buffer.compare(progress.chain, chain.hash) === 0 &&
        JSON.stringify(comparable(join(contents))) === JSON.stringify(comparable(rows))
      );
    }),
    { numRuns: 60 },
  );
  t.pass("60 random lists of rows");
});

t.test("a chunk is known by its number and by every bit of it", async (t) => {
  const content = pattern(500);
  const chunk = makeRecord(crypto, RECORD_TYPE.snapshotChunk, chunkKey(3), content);
  t.same(comparable(openChunk(crypto, 3, chunk)), comparable(content));
  t.equal(openChunk(crypto, 4, chunk), undefined);
  t.equal(openChunk(crypto, 3, chunk.subarray(0, 400)), undefined);
  for (const at of [0, 4, 8, 9, 250, chunk.length - 1]) {
    t.equal(openChunk(crypto, 3, chunk.with(at, (chunk[at] ?? 0) ^ 16)), undefined, `byte ${at}`);
  }
});

t.test("the hash depends on the order of the chunks", async (t) => {
  const hashOf = (...contents: Uint8Array[]): Uint8Array => {
    const chain = new ChunkChain(crypto);
    for (const content of contents) chain.add(content);
    return chain.hash;
  };
  const [one, other] = [pattern(10, 1), pattern(10, 2)];
  t.notSame(comparable(hashOf(one, other)), comparable(hashOf(other, one)));
  t.notSame(comparable(hashOf(one)), comparable(hashOf(one, new Uint8Array(0))));
});

t.test("a stream that ends within a row, or has a row of no table, is refused", async (t) => {
  const { contents } = cut([{ table: "keys", key: pattern(9), value: pattern(100) }]);
  const [content = new Uint8Array(0)] = contents;
  t.throws(() => join([content.subarray(0, 50)]), LayoutError);
  t.throws(() => join([content.with(0, 200)]), LayoutError);
  t.throws(() => join([content.with(4, 200)]), LayoutError, "a record of gigabytes");
});
