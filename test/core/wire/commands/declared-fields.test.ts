import t from "tap";
import { fence, flag, key } from "../../../../src/core/kv/arguments/fields.ts";
import { DeclaredFields } from "../../../../src/core/wire/commands/declared-fields.ts";

t.test("fields that share a number are noticed before anything is sent", async (t) => {
  t.doesNotThrow(() => new DeclaredFields({ key: key(1), sure: flag(2) }, { fence: fence(3) }));
  t.throws(() => new DeclaredFields({ key: key(1), sure: flag(1) }), /number 1 has two fields/);
  // A fence takes two numbers.
  t.throws(() => new DeclaredFields({ key: key(3) }, { fence: fence(2) }), /number 3 has two fields/);
});
