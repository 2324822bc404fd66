import t from "tap";
import { isMet, parseCondition } from "../../../../src/cli/kvcli/data/condition.ts";

const parsed = (text: string) => parseCondition(text, async (word) => Buffer.from(word));

const record = {
  value: Buffer.from("on"),
  createRevision: 3,
  modRevision: 7,
  version: 2,
  leaseId: 0,
};

t.test("a condition holds of what it says, and an absent key has no value and zeros", async (t) => {
  const cases: readonly (readonly [text: string, present: boolean, absent: boolean])[] = [
    ["exists", true, false],
    ["absent", false, true],
    ["value=on", true, false],
    ["value!=on", false, true],
    ["value!=off", true, true],
    ["value>oa", true, false],
    ["value=", false, false],
    ["rev>6", true, false],
    ["rev>7", false, false],
    ["rev<8", true, true],
    ["rev=0", false, true],
    ["create=3", true, false],
    ["version!=2", false, true],
  ];
  for (const [text, present, absent] of cases) {
    t.equal(isMet(await parsed(text), { record }), present, `${text} of a record`);
    t.equal(isMet(await parsed(text), { record: undefined }), absent, `${text} of none`);
  }
});

t.test("anything else is a usage error", async (t) => {
  for (const text of ["", "exist", "rev", "rev>", "rev>x", "rev>-1", "value", "size>3", "rev>>3"])
    await t.rejects(parsed(text), /is not one of exists, absent/, text);
});

t.test("an unquoted integer compares as a number, and text as bytes", async (t) => {
  const of = async (text: string, value: string) =>
    isMet(await parsed(text), { record: { ...record, value: Buffer.from(value) } });
  t.same(
    [await of("value>10", "2"), await of("value<5", "10"), await of("value>-1", "-2")],
    [false, false, false],
  );
  t.same([await of("value>9", "10"), await of("value>9007199254740992", "9007199254740993")], [true, true]);
  t.same([await of('value>"10"', "2"), await of("value>2027-01-05", "2027-02-01")], [true, true]);
  t.same([await of("value=10", "ten"), await of('value="10"', '"10"')], [false, true], "equality is exact");
  t.notOk(isMet(await parsed("value<5"), { record: undefined }));
  await t.rejects(of("value>10", "ten"), /not a 64-bit integer/);
  for (const text of ["value>1.5", "value<007", "value>1e3", "value>1,000", "value>1_000", "value>10k"])
    await t.rejects(parsed(text), /quote it/, text);
  await t.rejects(parsed("value>"), /needs a number or text/);
  for (const text of ["value>=10", "value!==2", "value!= 2"]) await t.rejects(parsed(text), /as @FILE/, text);
});
