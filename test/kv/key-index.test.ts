import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import { equalBytes } from "../../src/base/bytes.ts";
import { KeyIndex, keyHash } from "../../src/kv/key-index.ts";
import { SeededRandom } from "../../src/lab/world/seeded-random.ts";
import { text } from "./test-state.ts";

const HASHES = {
  "spread keys": keyHash,
  "crowded keys": (key: Uint8Array) => keyHash(key) & 63,
  "keys with one hash": () => -1,
};

for (const [name, hashOf] of Object.entries(HASHES))
  t.test(`an index of ${name} behaves like a Map, with few comparisons`, async (t) => {
    let comparisons = 0;
    const index = new KeyIndex<{ key: Uint8Array; step: number }>({
      keyOf: (item) => item.key,
      hasKey: (item, key) => ++comparisons > 0 && equalBytes(item.key, key),
    });
    const model = new Map<number, unknown>();
    const random = new SeededRandom(1);
    for (let step = 0; step < 3000; step++) {
      const number = random.below(Math.min(5 + step, 600));
      const key = text(`key ${number}`);
      deepStrictEqual(index.get(key, hashOf(key)), model.get(number));
      deepStrictEqual(index.set(key, hashOf(key), { key, step }), !model.has(number));
      model.set(number, { key, step });
      while (model.size > 0 && random.below(4) === 0) {
        index.removeLast();
        model.delete([...model.keys()].at(-1) ?? 0);
      }
    }
    deepStrictEqual(index.items, [...model.values()]);
    t.ok(comparisons < 3000 * 40);
  });
