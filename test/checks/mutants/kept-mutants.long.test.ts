import t from "tap";
import { testKeptMutants } from "./kept-mutants.ts";

testKeptMutants(t, [
  { mutant: "forwarded-write-matched-by-id", seed: 4, rule: /^I20 / },
  { mutant: "read-vote-ignores-shared-votes", seed: 16, rule: /linearizable/ },
  { mutant: "slot-ignores-stored-values", seed: 5, rule: /^I55 / },
]);
