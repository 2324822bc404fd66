// Runs the explorer on one mutant after another for its parent process, so that the modules load only once.
import { present } from "../../../src/core/base/assert.ts";
import { SCENARIOS } from "../../../src/lab/explore/scenarios.ts";
import { Search, type SearchOptions } from "../../../src/lab/explore/search.ts";
import { crypto } from "../../framework/fixtures/paxos.ts";
import { restoreOverrides } from "../../framework/override.ts";
import { MUTANTS } from "./catalogue.ts";

export interface SearchRequest extends Partial<Pick<SearchOptions, "statesMax" | "isReduced">> {
  readonly mutant: string;
  readonly scenario: string;
}

/** If nothing broke, `rule` says why the search ended, and `steps` is 0. */
export interface Violation {
  readonly rule: string;
  readonly steps: number;
  readonly depth: number;
}

const DEFAULTS = { crypto, statesMax: 45_000, depthMax: 1_000, isReduced: true, isThorough: false };

process.on("message", (request: SearchRequest) => {
  const mutant = MUTANTS.find(({ name }) => name === request.mutant);
  const scenario = SCENARIOS.find(({ name }) => name === request.scenario);
  present(mutant, "a known mutant").apply();
  const search = new Search({ ...DEFAULTS, ...request, scenario: present(scenario, "a known scenario") });
  const { end, depth } = search.run();
  restoreOverrides();
  const found = end.kind === "broken" ? end.counterExample : undefined;
  process.send?.({ rule: found?.broken.rule ?? end.kind, steps: found?.steps.length ?? 0, depth });
});
