import { deepStrictEqual } from "node:assert";
import t from "tap";
import type { RowOperation } from "../../../../src/node/storage/format/record.ts";
import { RecentRows, type RowReader } from "../../../../src/node/storage/log/recent-rows.ts";
import { fc } from "../../../framework/fast-check.ts";
import { MapRows } from "../map-rows.ts";

const someKey = fc.uint8Array({ minLength: 1, maxLength: 2, min: 126, max: 129 });
const someOperation = fc.record({
  table: fc.constantFrom("a", "b"),
  key: someKey,
  value: fc.option(fc.uint8Array({ minLength: 1, maxLength: 2 }), { nil: undefined, freq: 3 }),
});
const someStep = fc.record({
  operations: fc.array(someOperation, { maxLength: 6 }),
  advancesCheckpoint: fc.boolean(),
  bounds: fc.option(fc.record({ start: someKey, end: someKey }), { freq: 2 }),
});

t.test("recent rows read like an environment that has them, in every phase of a checkpoint", async () => {
  const property = fc.property(fc.array(someStep, { minLength: 10, maxLength: 30 }), (steps) => {
    const [base, model] = [new MapRows(), new MapRows()];
    const recent = new RecentRows(base);
    let saving: readonly RowOperation[] = [];
    const phases = [
      () => {
        saving = recent.seal();
      },
      () => base.apply(saving),
      () => recent.forgetSealed(),
    ];
    let phase = 0;
    for (const { operations, advancesCheckpoint, bounds } of steps) {
      recent.add(operations);
      model.apply(operations);
      if (advancesCheckpoint) phases[phase++ % phases.length]?.();
      if (bounds === null) continue;
      const read = (rows: RowReader) =>
        ["a", "b"].map((table) => [
          rows.get(table, bounds.start),
          [...rows.range(table, bounds)],
          [...rows.keys(table, bounds)],
        ]);
      deepStrictEqual(read(recent), read(model));
    }
    while (phase % phases.length !== 0) phases[phase++ % phases.length]?.();
    for (const step of phases) step();
    deepStrictEqual(recent.seal(), []);
  });
  await fc.assert(property, { numRuns: 200 });
});
