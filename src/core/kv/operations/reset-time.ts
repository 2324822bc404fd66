import { badRequest } from "../arguments/invalid-reasons.ts";
import { operation } from "./operation.ts";
import { READS_NO_VALUE } from "./value-cost.ts";

/**
 * Resets change timestamps to the leader's clock, to recover from a clock that was far ahead. Discards the whole
 * history, because lookups by time require non-decreasing timestamps. Does not increment the revision.
 */
export const resetTime = operation({
  kind: "reset-time",
  type: 23,
  admission: "exempt",
  fields: {},
  result: {},
  access: () => "admin",
  acts: (_, { revision }) => [
    {
      what: "compact",
      detail: `reset the time of changes, and discarded the history up to revision ${revision}`,
    },
  ],
  valueCost: READS_NO_VALUE,
  apply(_, draft) {
    const { revision } = draft;
    if (draft.ownedShards.pinned < revision) {
      const message = "a move of shards needs the history; try again when kvadm shard ls shows no move";
      return { kind: "failure", failure: badRequest(message) };
    }
    draft.resetTime();
    return { kind: "result", result: { kind: "reset-time", revision } };
  },
});
