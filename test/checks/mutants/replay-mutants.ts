import * as versions from "../../../src/core/base/cluster-version.ts";
import { OLD_LOGS } from "../../framework/fixtures/old-logs.ts";
import { override } from "../../framework/override.ts";
import { type Mutant, testFile } from "./mutant.ts";

/** The rules that an old log must be replayed without. */
export const REPLAY_MUTANTS: readonly Mutant[] = Object.keys(OLD_LOGS).map((always) => ({
  name: `always-${always}`,
  breaks: `the rule ${always} also applies to a log from before it`,
  invariants: [],
  detectors: [testFile("compat/old-logs")],
  apply: () =>
    override(versions, "hasRule", (hasRule) => (version, rule) => rule === always || hasRule(version, rule)),
}));
