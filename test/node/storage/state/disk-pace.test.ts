import t from "tap";
import { SIZES } from "../../../../src/node/storage/sizes.ts";
import { DiskPace } from "../../../../src/node/storage/state/disk-pace.ts";

/** Writes one flush, each piece at the given pages per millisecond, and returns the sizes of its pieces. */
function writeFlush(pace: DiskPace, ...speeds: number[]): number[] {
  const sizes = speeds.map((speed) => {
    const pages = pace.pages(false);
    pace.onPiece(pages, pages / speed);
    return pages;
  });
  pace.onFlushEnd();
  return sizes;
}

function learned(speed: number): DiskPace {
  const pace = new DiskPace(SIZES);
  for (let flushBatch = 0; flushBatch < 10; flushBatch++) writeFlush(pace, speed);
  return pace;
}

t.test("pieces begin small, and double with each flush that a fast disk takes", async (t) => {
  const pace = new DiskPace(SIZES);
  t.same(writeFlush(pace, 500, 500, 500), [64, 64, 64]);
  t.same(writeFlush(pace, 500, 500), [128, 128]);
  t.equal(learned(Number.POSITIVE_INFINITY).pages(false), SIZES.piecePagesMax);
});

t.test("pieces settle at what the disk writes in 20 ms, and never get tiny", async (t) => {
  t.equal(learned(10).pages(false), 200);
  t.equal(learned(0.3).pages(false), SIZES.piecePagesMin);
});

t.test(
  "one slow piece shrinks the next at once, and fast ones of the same flush do not undo that",
  async (t) => {
    const pace = learned(500);
    t.same(writeFlush(pace, 500, 5, 500, 500), [512, 512, 100, 100]);
    t.equal(pace.pages(false), 100);
  },
);

t.test("a small commit says nothing about the disk", async (t) => {
  const pace = learned(10);
  for (const tookMs of [0.01, 500]) {
    pace.onPiece(5, tookMs);
    pace.onFlushEnd();
    t.equal(pace.pages(false), 200);
  }
});

t.test("a state that is behind writes four times larger pieces", async (t) => {
  t.equal(learned(10).pages(true), 800);
  t.equal(learned(500).pages(true), 4 * SIZES.piecePagesMax);
});
