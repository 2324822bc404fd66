import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import type { Compare, TxnStep } from "../../../../src/core/kv/arguments/operation-parts.ts";
import type { OperationOf } from "../../../../src/core/kv/command.ts";
import { encodeOperation, readOperation } from "../../../../src/core/wire/commands/operation-codec.ts";
import { compareField } from "../../../../src/core/wire/commands/txn-fields.ts";
import { decodeBytes } from "../../../../src/core/wire/payload.ts";

const KEY = Uint8Array.of(1);
const txn = (parts: Partial<OperationOf<"txn">>): OperationOf<"txn"> => ({
  kind: "txn",
  compares: [],
  steps: [],
  otherwise: [],
  ...parts,
});
const roundTrip = (made: OperationOf<"txn">) => decodeBytes(encodeOperation(made), readOperation);

t.test("an open-ended range is distinct from one with an empty end", async () => {
  for (const end of [undefined, new Uint8Array(0)]) {
    const made = txn({ steps: [{ kind: "delete-range", start: KEY, end }] });
    deepStrictEqual(roundTrip(made), made);
  }
});

t.test("steps keep their order and their branch", async () => {
  const steps: TxnStep[] = ["a", "b", "c"].map((key) => ({
    kind: "get",
    key: new TextEncoder().encode(key),
  }));
  const made = txn({ steps, otherwise: [...steps].reverse() });
  deepStrictEqual(roundTrip(made), made);
});

t.test("an invalid compare is refused with a reason", async (t) => {
  const bad: readonly (readonly [Compare, RegExp])[] = [
    [{ target: "version", key: KEY, relation: "=", number: -1 }, /number -1/],
    [{ target: "version", key: KEY, relation: "=", number: 0.5 }, /number 0.5/],
    [{ target: "version", key: KEY, relation: ">=" as "=", number: 1 }, /relation 0/],
    [{ target: "value", key: KEY, relation: "~" as "=", value: KEY }, /relation 0/],
  ];
  for (const [compare, reason] of bad) t.match(roundTrip(txn({ compares: [compare] })), reason);
  t.throws(() => compareField({ key: KEY, target: 1, number: 2 }), /exists is 2/);
});
