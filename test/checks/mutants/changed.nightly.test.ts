import { globSync } from "node:fs";
import t from "tap";
import { REPOSITORY } from "../../framework/repository.ts";
import { MUTANTS } from "./catalogue.ts";
import { mutantsOf } from "./changed.ts";

const namesOf = (...files: string[]) => mutantsOf(MUTANTS, files).map(({ name }) => name);

t.test("an edited file selects the mutants that override it, or that it has to notice", async (t) => {
  t.same(namesOf("src/gateway/http-api/v1/lock-release.ts"), ["late-release-frees-lock"]);
  t.ok(namesOf("test/core/calls/contenders.test.ts").includes("late-release-frees-lock"));
  t.same(namesOf("src/core/base/version.ts"), []);
});

t.test("every mutant belongs to a source file, except those that replace no function of kvd", async (t) => {
  const selected = namesOf(...globSync("src/**/*.ts", { cwd: REPOSITORY }));
  t.same(
    MUTANTS.map(({ name }) => name).filter((name) => !selected.includes(name)),
    [
      "failed-process-lives-on",
      "backup-variables-unchecked",
      "members-lack-forward-secrecy",
      "clients-lack-forward-secrecy",
    ],
  );
});
