import { CLUSTER_LATEST, type ClusterVersion, hasRule } from "../../base/cluster-version.ts";
import type { Failure } from "../../base/errors.ts";
import { ADVANCED_REVISION_MAX } from "../../base/limits.ts";
import { field } from "../arguments/fields.ts";
import { badRequest } from "../arguments/invalid-reasons.ts";
import { operation } from "./operation.ts";
import { READS_NO_VALUE } from "./value-cost.ts";

/** Raises the store's revision to `to`, if it is lower. The skipped revisions have no changes. */
export const advanceRevision = operation({
  kind: "advance-revision",
  type: 19,
  admission: "exempt",
  fields: { to: field("count", 1, "revision", (to) => invalidTargetReason(to)) },
  // Targets the first uncompacted revision instead. After a restore, that is beyond the limit of `to`.
  options: { pastCompacted: field("mark", 2, "flag") },
  result: {},
  // Any write advances an empty store to revision 1, so this step needs only write permission.
  access: ({ to }) => (to <= 1 ? "leases" : "admin"),
  valueCost: READS_NO_VALUE,
  apply(operation, draft) {
    const failure = operation.to > draft.revision && invalidTargetReason(operation.to, draft.wallMs);
    if (failure) return { kind: "failure", failure };
    const to = operation.pastCompacted ? draft.compacted + 1 : operation.to;
    if (to > draft.revision) draft.takeRevisionAbove(to - 1);
    return { kind: "result", result: { kind: "advance-revision", revision: draft.revision } };
  },
});

/** Lua's JSON encoder, which APISIX uses, rounds numbers of this size or larger. */
const FIFTEEN_DIGITS = 1e14;
/** The short revision mark grows from `base` in 2024 to `max` in 2052. */
const SHORT = { base: 1e12, sinceMs: Date.UTC(2024, 0), perMs: 100, max: 9e13 };
/** A store that is far ahead of the mark follows it at a multiple of this distance. */
const LEAD = 1e13;
/** About a day of the mark. A store is this far ahead after a quick second restore, or under a slow clock. */
const LEAD_IGNORED = 1e10;
/** Two minutes of the mark, which is as far as the clocks of two nodes should differ. */
const SKEW = 120_000 * SHORT.perMs;
/** Before 0.12.0, a recovered group continued at this multiple of the time. The cap keeps revisions below 2^52. */
const RECOVERED = { min: 1e15, perMs: 1_000, max: 4e15 };

/**
 * A revision and lease id that no earlier cluster has reached by this time, if it began from a snapshot at `revision`,
 * unless it averaged 100,000 writes a second. A fixed offset from the snapshot is not enough, because a snapshot can be
 * restored twice. The number has 14 digits at most, unless the snapshot's has more.
 */
export function firstUnusedAt(wallMs: number, revision: number, clusterVersion: ClusterVersion): number {
  if (hasRule(clusterVersion, "sixteen-digit-restores") && hasSixteenDigits(revision))
    return Math.min(RECOVERED.perMs * Math.floor(wallMs), RECOVERED.max);
  if (!hasRule(clusterVersion, "short-revisions") || revision >= FIFTEEN_DIGITS) return longMarkAt(wallMs);
  const mark = SHORT.base + SHORT.perMs * Math.max(0, Math.floor(wallMs) - SHORT.sinceMs);
  const lead = LEAD * Math.max(0, Math.ceil((revision - LEAD_IGNORED - mark) / LEAD));
  return Math.min(mark + lead, SHORT.max);
}

/**
 * A revision above all of a lost group's. It comes from the same clock as a restore's, so a later restore begins above it.
 * `known` is the highest revision that the group is known to have reached or inherited; undefined if there is no record.
 */
export function revisionAfterLoss(wallMs: number, known = RECOVERED.min): number {
  const unused = firstUnusedAt(wallMs, known, CLUSTER_LATEST);
  if (unused > known) return unused;
  // Ordinary skew means that little time has passed, and a large step would overtake a restore. A clock that is far behind says nothing.
  return known + (known - unused < SKEW ? SKEW : LEAD_IGNORED);
}

/** Whether a revision comes from a group that a release before 0.12.0 has recovered. */
export function hasSixteenDigits(revision: number): boolean {
  return revision >= RECOVERED.min;
}

/** Whether a cluster at this revision has skipped ahead, as every restored one does. */
export function hasSkipped(revision: number): boolean {
  return revision >= SHORT.base;
}

/** The mark used by 0.5.0. Above ADVANCED_REVISION_MAX, but within the 15 digits that old releases can parse. */
function longMarkAt(wallMs: number): number {
  return Math.min(250 * Math.floor(wallMs), 9e14);
}

/** A store that came from a restored cluster has revisions up to `longMarkAt`, and a later restore must begin above them. */
function invalidTargetReason(to: number, wallMs = Number.POSITIVE_INFINITY): Failure | undefined {
  const max = Math.max(ADVANCED_REVISION_MAX, longMarkAt(wallMs));
  return to <= max ? undefined : badRequest(`the revision can be advanced to ${max} at most, not to ${to}`);
}
