// Every set stays in the history after a benchmark has deleted its keys, so a run must fit the cluster's limits.

import { allMetrics } from "../../core/base/metrics.ts";
import type { PolledMember } from "./poll.ts";

/** Above this fraction of its space, a node raises an alarm and discards history early. */
const USED_SHARE_MAX = 0.7;
/** A large store may be above that fraction and still be far from its limit. */
const AMPLE_BYTES = 512 * 2 ** 20;
/** The rest is left to applications, and to a concurrent run. */
const SPACE_SHARE = 1 / 2;
const REVISIONS_SHARE = 1 / 10;
/** A set takes up to twice its size in both the log and the state. A snapshot and a local backup each copy it. */
const WRITE_AMPLIFICATION = 6;
const SET_OVERHEAD_BYTES = 128;

export interface SpaceLimit {
  readonly node: string;
  readonly sets: number;
}

/** How many sets of this size the fullest member can spare the space for, under its quota and its disk reserve. */
export function spaceLimit(members: readonly PolledMember[], setBytes: number): SpaceLimit | undefined {
  return limitWithin(
    members,
    setBytes,
    (used, usable) => SPACE_SHARE * (Math.max(USED_SHARE_MAX * usable, usable - AMPLE_BYTES) - used),
  );
}

/** Whether every member has the space for these sets, without a margin. */
export function hasSpaceFor(members: readonly PolledMember[], setBytes: number, sets: number): boolean {
  return sets <= (limitWithin(members, setBytes, (used, usable) => usable - used)?.sets ?? sets);
}

function limitWithin(
  members: readonly PolledMember[],
  setBytes: number,
  spareBytes: (used: number, usable: number) => number,
): SpaceLimit | undefined {
  const limits = members.flatMap(({ name, address, status }) => {
    const disk = allMetrics(status?.measures, { used: "disk_used_bytes", usable: "disk_usable_bytes" });
    if (disk === undefined) return [];
    // Members on one host may share a disk.
    const copies = members.filter((other) => other.address.host === address.host).length;
    const costBytes = copies * WRITE_AMPLIFICATION * (setBytes + SET_OVERHEAD_BYTES);
    return { node: name, sets: Math.max(0, Math.floor(spareBytes(disk.used, disk.usable) / costBytes)) };
  });
  return limits.sort((left, right) => left.sets - right.sets)[0];
}

/** How many sets leave most of `history.revisions` to the changes that undo, watches and backups need. */
export function historyLimit(members: readonly PolledMember[]): number {
  const limits = members.flatMap(({ status }) => status?.measures?.settings.get("history.revisions") ?? []);
  return Math.floor(REVISIONS_SHARE * Math.min(...limits.map(Number)));
}
