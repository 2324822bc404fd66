import { CLUSTER_0_3, CLUSTER_0_4 } from "../../base/cluster-version.ts";
import type { Failure } from "../../base/errors.ts";
import { ADVANCED_REVISION_MAX } from "../../base/limits.ts";
import { field } from "../arguments/fields.ts";
import { badRequest } from "../arguments/invalid-reasons.ts";
import { operation } from "./operation.ts";

/** Raises the store's revision to `to`, if it is lower. The revisions that it spends have no changes. */
export const advanceRevision = operation({
  kind: "advance-revision",
  type: 19,
  fields: { to: field("count", 1, "revision", invalidTargetReason) },
  // Aims at the first revision that is not compacted instead. After a restore, that is beyond the limit of `to`.
  options: { pastCompacted: field("mark", 2, "flag") },
  result: {},
  // Any write takes an empty store to revision 1, so this step needs only the right to write.
  access: ({ to }) => (to <= 1 ? "leases" : "admin"),
  versionNeeded: ({ pastCompacted }) => (pastCompacted ? CLUSTER_0_4 : CLUSTER_0_3),
  apply(operation, draft) {
    const to = operation.pastCompacted ? draft.compacted + 1 : operation.to;
    if (to > draft.revision) draft.takeRevisionAbove(to - 1);
    return { kind: "result", result: { kind: "advance-revision", revision: draft.revision } };
  },
});

function invalidTargetReason(to: number): Failure | undefined {
  if (to <= ADVANCED_REVISION_MAX) return undefined;
  return badRequest(`the revision can be advanced to ${ADVANCED_REVISION_MAX} at most, not to ${to}`);
}
