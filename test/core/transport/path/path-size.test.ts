import t from "tap";
import { FULL_MIN, PathSize } from "../../../../src/core/transport/path/path-size.ts";

/** A path that carries packets up to `carriedBytes`, and how many probes were sent. */
function search(size: PathSize, carriedBytes: number, nowMs: number): number {
  let probes = 0;
  for (let count = 0; count < FULL_MIN; count++) size.onArrived(full(size, nowMs), nowMs);
  for (;;) {
    const sent: number[] = [];
    for (let bytes = size.takeProbe(); bytes !== undefined; bytes = size.takeProbe()) sent.push(bytes);
    if (sent.length === 0) return probes;
    probes += sent.length;
    for (const bytes of sent) {
      const probe = { bytes, sentMs: nowMs, triesPath: true };
      if (bytes <= carriedBytes) size.onArrived(probe, nowMs);
      else size.onLost(probe, nowMs);
    }
  }
}

function full({ bytes }: PathSize, sentMs: number) {
  return { bytes, sentMs, triesPath: false };
}

t.test("packets grow to what the path carries, and never above the limit", async (t) => {
  for (const [carried, limit, found] of [
    [1472, 1472, 1452],
    [9000, 1472, 1452],
    [1250, 1472, 1232],
    [1210, 1472, 1200],
    [8972, 8972, 8952],
    [9000, 1200, 1200],
  ] as const) {
    const size = new PathSize(1200, () => limit);
    search(size, carried, 0);
    t.equal(size.bytes, found, `${carried} carried, ${limit} allowed`);
    t.equal(size.isFound, found > 1200);
  }
});

t.test("a search that failed is not repeated for minutes", async (t) => {
  const size = new PathSize(1200, () => 1472);
  t.equal(search(size, 1300, 0), 6);
  t.equal(search(size, 1300, 60_000), 0);
  t.equal(search(size, 1472, 600_000), 6);
  t.equal(size.bytes, 1452);
});

t.test("one lost probe of several does not end the search", async (t) => {
  const size = new PathSize(1200, () => 1472);
  for (let count = 0; count < FULL_MIN; count++) size.onArrived(full(size, 0), 0);
  const bytes = size.takeProbe() as number;
  const probe = { bytes, sentMs: 0, triesPath: true };
  size.onLost(probe, 5);
  size.onLost(probe, 5);
  t.ok(size.onArrived(probe, 5));
  t.equal(size.bytes, bytes);
});

t.test("repeated loss of packets above the initial size indicates an MTU black hole", async (t) => {
  const size = new PathSize(1200, () => 1472);
  search(size, 1472, 0);
  const lose = (fromMs: number, toMs: number, stepMs: number) => {
    for (let nowMs = fromMs; nowMs < toMs; nowMs += stepMs) {
      size.onLost(full(size, nowMs), nowMs + 5);
      size.onLost(full(size, nowMs), nowMs + 5);
    }
    return size.isTooLarge;
  };
  t.notOk(lose(0, 2100, 300), "seven times");
  size.onArrived(full(size, 2100), 2105);
  t.notOk(lose(2200, 3100, 10), "not for long");
  t.ok(lose(3100, 3300, 10));
});

t.test("a probe that arrives only as IP fragments does not count", async (t) => {
  let fragmented = 7;
  const size = new PathSize(
    1200,
    () => 1472,
    () => fragmented,
  );
  for (let count = 0; count < FULL_MIN; count++) size.onArrived(full(size, 0), 0);
  for (let bytes = size.takeProbe(); bytes !== undefined; bytes = size.takeProbe()) {
    if (bytes > 1300) fragmented++;
    size.onArrived({ bytes, sentMs: 0, triesPath: true }, 0);
  }
  t.equal(size.bytes, 1232);
});

t.test(
  "a size is abandoned when the kernel fragments its packets, but not for occasional fragmentation",
  async (t) => {
    let fragmented = 0;
    const size = new PathSize(
      1200,
      () => 1472,
      () => fragmented,
    );
    search(size, 1472, 0);
    for (let nowMs = 0; nowMs < 3000; nowMs += 10) {
      if (nowMs % 100 === 0) fragmented++;
      size.onArrived(full(size, nowMs), nowMs);
    }
    t.notOk(size.isTooLarge);
    for (let nowMs = 3000; nowMs < 6000; nowMs += 10, fragmented++) size.onArrived(full(size, nowMs), nowMs);
    t.ok(size.isTooLarge);
  },
);
