// The history retention policy. Four consumers need old revisions: undo and watches for `history.age`, etcd clients
// until one of them compacts, each live backup until it has saved them, and a shard move until it completes. Given a
// reason for discarding history, `discardable` returns the last revision that may be discarded.

import { unreachable } from "../../../core/base/assert.ts";
import { ROOT_GROUP } from "../../../core/base/ids.ts";
import type { Hold } from "../../../core/kv/backup-holds.ts";
import type { PeerDisks } from "../members/peer-disks.ts";
import type { GroupBase } from "../replica/context.ts";
import type { Compaction } from "./compaction.ts";

/** For each consumer, the last revision that it no longer needs. Infinity means that it needs none. */
export interface Needs {
  /** Changes up to this revision are older than `history.age`. */
  readonly undo: number;
  readonly etcd: number;
  readonly backups: number;
  readonly move: number;
  /** An etcd client has compacted at this revision. It may still be watched. */
  readonly floor: number;
  /** Changes up to this revision exceed `history.revisions`. */
  readonly excess: number;
  /** Compaction up to this revision was requested, but deferred for a backup. */
  readonly deferred: number;
}

export type Reason =
  | { readonly kind: "timer" }
  /** In increasing severity: space is low, exhausted, or still exhausted after everything else was discarded. */
  | { readonly kind: "short-space" | "no-space" | "last-resort" }
  | { readonly kind: "request"; readonly revision: number; readonly isForced: boolean };

/** The last revision that may be discarded for this reason. */
export function discardable(reason: Reason, needs: Needs): number {
  const { wanted, enforced = 0 } = demandOf(reason, needs);
  return Math.min(Math.max(enforced, Math.min(wanted, needs.backups)), needs.move);
}

/** The `wanted` revision is limited by backups. The `enforced` revision is not. */
function demandOf(reason: Reason, needs: Needs): { wanted: number; enforced?: number } {
  const { undo, etcd, floor, excess, deferred } = needs;
  switch (reason.kind) {
    case "timer":
      return { wanted: Math.max(Math.min(undo, etcd), deferred), enforced: excess };
    case "short-space":
      return { wanted: Math.max(undo, floor - 1, deferred) };
    // Changes at the floor are discarded last. They cannot be kept, because a delete retains all deleted values.
    case "no-space":
      return { wanted: Math.max(undo, floor, deferred) };
    case "last-resort":
      return { wanted: 0, enforced: Math.max(undo, floor, deferred) };
    case "request":
      return { wanted: reason.revision, enforced: reason.isForced ? reason.revision : 0 };
    default:
      return unreachable(reason);
  }
}

interface Context
  extends Pick<GroupBase, "group" | "homeState" | "log" | "options" | "roster" | "state" | "time"> {
  readonly compaction: Compaction;
  readonly disks: Pick<PeerDisks, "etcdUrlOf">;
}

export function needsOf(context: Context): Needs {
  const { state, time, compaction, options } = context;
  const { revision, floor, ownedShards, sideLog } = state.machine;
  const { ageMs, revisions, compactsForEtcd } = options.history;
  let excess = revision - revisions;
  // Revisions skipped by arriving shards do not count as changes.
  for (const { revision, skipped } of ownedShards.transfers.toReversed())
    if (revision > excess) excess -= skipped;
  return {
    undo: compaction.lastBefore(time.timeMs - ageMs),
    // etcd clients resume a watch from its last event, regardless of age.
    etcd: hasEtcdApi(context) && !compactsForEtcd ? floor - 1 : Number.POSITIVE_INFINITY,
    backups: oldestHold(context)?.revision ?? Number.POSITIVE_INFINITY,
    move: ownedShards.pinned,
    floor,
    excess,
    deferred: sideLog.holds.deferred,
  };
}

/** The oldest hold. A backup that is registered in the root group but not yet here needs the entire history. */
export function oldestHold({ state, homeState, time: { timeMs } }: Context): Hold | undefined {
  const { compacted, sideLog } = state.machine;
  const own = sideLog.holds.live({ compacted, timeMs });
  const holds: Hold[] = [...own.values()].flatMap((backup) => backup.holds);
  const home = homeState.machine;
  for (const [id, backup] of home.sideLog.holds.live({ compacted: home.compacted, timeMs }))
    if (!own.has(id)) holds.push(...backup.holds.map(({ endMs }) => ({ revision: compacted, endMs })));
  return holds.sort((left, right) => left.revision - right.revision || right.endMs - left.endMs)[0];
}

/** Logs a warning if a compaction up to `revision` discards changes that a live backup may still need. */
export function warnOfOverride(context: Context, revision: number, because: string): void {
  const { group, state, log } = context;
  const hold = oldestHold(context);
  const to = Math.min(revision, state.machine.revision);
  if (hold === undefined || to <= hold.revision) return;
  log("warning", "backup_overridden", { group, from_revision: hold.revision + 1, to_revision: to, because });
}

/** Whether etcd clients can reach this group. */
export function hasEtcdApi({ group, roster, disks }: Context): boolean {
  return group === ROOT_GROUP && roster.members.some(({ id }) => disks.etcdUrlOf(id) !== undefined);
}
