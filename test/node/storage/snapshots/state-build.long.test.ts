import t from "tap";
import { EMPTY_BYTES } from "../../../../src/core/base/bytes.ts";
import { STREAM_START } from "../../../../src/node/storage/format/snapshot-chunks.ts";
import { outlineOf } from "../../../../src/node/storage/snapshot.ts";
import { StateBuild } from "../../../../src/node/storage/snapshots/state-build.ts";
import { manifestAt } from "../../../framework/fixtures/fake-snapshots.ts";

t.test("the steps of a build grow with it, even if its chunks arrive one by one", async (t) => {
  const manifest = manifestAt(5, 40);
  const snapshot = { outline: outlineOf(manifest), manifest, readyChunks: 0, readChunk: () => EMPTY_BYTES };
  const steps: number[] = [];
  const ends: boolean[] = [];
  const due: (() => void)[] = [];
  const build = new StateBuild({
    timers: { soon: (action) => void due.push(action) },
    snapshot,
    from: STREAM_START,
    state: {
      number: 2,
      remove: async () => undefined,
      stepChunks: () => 6,
      write({ progress, chunks }, done) {
        steps.push(chunks.length);
        due.push(() => done({ ...progress, chunks: progress.chunks + chunks.length, bytes: manifest.bytes }));
      },
      finish: (_, done) => done(true),
    },
    onEnd: (isSound) => ends.push(isSound),
  });
  while (snapshot.readyChunks < manifest.chunks) {
    snapshot.readyChunks++;
    build.wake();
    while (due.length > 0) due.shift()?.();
  }
  t.strictSame(steps, [1, 1, 1, 1, 2, 2, 3, 3, 4, 5, 6, 6, 5]);
  t.strictSame(ends, [true]);
});
