import type { Slot } from "../../core/base/ids.ts";
import type { Model } from "./reference/model.ts";
import { valueBytesOf } from "./value-bytes.ts";
import { demand } from "./violation.ts";

/** A written value is in the draft, among the unflushed changes, and in their flush. */
const WRITTEN_COPIES = 3;

/**
 * Checks that the values which a slot has returned and written fit the budget (I55). The simulator shrinks that below what one
 * command may take, so a slot with one is exempt.
 */
export function checkSlotBudget(slot: Slot, model: Model, bytesMax: number): void {
  const executions = model.executions.get(slot) ?? [];
  if (executions.length < 2) return;
  let bytes = 0;
  for (const { outcome } of executions) bytes += outcome.kind === "result" ? valueBytesOf(outcome.result) : 0;
  for (let place = model.placeOf(model.metaAt(slot).revision + 1); model.changeAt(place); place++)
    bytes += WRITTEN_COPIES * (model.changeAt(place)?.change.record?.value.length ?? 0);
  demand(
    bytes <= bytesMax,
    "I55 a slot fits its memory budget",
    () => `the ${executions.length} commands of slot ${slot} take ${bytes} bytes, not at most ${bytesMax}`,
  );
}
