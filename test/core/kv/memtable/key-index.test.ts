import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import { equalBytes } from "../../../../src/core/base/bytes.ts";
import { keyHash } from "../../../../src/core/kv/key-text.ts";
import { KeyIndex, NOWHERE } from "../../../../src/core/kv/memtable/key-index.ts";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import { text } from "../../../framework/fixtures/test-state.ts";

const HASHES = {
  "spread keys": keyHash,
  "colliding keys": (key: Uint8Array) => keyHash(key) & 63,
  "keys with one hash": () => -1,
};

for (const [name, hashOf] of Object.entries(HASHES))
  t.test(`an index of ${name} behaves like a Map, with few comparisons`, async (t) => {
    let comparisons = 0;
    const items: { key: Uint8Array; step: number }[] = [];
    const keyOf = (number: number) => items[number]?.key ?? text("");
    const index = new KeyIndex({
      keyOf,
      hasKey: (number, key) => ++comparisons > 0 && equalBytes(keyOf(number), key),
    });
    const model = new Map<number, unknown>();
    const random = new SeededRandom(1);
    for (let step = 0; step < 3000; step++) {
      const number = random.below(Math.min(5 + step, 600));
      const key = text(`key ${number}`);
      const found = index.numberOf(key, hashOf(key));
      deepStrictEqual(items[found], model.get(number));
      deepStrictEqual(found === NOWHERE, !model.has(number));
      items[found === NOWHERE ? items.length : found] = { key, step };
      if (found === NOWHERE) index.add(hashOf(key));
      model.set(number, { key, step });
      while (model.size > 0 && random.below(4) === 0) {
        index.removeLast();
        items.pop();
        model.delete([...model.keys()].at(-1) ?? 0);
      }
    }
    deepStrictEqual(items, [...model.values()]);
    t.ok(comparisons < 3000 * 40);
  });
