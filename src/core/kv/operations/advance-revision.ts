import { CLUSTER_0_3, CLUSTER_0_4, CLUSTER_0_5 } from "../../base/cluster-version.ts";
import type { Failure } from "../../base/errors.ts";
import { ADVANCED_REVISION_MAX } from "../../base/limits.ts";
import { field } from "../arguments/fields.ts";
import { badRequest } from "../arguments/invalid-reasons.ts";
import { operation } from "./operation.ts";

/** Raises the store's revision to `to`, if it is lower. The revisions that it spends have no changes. */
export const advanceRevision = operation({
  kind: "advance-revision",
  type: 19,
  fields: { to: field("count", 1, "revision", (to) => invalidTargetReason(to)) },
  // Aims at the first revision that is not compacted instead. After a restore, that is beyond the limit of `to`.
  options: { pastCompacted: field("mark", 2, "flag") },
  result: {},
  // Any write takes an empty store to revision 1, so this step needs only the right to write.
  access: ({ to }) => (to <= 1 ? "leases" : "admin"),
  versionNeeded: ({ to, pastCompacted }) =>
    to > ADVANCED_REVISION_MAX ? CLUSTER_0_5 : pastCompacted ? CLUSTER_0_4 : CLUSTER_0_3,
  apply(operation, draft) {
    const failure = operation.to > draft.revision && invalidTargetReason(operation.to, draft.wallMs);
    if (failure) return { kind: "failure", failure };
    const to = operation.pastCompacted ? draft.compacted + 1 : operation.to;
    if (to > draft.revision) draft.takeRevisionAbove(to - 1);
    return { kind: "result", result: { kind: "advance-revision", revision: draft.revision } };
  },
});

/**
 * A revision and lease id that no earlier cluster has reached by this time, unless it averaged 250,000 writes a second.
 * A fixed distance from the snapshot would not do, because a snapshot can be restored twice. The number is above
 * ADVANCED_REVISION_MAX, and keeps to the 15 digits that released programs read.
 */
export function firstUnusedAt(wallMs: number): number {
  return Math.min(250 * Math.floor(wallMs), 9e14);
}

/** A store that came from a restored cluster has revisions up to `firstUnusedAt`, and a later restore must begin above them. */
function invalidTargetReason(to: number, wallMs = Number.POSITIVE_INFINITY): Failure | undefined {
  const max = Math.max(ADVANCED_REVISION_MAX, firstUnusedAt(wallMs));
  return to <= max ? undefined : badRequest(`the revision can be advanced to ${max} at most, not to ${to}`);
}
