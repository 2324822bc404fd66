import t from "tap";
import { AssertionError, assert, present, unreachable } from "../../../src/core/base/assert.ts";

t.test("a failed assertion throws an error that names the invariant", async (t) => {
  t.throws(() => assert(false, "I4: the promised ballot never falls"), {
    name: "AssertionError",
    message: "I4: the promised ballot never falls",
  });
  t.doesNotThrow(() => assert(true, "never seen"));
});

t.test("an unhandled member of a union fails an assertion that prints it", async (t) => {
  t.throws(() => unreachable({ kind: "surprise" } as never), {
    name: "AssertionError",
    message: 'unreachable: {"kind":"surprise"}',
  });
});

t.test("present passes every value but undefined, falsy ones too", async (t) => {
  for (const value of [0, "", false, null]) t.equal(present(value, "it is there"), value);
  t.throws(() => present(undefined, "it is there"), new AssertionError("it is there"));
});
