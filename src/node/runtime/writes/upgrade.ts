// The node's side of an upgrade (`core/base/cluster-version.ts`). A batch that specifies a cluster version activates
// it. The leader rejects commands that require a version it cannot use yet. The exception is `finish-upgrade`, which is
// admitted once every member is connected and has announced the release.

import {
  CLUSTER_FLOOR,
  CLUSTER_LATEST,
  type ClusterVersion,
  laterVersion,
  releaseOf,
} from "../../../core/base/cluster-version.ts";
import type { Failure } from "../../../core/base/errors.ts";
import { ROOT_GROUP, slot } from "../../../core/base/ids.ts";
import { IN_FLIGHT_SLOTS_MAX } from "../../../core/base/limits.ts";
import { badRequest } from "../../../core/kv/arguments/invalid-reasons.ts";
import { type Batch, type Command, type Operation, versionNeeded } from "../../../core/kv/command.ts";
import { decodeBatch } from "../../../core/wire/commands/command-codec.ts";
import type { PeerDisks } from "../members/peer-disks.ts";
import type { PeerLinks } from "../members/peer-links.ts";
import type { GroupBase } from "../replica/context.ts";

interface Context extends Pick<GroupBase, "consensus" | "group" | "roster" | "self" | "state" | "storage"> {
  readonly disks: Pick<PeerDisks, "clusterVersion" | "commonVersion">;
  readonly peers: Pick<PeerLinks, "linkTo">;
}

/** The cluster version that this batch activates, if any. */
export function raisedVersion(context: Context, commands: readonly Command[]): Pick<Batch, "clusterVersion"> {
  const current = context.state.machine.clusterVersion;
  if (current === CLUSTER_LATEST) return {};
  let clusterVersion = usableVersion(context);
  // A member may have been added since a command was admitted. It must not join with an earlier version.
  for (const { operation } of commands)
    clusterVersion = laterVersion(clusterVersion, versionNeeded(operation));
  return clusterVersion > current ? { clusterVersion } : {};
}

/** The version of the next batch. Above the floor, other groups wait for the root group, whose version keeps older nodes out. */
export function usableVersion(context: Context): ClusterVersion {
  const { group, state, disks } = context;
  const { clusterVersion, hasBegun } = state.machine;
  // A cluster that has not started yet is new, even if restored, and has no release to downgrade to.
  return group === ROOT_GROUP && !hasBegun
    ? disks.commonVersion
    : laterVersion(clusterVersion, disks.clusterVersion);
}

/** A disconnected member may have been downgraded since its last hello, and could then never rejoin. */
export function unfinishableReason(context: Context): Failure | undefined {
  const { group, self, roster, peers } = context;
  if (group !== ROOT_GROUP)
    return badRequest("only the root group finishes an upgrade; the other groups follow it");
  const absent = roster.members.find(({ id }) => id !== self && peers.linkTo(id) === undefined);
  return (
    absent &&
    badRequest(`the leader cannot reach ${absent.name}, so its version is unknown: start or remove it`)
  );
}

/** A later leader may still choose a finish that was proposed without a quorum, and a downgraded node would stop at it. */
export function hasUnappliedFinish({ state, consensus, storage }: Context): boolean {
  if (state.machine.clusterVersion === CLUSTER_LATEST) return false;
  const unfinished = Math.max(state.machine.clusterVersion, CLUSTER_FLOOR);
  const { end } = consensus.view;
  const log = storage.logReader(ROOT_GROUP);
  for (let at = Math.max(state.applied, end - IN_FLIGHT_SLOTS_MAX); at < end; at++) {
    const entry = log.read(slot(at));
    const batch = typeof entry === "object" && entry.value.kind === "batch" && decodeBatch(entry.value.bytes);
    if (typeof batch === "object" && (batch.clusterVersion ?? 0) > unfinished) return true;
  }
  return false;
}

/** The error for an operation that requires a newer cluster version. */
export function notUpgraded(needed: ClusterVersion, { kind }: Operation): Failure {
  const release = `kvd ${releaseOf(needed)}`;
  if (kind === "finish-upgrade")
    return badRequest(`a member does not run ${release} yet; see kvadm upgrade status`);
  return badRequest(
    `this request requires ${release}, but the cluster can still be downgraded to an earlier release; ` +
      "upgrade all members, and then run kvadm upgrade finish",
  );
}
