import t from "tap";
import { EMPTY_BYTES } from "../../../../src/core/base/bytes.ts";
import { cutChunks } from "../../../../src/node/storage/format/snapshot-chunks.ts";
import { SIZES } from "../../../../src/node/storage/sizes.ts";
import { SnapshotWriter } from "../../../../src/node/storage/snapshots/snapshot-writer.ts";
import { emptyState } from "../../../../src/node/storage/state/initial-state.ts";
import { crypto, IDENTITY, stillTimers } from "../../../framework/storage/storage-fixture.ts";

const STEP_BYTES = 100_000;
const FLUSH_STEPS = 4;
const FLUSHES_MAX = 50;

t.test("a walk overtakes flushes that leave no gap, and that each add more than a step takes", async (t) => {
  let [stepsLeft, flushes] = [20, 0];
  let flushing = Promise.resolve();
  const ended = new Promise((onEnd) => {
    const writer = new SnapshotWriter({
      chunkBytes: SIZES.chunkBytes,
      crypto,
      timers: stillTimers,
      clusterId: IDENTITY.clusterId,
      state: {
        mark: emptyState(IDENTITY.genesis).mark,
        cut: (parts, done) => done(cutChunks(crypto, parts)),
        walk: ({ table }, done) =>
          void flushing.then(() => {
            const hasRows = table === "events" && stepsLeft-- > 0;
            done({
              stream: new Uint8Array(hasRows ? STEP_BYTES : 0),
              last: hasRows ? EMPTY_BYTES : undefined,
              omitted: 0,
              notHolding: [],
            });
          }),
      },
      write: (_, done) => setImmediate(done),
      onEnd,
    });
    const flush = () => {
      if (writer.passed === undefined || ++flushes === FLUSHES_MAX) return;
      flushing = new Promise(setImmediate).then(() => {
        stepsLeft += FLUSH_STEPS;
        writer.onFlushedStream(EMPTY_BYTES, FLUSH_STEPS * STEP_BYTES);
        writer.whenRedone(flush);
      });
    };
    flush();
  });
  await ended;
  t.ok(flushes > 3 && flushes < 10, `it ended after ${flushes} flushes`);
});
