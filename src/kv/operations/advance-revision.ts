import { CLUSTER_0_3 } from "../../base/cluster-version.ts";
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
  result: {},
  // Any write takes an empty store to revision 1, so this step needs only the right to write.
  access: ({ to }) => (to <= 1 ? "leases" : "admin"),
  versionNeeded: () => CLUSTER_0_3,
  apply({ to }, draft) {
    if (to > draft.revision) draft.takeRevisionAbove(to - 1);
    return { kind: "result", result: { kind: "advance-revision", revision: draft.revision } };
  },
});

function invalidTargetReason(to: number): Failure | undefined {
  if (to <= ADVANCED_REVISION_MAX) return undefined;
  return badRequest(`the revision can be advanced to ${ADVANCED_REVISION_MAX} at most, not to ${to}`);
}
