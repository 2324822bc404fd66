import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import type { StepAnswer } from "../../../src/core/kv/arguments/operation-parts.ts";
import type { Result } from "../../../src/core/kv/command.ts";
import { ownedResult, resultBytes } from "../../../src/core/kv/result-memory.ts";
import { fc } from "../../framework/fast-check.ts";
import { result } from "../../framework/fixtures/arbitraries.ts";

/** Every array of bytes in it. */
function arraysOf(part: unknown): Uint8Array[] {
  if (part instanceof Uint8Array) return [part];
  return typeof part === "object" && part !== null ? Object.values(part).flatMap(arraysOf) : [];
}

/** The same, with every array a small view of a large buffer. */
function pinning(part: unknown): unknown {
  if (part instanceof Uint8Array) {
    const datagram = new Uint8Array(60_000);
    datagram.set(part, 100);
    return datagram.subarray(100, 100 + part.length);
  }
  if (Array.isArray(part)) return part.map(pinning);
  if (typeof part !== "object" || part === null) return part;
  return Object.fromEntries(Object.entries(part).map(([name, inner]) => [name, pinning(inner)]));
}

t.test("a retained result is an equal copy that pins no other memory", async () => {
  await fc.assert(
    fc.property(result, (made) => {
      const owned = ownedResult(pinning(made) as Result);
      deepStrictEqual(owned, made);
      for (const bytes of arraysOf(owned)) deepStrictEqual(bytes.buffer.byteLength < 5000, true);
    }),
    { numRuns: 200 },
  );
});

/** The answers at every depth, and the items of ranges. */
function entriesOf(answers: readonly StepAnswer[]): number {
  return answers.reduce((sum, answer) => {
    if (answer.kind === "txn") return sum + entriesOf(answer.answers);
    return answer.kind === "range" ? sum + answer.items.length : sum;
  }, answers.length);
}

t.test("all values in a result count", async () => {
  await fc.assert(
    fc.property(result, (made) => {
      const bytes = arraysOf(made).reduce((sum, part) => sum + part.length, 0);
      const answers = made.kind === "txn" ? entriesOf(made.answers) : 0;
      deepStrictEqual(resultBytes(made), bytes + 48 * answers);
    }),
    { numRuns: 200 },
  );
});
