import t from "tap";
import { OPERATIONS } from "../../../../src/core/kv/operations/all.ts";

t.test("no two operations share a kind or a number", async (t) => {
  for (const name of ["kind", "type", "resultType"] as const)
    t.equal(new Set(OPERATIONS.map((one) => one[name])).size, OPERATIONS.length, name);
});

t.test("a number in results stands for one type of field, whichever operation has it", async (t) => {
  const types = new Map<number, string>();
  for (const { kind, result } of OPERATIONS)
    for (const [name, { type, number }] of Object.entries(result)) {
      t.equal(types.get(number) ?? type, type, `${kind}: ${name}, number ${number}`);
      types.set(number, type);
    }
});
