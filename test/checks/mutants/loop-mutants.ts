import { Group } from "../../../src/node/runtime/group.ts";
import { Queries } from "../../../src/node/runtime/requests/queries.ts";
import { Writes } from "../../../src/node/runtime/requests/writes/writes.ts";
import { type Mutant, testFile } from "./mutant.ts";
import { override } from "./override.ts";

/** Makes a part ignore its wake-ups, except that of a tick. */
function wakeOnlyByTick(part: { wake(): void }): void {
  let isTicking = false;
  override(part, "wake", (wake) => () => (isTicking ? wake() : undefined));
  override(Group.prototype, "tick", (tick) => () => {
    isTicking = true;
    tick();
    isTicking = false;
  });
}

export const LOOP_MUTANTS: readonly Mutant[] = [
  {
    name: "writes-miss-wake-up",
    breaks: "the next step of a range delete waits for a tick",
    invariants: [],
    detectors: [testFile("node/runtime/wake-ups")],
    apply: () => wakeOnlyByTick(Writes.prototype),
  },
  {
    name: "reads-miss-wake-up",
    breaks: "a read waits for a tick",
    invariants: [],
    detectors: [testFile("node/runtime/wake-ups")],
    apply: () => wakeOnlyByTick(Queries.prototype),
  },
];
