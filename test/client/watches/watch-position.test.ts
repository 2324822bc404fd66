import { deepStrictEqual } from "node:assert";
import t from "tap";
import { sectionsOf } from "../../../src/client/calls/sections.ts";
import { formatCursor, parseCursor } from "../../../src/client/watches/watch-cursor.ts";
import type { WatchPosition } from "../../../src/client/watches/watch-position.ts";
import {
  advanced,
  lanesOf,
  nextRevisionOf,
  placedMarks,
} from "../../../src/client/watches/watch-position.ts";
import type { GroupId } from "../../../src/core/base/ids.ts";
import { ROOT_GROUP } from "../../../src/core/base/ids.ts";
import type { ShardMap } from "../../../src/core/kv/shards/map.ts";
import { EMPTY_MAP } from "../../../src/core/kv/shards/map.ts";
import { ALL_SHARDS, isInScope, shardBit } from "../../../src/core/kv/shards/shard.ts";
import { fc } from "../../framework/fast-check.ts";
import { text } from "../../framework/fixtures/test-state.ts";

const prefix = text("u/");
const EVERYTHING = { start: text(""), end: undefined };
const UNDER = { start: prefix, end: text("u0") };
const LOW = shardBit(512) - 1n;
const ONE = 1 as GroupId;

/** The lower half of the shards left home at revision 10, and came back at revision 51 of home. */
const THERE_AND_BACK: ShardMap = {
  ...EMPTY_MAP,
  past: [
    { prefix, shards: LOW, epoch: 2, from: ROOT_GROUP, to: ONE, releasedAt: 10, adoptedAt: 11 },
    { prefix, shards: LOW, epoch: 6, from: ONE, to: ROOT_GROUP, releasedAt: 50, adoptedAt: 51 },
  ],
};

function lanesAt(from: number) {
  const lanes = lanesOf(THERE_AND_BACK, placedMarks(THERE_AND_BACK, [{ ...UNDER, from }]));
  return [...lanes.values()].map((lane) => [lane.group, lane.from, lane.scope?.shards]);
}

t.test("a revision leads to the group that has a shard's next change", async (t) => {
  const high = ALL_SHARDS & ~LOW;
  t.strictSame(lanesAt(9), [[0, 9, ALL_SHARDS]]);
  t.strictSame(lanesAt(10), [
    [1, 12, LOW],
    [0, 10, high],
  ]);
  t.strictSame(lanesAt(49), [
    [1, 49, LOW],
    [0, 49, high],
  ]);
  t.strictSame(
    lanesAt(50),
    [
      [0, 52, LOW],
      [0, 50, high],
    ],
    "home did not have the lower half at 50",
  );
  t.strictSame(lanesAt(52), [[0, 52, undefined]], "after the merge it is an ordinary watch");
});

t.test("a lane advances only its own keys, and a cursor keeps every key's revision", async () => {
  const keys = ["a", "u", "z", ...Array.from({ length: 40 }, (_, index) => `u/${index}`)].map(text);
  const step = fc.record({ shards: fc.bigInt(1n, ALL_SHARDS), next: fc.integer({ min: 1, max: 6 }) });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 6 }), (steps) => {
      let position: WatchPosition = sectionsOf([{ prefix }], EVERYTHING).map((section) => ({
        ...section,
        from: 2,
      }));
      for (const { shards, next } of steps)
        position = advanced(position, { ...UNDER, scope: { prefix, shards } }, next);
      const parsed = parseCursor(formatCursor({ marks: position }), EVERYTHING).marks;
      for (const key of keys) {
        const expected = Math.max(
          2,
          ...steps.filter(({ shards }) => isInScope(key, { prefix, shards })).map(({ next }) => next),
        );
        deepStrictEqual([nextRevisionOf(position, key), nextRevisionOf(parsed, key)], [expected, expected]);
      }
    }),
    { numRuns: 30 },
  );
});

t.test("a damaged cursor, or one of other keys, is refused", async (t) => {
  const cursor = "c752f.752f.e8-5.e8-7";
  for (const good of [cursor, `${cursor}~0.e8-0.e8-2s`, "c752f..sg-5~0.sg-3", "c752f..sg-5~from"])
    t.equal(formatCursor(parseCursor(good, UNDER)), good);
  for (const bad of [
    "",
    "0.1",
    "42.",
    "99999999999999999",
    `${cursor}~`,
    `${cursor}~1.sg-1`,
    `${cursor}~0.sg-0`,
    `${cursor}~0.e8-1`,
    "c",
    cursor.slice(0, -5),
    `${cursor}.1-1`,
    `${cursor}_${cursor}`,
    "c752f.752f.sg-0",
    "c752f.61.sg-1",
  ])
    t.throws(() => parseCursor(bad, UNDER), /cursor does not belong to a watch/, bad);
  t.throws(() => parseCursor(cursor, EVERYTHING), /cursor does not belong to a watch/);
});
