/**
 * A follower drops an entry that does not fit, and no later slot can be applied without it, not even a delete. So a leader
 * admits a write only if it leaves half of the reserve on the leader and on a quorum, according to the members' reports.
 *
 * The leaders of other groups spend the same space, and do not know of each other's writes in flight. Each node that may lead
 * therefore takes only an equal share of it, until the reports include what it took.
 */

import { type Failure, failure } from "../../../core/base/errors.ts";
import type { NodeId } from "../../../core/base/ids.ts";
import type { GroupBase } from "../replica/context.ts";
import { storesEntries } from "./delete-room.ts";
import type { MemberSpace } from "./member-space.ts";
import { CRITICAL_PART } from "./pressure.ts";
import type { Space } from "./space.ts";
import { FREEING, RECLAIM_ADVICE, storedBytesOf } from "./space.ts";

/** Longer than the pause between a client's attempts. */
const SHORTAGE_MS = 3_000;

/** What this node may take of a member's disk. */
interface Share {
  readonly node: NodeId;
  readonly bytes: number;
}

interface Context extends Pick<GroupBase, "clock" | "group" | "groupRoster" | "roster" | "self"> {
  readonly memberSpace: MemberSpace;
  readonly space: Space;
}

/** Fits a leader's writes to the disk space of its group. */
export class WriteRoom {
  readonly #context: Context;
  /** How far `Space.admitted.totalBytes` may grow. Computed when an iteration first needs it. */
  #limitBytes: number | undefined;
  #shortUntilMs = Number.NEGATIVE_INFINITY;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Whether a recent write did not fit, so that the leader should free space. */
  get isShort(): boolean {
    return this.#context.clock.nowMs() < this.#shortUntilMs;
  }

  /** Why a write of this size is refused, if it is. */
  refusal(bytes: number): Failure | undefined {
    const { space, group, clock, roster, memberSpace } = this.#context;
    const neededBytes = storedBytesOf(bytes);
    this.#limitBytes ??= this.#tightest((node) => memberSpace.includedBytes(node)).bytes;
    if (space.admitted.totalBytes + neededBytes <= this.#limitBytes) return undefined;
    space.hurry();
    const share = this.#tightest(() => 0);
    if (neededBytes <= share.bytes || memberSpace.isGathering) return FREEING;
    this.#shortUntilMs = clock.nowMs() + SHORTAGE_MS;
    if (space.refusal(group, "critical") === FREEING) return FREEING;
    return failure(
      "no_space",
      "not_applied",
      `the disk of ${roster.nameOf(share.node)} is too full for a request of this size; send smaller ones, free space on it, or ${RECLAIM_ADVICE}`,
    );
  }

  /** Call at the end of each iteration. */
  forget(): void {
    this.#limitBytes = undefined;
  }

  /** The smallest share on this node and the roomiest quorum, after adding `baseOf` to each. */
  #tightest(baseOf: (node: NodeId) => number): Share {
    const { self, roster, groupRoster, memberSpace, space } = this.#context;
    const leaders = Math.min(space.groupCount, roster.members.length);
    const voters = groupRoster.members.filter(({ role }) => role === "voter");
    const isAnySilent = voters.some(({ id }) => memberSpace.of(id) === undefined);
    let own: Share = { node: self, bytes: Number.POSITIVE_INFINITY };
    const shares: Share[] = [];
    for (const { id } of voters) {
      const report = memberSpace.of(id);
      // If a quorum lacks a member that is down, writes wait for it, as in `Followers.quorumSpace`.
      if (report === undefined || (isAnySilent && !storesEntries(report))) continue;
      const bytes = baseOf(id) + (report.freeBytes - CRITICAL_PART * report.reserveBytes) / leaders;
      // `Space.sizeRefusal` checks the disk of a sole leader.
      if (id === self && leaders > 1) own = { node: id, bytes };
      shares.push(id === self ? own : { node: id, bytes });
    }
    const last = shares.sort((left, right) => right.bytes - left.bytes)[Math.floor(voters.length / 2)];
    return last !== undefined && last.bytes < own.bytes ? last : own;
  }
}
