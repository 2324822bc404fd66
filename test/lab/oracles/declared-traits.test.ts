import t from "tap";
import { declarationOf } from "../../../src/core/kv/command.ts";
import { keysMaxOf, perform } from "../../../src/lab/oracles/reference/reference-operations.ts";
import { ReferenceStore } from "../../../src/lab/oracles/reference/reference-store.ts";
import { CHANGE_KINDS, ChangeDraw } from "../../../src/lab/workload/drawn-change.ts";
import { HotKeys } from "../../../src/lab/workload/hot-keys.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";

// Traits have defaults, so the compiler does not notice when a declaration forgets one.
t.test("each operation declares what it does in the model", async (t) => {
  const hot = new HotKeys();
  hot.granted(1);
  const draw = new ChangeDraw(new SeededRandom(1), hot, () => "value");
  const wrong = new Set<string>();
  for (const kind of CHANGE_KINDS) {
    for (let count = 0; count < 50; count++) {
      const { operation } = draw.draw(kind);
      const declared = declarationOf(operation);
      const { records, ends, leases } = perform(new ReferenceStore(), operation).store;
      if (declared.changedKeysMax(operation) !== keysMaxOf(operation)) wrong.add(`${kind}: changedKeysMax`);
      if (records.size > 0 && !declared.needsSpace(operation)) wrong.add(`${kind}: needsSpace`);
      if (ends.size + leases.size > declared.expiringKeys(operation).length)
        wrong.add(`${kind}: expiringKeys`);
    }
  }
  t.same([...wrong], []);
});
