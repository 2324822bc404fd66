import t from "tap";
import { positiveRevision, validateOptions, wholeNumber } from "../../../src/client/arguments/misuse.ts";
import type { Caller } from "../../../src/client/calls/caller.ts";
import { auditPage, clusterLoad } from "../../../src/client/reports.ts";

t.test("an unknown name is refused with a suggestion", async (t) => {
  t.throws(() => validateOptions("option", { toString: true }, {}), /^unknown option toString$/);
  t.throws(
    () => validateOptions("part", { frist: 1 }, { first: true }),
    /unknown part frist; did you mean first\?/,
  );
  t.doesNotThrow(() => validateOptions("option", { first: undefined }, { first: true }));
  t.doesNotThrow(() => validateOptions("option", {}, {}));
});

t.test("a number that is not an integer is refused before it is sent", async (t) => {
  for (const bad of [-1, 0.5, Number.NaN, 2 ** 53])
    t.throws(() => wholeNumber(bad, "n"), /n is .*non-negative integer/);
  t.equal(wholeNumber(0, "n"), 0);
  t.throws(() => positiveRevision(0), /start at 1/);
});

t.test("a report with a bad time or an unknown choice is refused before it is asked for", async (t) => {
  const caller = {} as Caller;
  for (const since of [new Date(Number.NaN), new Date(-1), "yesterday" as never, null as never])
    await t.rejects(auditPage(caller, { since }), /since must be a valid Date/);
  await t.rejects(auditPage(caller, { what: "all" as never }), /what must be one of .*delete-range/);
  await t.rejects(clusterLoad(caller, { by: "colour" as never }), /by must be one of .*prefix/);
});
