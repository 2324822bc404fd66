import { count } from "../arguments/fields.ts";
import { operation } from "./operation.ts";

/** Compacts the changes at `revision` and earlier. Keys stay as they are, so it takes no revision. */
export const compact = operation({
  kind: "compact",
  type: 11,
  resultType: 14,
  // A future revision counts as the current one.
  fields: { revision: count(1, "revision") },
  // The greatest revision whose changes are compacted.
  result: { compacted: count(23, "revision") },
  access: () => "admin",
  // Revision 0 only asks how far the history is compacted.
  acts: ({ revision }, { compacted }) =>
    revision === 0 ? [] : [{ what: "compact", detail: `discarded the history up to revision ${compacted}` }],
  apply(operation, draft) {
    draft.compact(Math.min(operation.revision, draft.revision, draft.ownedShards.pinned));
    const { revision, compacted } = draft;
    return { kind: "result", result: { kind: "compact", revision, compacted } };
  },
});
