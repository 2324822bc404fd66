import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { REPOSITORY } from "../../framework/repository.ts";
import { MUTANTS } from "./catalogue.ts";
import { findingOf, findingOfTest } from "./finding.ts";
import { hunt } from "./hunt.ts";
import { CONTROL, explorer, testFile } from "./mutant.ts";
import { isAsItShouldBe, lineOf } from "./report.ts";

t.test("every mutant finds what it overrides", async (t) => {
  const env = { MUTANT: MUTANTS.map(({ name }) => name).join(",") };
  const preload = join(REPOSITORY, "build/test/checks/mutants/preload.js");
  const { status, stderr } = spawnSync(process.execPath, [preload], { env, encoding: "utf8" });
  t.equal(status, 0, stderr);
});

t.test("a mutant takes effect in the process of its detector", async (t) => {
  t.equal((await hunt("prefix-not-checked", testFile("core/kv/access/rights"))).finding?.kind, "rule");
  t.equal((await hunt("promise-not-written", explorer("crash"))).finding?.kind, "rule");
});

t.test("every invariant has a mutant", async (t) => {
  const covered = new Set(MUTANTS.flatMap(({ invariants }) => invariants));
  const table = readFileSync(join(REPOSITORY, "docs/internals/PROTOCOL.md"), "utf8");
  const listed = [...table.matchAll(/^\| (I\d[I\d, ]*)\|/gm)].flatMap(
    ([, names = ""]) => names.match(/\d+/g) ?? [],
  );
  t.ok(listed.length >= 40);
  t.same(
    listed.filter((number) => !covered.has(Number(number))),
    [],
  );
});

t.test("every mutant has a name of its own, and a detector", async (t) => {
  t.equal(new Set(MUTANTS.map(({ name }) => name)).size, MUTANTS.length);
  for (const { name, detectors } of MUTANTS) t.ok(detectors.length > 0, name);
  const files = MUTANTS.flatMap(({ detectors }) =>
    detectors.flatMap((one) => ("file" in one ? [one.file] : [])),
  );
  for (const file of files) t.ok(existsSync(join(REPOSITORY, "build/test", `${file}.test.js`)), file);
});

t.test("a finding names the rule that was broken; a crash proves nothing", async (t) => {
  const violation = "seed 7, at 12.000 ms: Violation: I1 one value per slot: n2 learned another\n    at";
  t.match(findingOf(violation), { kind: "rule", rule: "I1 one value per slot" });
  const assertion = "seed 7, at 1.000 ms: AssertionError: I4: promised never decreases\n    at";
  t.match(findingOf(assertion), { kind: "rule", rule: "I4 promised never decreases" });
  t.match(findingOf("seed 7, at 1.000 ms: TypeError: x is not a function\n"), { kind: "crash" });
  t.match(findingOf("killed"), { kind: "crash" });
});

t.test("a test that fails is a finding, unless the code makes no sense", async (t) => {
  const failed = ["ok 1 - one", "    not ok 1 - inside", "not ok 2 - two # time=9.7ms", "not ok 3 - three"];
  t.match(findingOfTest(failed, "exit code 1: "), { kind: "rule", rule: "two" });
  t.match(findingOfTest(["      type: TypeError", ...failed], "exit code 1: "), { kind: "crash" });
  t.match(findingOfTest([...failed, "      type: TypeError"], "exit code 1: "), { kind: "rule" });
  t.match(findingOfTest([], "exit code 1: Cannot find module"), { kind: "crash", text: /Cannot find/ });
});

t.test("a mutant has to be noticed by all its detectors, the build as it is by none", async (t) => {
  const detector = { kind: "swarm", seeds: 1 } as const;
  const finding = { kind: "rule", rule: "I1 one value per slot", text: "" } as const;
  const seen = { detector, finding, effort: "1 seed", seconds: 1 };
  const unseen = { ...seen, finding: undefined };
  const mutant = { name: "m", breaks: "b", invariants: [], apply() {}, detectors: [] };
  const control = { ...mutant, name: CONTROL };
  t.ok(isAsItShouldBe({ mutant, hunts: [seen, seen] }));
  t.notOk(isAsItShouldBe({ mutant, hunts: [seen, unseen] }));
  t.notOk(isAsItShouldBe({ mutant, hunts: [{ ...seen, finding: { kind: "crash", text: "" } }] }));
  t.ok(isAsItShouldBe({ mutant: control, hunts: [unseen] }));
  t.notOk(isAsItShouldBe({ mutant: control, hunts: [seen] }));
  t.match(lineOf({ mutant, hunts: [unseen] }), /^BAD {2}m: b\n.*nothing in 1 seed/);
});
