import t from "tap";
import { checkCompaction, LAB_WINDOW } from "../../../src/lab/oracles/compaction.ts";
import { Model } from "../../../src/lab/oracles/reference/model.ts";
import { apply } from "./commands.ts";

const { ageMs, revisions } = LAB_WINDOW;

t.test("a node may have the log forget what is older than its window, and no more", async (t) => {
  const model = new Model();
  for (let second = 1; second <= 30; second++) apply(model, second * 1000, { sequence: second, value: "v" });
  const atEnd = (revision: number) => () => checkCompaction(model, 30_000, revision);
  const oldest = (30_000 - ageMs) / 1000;
  t.doesNotThrow(atEnd(oldest));
  t.throws(
    atEnd(oldest + 1),
    /^I39.*16 was compacted at 30000 ms, but at 15000 ms the store was at revision 15 \(now 30\)/,
  );
  t.throws(() => checkCompaction(model, 1000, 1), /^I39/);
});

t.test("however young, what is beyond the number that is kept may go", async (t) => {
  const model = new Model();
  const values = Array.from({ length: revisions + 5 }, (_, at) => ({ sequence: at + 1, value: "v" }));
  apply(model, 1000, ...values);
  t.doesNotThrow(() => checkCompaction(model, 1000, 5));
  t.throws(() => checkCompaction(model, 1000, 6), /^I39/);
});
