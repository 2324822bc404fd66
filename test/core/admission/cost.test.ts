import t from "tap";
import { costOf, proxiedCostOf, WALK_COST } from "../../../src/core/admission/cost.ts";
import type { CallHead } from "../../../src/core/wire/port-codec.ts";
import type { Request } from "../../../src/core/wire/request-messages.ts";

const KIB = 1024;
const key = Uint8Array.of(1);
const READ = { id: 1, timeoutMs: 1000, consistency: { level: "linearizable" } } as const;
const RANGE = {
  ...READ,
  kind: "range",
  start: key,
  end: undefined,
  bytesMax: 2 ** 20,
  keysOnly: false,
} as const;

/** Whether the request is small in a store that has `count` keys of this size. */
function isSmall(request: Request, count: number, bytes: number): boolean {
  const stored = {
    sizeOf: () => bytes,
    *sizesIn() {
      for (let index = 0; index < count; index++) yield bytes;
    },
  };
  return (costOf(request, undefined, stored) ?? 0) < WALK_COST;
}

t.test("a read is small if what it finds is, whatever its limit allows", async (t) => {
  t.ok(isSmall({ ...READ, kind: "get", key }, 1, 64 * KIB));
  t.notOk(isSmall({ ...READ, kind: "get", key }, 1, 128 * KIB));
  t.ok(isSmall({ ...RANGE, limit: 10_000 }, 100, 50));
  t.notOk(isSmall({ ...RANGE, limit: 1 }, 1, 900 * KIB));
});

t.test("a limit keeps a read of an endless range small, unless it also counts the keys", async (t) => {
  const ENDLESS = Number.POSITIVE_INFINITY;
  t.ok(isSmall({ ...RANGE, limit: 20 }, ENDLESS, 50));
  t.notOk(isSmall({ ...RANGE, limit: 10_000 }, ENDLESS, 50));
  t.notOk(isSmall({ ...RANGE, limit: 1, alsoCounts: RANGE }, ENDLESS, 50));
});

t.test("the keys of today say nothing about a read of the past", async (t) => {
  t.notOk(isSmall({ ...RANGE, limit: 10_000, revision: 5 }, 0, 0));
});

t.test("only one large value of a read-only transaction is looked up", async (t) => {
  let lookups = 0;
  const stored = {
    sizeOf: () => 0,
    sizesIn: () => {
      lookups++;
      return [1024 * KIB];
    },
  };
  const page = { start: key, end: undefined, limit: 1, keysOnly: false, counts: false, isBefore: false };
  const head = { pages: { success: Array(28).fill(page), failure: [] } } as unknown as CallHead;
  t.ok(proxiedCostOf({ ...READ, kind: "floor" }, undefined, head, stored)! > WALK_COST);
  t.equal(lookups, 1);
});
