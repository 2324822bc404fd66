import { unreachable } from "../../../src/core/base/assert.ts";

/** A way to notice a mutant. */
export type Detector =
  /** Seeds 1 to `seeds` of the swarm, or only their storage trials. */
  | {
      readonly kind: "swarm" | "shard-swarm" | "storage-trial";
      readonly seeds: number;
    }
  /** An exhaustive search of a small instance. */
  | { readonly kind: "explore"; readonly scenario: string }
  /** A test file, by its path below test/ without `.test.ts`. */
  | { readonly kind: "test"; readonly file: string };

/** Any change of the code gives the seeds other worlds, so the bound is ample. */
export const SWARM: Detector = { kind: "swarm", seeds: 100 };
export const SHARD_SWARM: Detector = { kind: "shard-swarm", seeds: 50 };
export const STORAGE_TRIAL: Detector = { kind: "storage-trial", seeds: 1000 };
export const explorer = (scenario: string): Detector => ({ kind: "explore", scenario });
export const testFile = (file: string): Detector => ({ kind: "test", file });

/** The name of the run with nothing broken. */
export const CONTROL = "control";

/** A short name for a detector. */
export function nameOf(detector: Detector): string {
  switch (detector.kind) {
    case "swarm":
    case "shard-swarm":
    case "storage-trial":
      return detector.kind;
    case "explore":
      return detector.scenario;
    case "test":
      return `test ${detector.file}`;
    default:
      return unreachable(detector);
  }
}

/** kvd with one rule broken on purpose. */
export interface Mutant {
  readonly name: string;
  /** The rule that is broken, and how. */
  readonly breaks: string;
  /** The numbers in the table of docs/internals/PROTOCOL.md; empty for a rule without a number. */
  readonly invariants: readonly number[];
  /** Each of these has to notice it. */
  readonly detectors: readonly Detector[];
  /** Breaks the rule in this process, until `restoreOverrides`. */
  apply(): void;
}
