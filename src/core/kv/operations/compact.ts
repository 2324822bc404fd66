import { count, field } from "../arguments/fields.ts";
import { operation } from "./operation.ts";
import { READS_NO_VALUE } from "./value-cost.ts";

/** Compacts the changes at `revision` and earlier. Does not modify keys or increment the revision. */
export const compact = operation({
  kind: "compact",
  type: 11,
  resultType: 14,
  admission: "exempt",
  // A future revision is clamped to the current one.
  fields: { revision: count(1, "revision") },
  // These only guide the leader, so releases that ignore them reach the same state. The leader lowers `revision` to what
  // the live backups have saved, unless `force` is set. `wanted` is then the revision that was requested.
  options: { force: field("mark", 2, "flag"), wanted: field("positiveIfAny", 3, "revision") },
  // The highest compacted revision.
  result: { compacted: count(23, "revision") },
  access: () => "admin",
  // Revision 0 only queries the compacted revision.
  acts: ({ revision }, { compacted }) =>
    revision === 0 ? [] : [{ what: "compact", detail: `discarded the history up to revision ${compacted}` }],
  valueCost: READS_NO_VALUE,
  apply(operation, draft) {
    draft.compact(Math.min(operation.revision, draft.revision, draft.ownedShards.pinned));
    const { revision, compacted } = draft;
    draft.sideLog.holds.defer(Math.min(operation.wanted ?? 0, revision));
    return { kind: "result", result: { kind: "compact", revision, compacted } };
  },
});
