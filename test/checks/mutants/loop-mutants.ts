import { Applier } from "../../../src/node/runtime/groups/applier.ts";
import { Queries } from "../../../src/node/runtime/groups/queries.ts";
import { Writes } from "../../../src/node/runtime/writes/writes.ts";
import { during, override } from "../../framework/override.ts";
import { type Mutant, testFile } from "./mutant.ts";

function ignoreAppliedSlots(part: { wake(): void }): void {
  const isApplying = during(Applier.prototype, "run");
  override(part, "wake", (wake) => () => (isApplying() ? undefined : wake()));
}

export const LOOP_MUTANTS: readonly Mutant[] = [
  {
    name: "writes-miss-wake-up",
    breaks: "the next step of a range delete waits for a tick",
    invariants: [],
    detectors: [testFile("node/runtime/loop/wake-ups")],
    apply: () => ignoreAppliedSlots(Writes.prototype),
  },
  {
    name: "watches-miss-wake-up",
    breaks: "a watch event waits for a tick",
    invariants: [],
    detectors: [testFile("node/runtime/loop/wake-ups")],
    apply: () => ignoreAppliedSlots(Queries.prototype),
  },
];
