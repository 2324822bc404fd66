import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import type { Changes, CheckedStore } from "./checked-store.ts";

/** Values are slices of this, so the model needs no memory for them, and a misplaced page shows. */
const NOISE = Buffer.from(new SeededRandom(1).bytes(2 ** 18));
const COMMITS = 2000;
const KEYS = 3000;

/** With pages of 512 bytes, the tree of free pages gains and loses its third level within a few hundred commits. */
export const LOADS = {
  dense: { pageBytes: 512, run: dense },
  rough: { pageBytes: 512, run: rough },
  purge: { pageBytes: 4096, run: purge },
};
export type LoadName = keyof typeof LOADS;

function noise(random: SeededRandom, bytes: number) {
  const start = random.below(NOISE.length - bytes);
  return NOISE.subarray(start, start + bytes);
}

/** Draws runs of puts or of removals. Now and then their shape changes, so that the table fills and empties in waves. */
function waves(random: SeededRandom): () => Changes {
  const usualBytes = random.between(100, 2000);
  const newShape = () => ({
    length: random.between(2, 32),
    gap: random.between(1, 2),
    removals: random.pick([0.05, 0.5, 0.95]),
  });
  let shape = newShape();
  return () => {
    if (random.isLucky(0.01)) shape = newShape();
    const [first, isRemoval] = [random.below(KEYS), random.isLucky(shape.removals)];
    const value = () => noise(random, random.isLucky(0.005) ? random.between(1, 30_000) : usualBytes);
    return Array.from({ length: shape.length }, (_, at) => [
      first + at * shape.gap,
      isRemoval ? undefined : value(),
    ]);
  };
}

/** Small commits. Some series of them share a pinned reader, as the pieces of a flush do. */
async function dense(store: CheckedStore, random: SeededRandom) {
  const draw = waves(random);
  while (store.commits < COMMITS) {
    store.pin();
    for (let left = random.isLucky(0.03) ? random.between(2, 100) : 1; left > 0; left--) store.commit(draw());
    store.unpin();
  }
}

/** The same changes, with overlapping readers, and in every way in which a transaction can end. */
async function rough(store: CheckedStore, random: SeededRandom) {
  const draw = waves(random);
  const commit = () => store.commit(draw());
  const abort = () => store.abort(draw());
  const nested = () => {
    for (let left = 3; left > 0; left--) random.pick([commit, abort])();
  };
  const weighted: [weight: number, step: () => unknown][] = [
    [400, commit],
    [100, () => store.commitInThread(draw())],
    [50, abort],
    [25, () => store.commitAround(random.pick([[], draw()]), nested)],
    [25, () => store.commit(Array.from({ length: random.below(12) }, draw).flat())],
    [8, () => store.pin()],
    [12, () => store.unpin()],
    [3, () => store.commitWithoutRoom(draw())],
    [1, () => store.reopen()],
  ];
  const steps = weighted.flatMap(([weight, step]) => Array(weight).fill(step));
  while (store.commits < COMMITS) await random.pick(steps)();
}

/** Fills about 200 MB, deletes it in pieces under one reader, and fills it again. A node does that after a large delete. */
async function purge(store: CheckedStore, random: SeededRandom) {
  const bytes = random.between(16_000, 200_000);
  while (store.commits < COMMITS) {
    // Each piece frees so many pages that their record fills half a leaf of the free tree.
    const [length, pieces] = [Math.ceil(random.between(550_000, 950_000) / bytes), random.between(220, 320)];
    const pass = (value: () => Buffer | undefined) => {
      for (let piece = 0; piece < pieces; piece++) {
        const large: Changes = Array.from({ length }, (_, at) => [KEYS + piece * length + at, value()]);
        const small: Changes = Array.from({ length: random.below(8) }, () => [
          random.below(KEYS),
          noise(random, 1500),
        ]);
        store.commit([...large, ...small]);
      }
    };
    pass(() => noise(random, bytes));
    store.pin();
    pass(() => undefined);
    store.unpin();
  }
}
