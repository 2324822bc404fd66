import type { NodeId } from "../../../core/base/ids.ts";
import { UNTOUCHED_DIVISOR } from "../../../core/base/limits.ts";
import type { SpaceReport } from "../../../core/wire/members/received.ts";
import type { GroupBase } from "../replica/context.ts";
import { deleteBytes, LASTING_PART, rewrittenBytes } from "./delete-size.ts";
import type { MemberSpace } from "./member-space.ts";
import { EXHAUSTED_PART } from "./pressure.ts";
import { PAGE_FACTOR } from "./room.ts";

/** However full a disk is, deletes may take this part of what is left between two compactions, or else nothing could be freed. */
const ALLOWANCE_PART = 1 / 16;
export const ALLOWANCE_BYTES_MIN = 256 * 1024;
/** Every member that keeps up has flushed a slot by this time. */
const FLUSHED_MS = 15_000;

/** The space that deletes may take. */
export interface Room {
  /** On the leader and a quorum. */
  readonly quorumBytes: number;
  /** Also on every other member that stores entries. */
  readonly everyBytes: number;
  /** The member that limits `everyBytes`. */
  readonly tightest: NodeId;
  /** False if too few members have reported lately, as in a group that has just woken up. */
  readonly isKnown: boolean;
}

/** The totals of `State.deleted` after the slots below `applied`. */
interface Mark {
  readonly applied: number;
  readonly keys: number;
  readonly bytes: number;
  readonly atMs: number;
}

interface Context extends Pick<GroupBase, "clock" | "groupRoster" | "self" | "state"> {
  readonly memberSpace: MemberSpace;
}

/** Derives the room for deletes from the members' reports, and from the applied deletes that those do not show yet. */
export class DeleteRoom {
  readonly #context: Context;
  /** Oldest first. All reports are taken to include the first one. */
  readonly #marks: [Mark, ...Mark[]] = [{ applied: 0, keys: 0, bytes: 0, atMs: 0 }];
  /** The total at which the allowance was last whole. */
  #repaidBytes = 0;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Whether the room may grow without a compaction, because the estimates of recent deletes will be replaced by facts. */
  get isSettling(): boolean {
    return this.#reports().some((report) => this.unreportedBytes(report) > 0);
  }

  #totalBytes(): number {
    const { keys, keyBytes } = this.#context.state.deleted;
    return deleteBytes(keys, keyBytes);
  }

  /** Call on followers too: they may take over, and the leader waits for their flushes. */
  tick(): void {
    const { state, clock, self, memberSpace } = this.#context;
    const [bytes, atMs, marks] = [this.#totalBytes(), clock.nowMs(), this.#marks];
    if (bytes !== marks.at(-1)?.bytes)
      marks.push({ applied: state.applied, keys: state.deleted.keys, bytes, atMs });
    while (marks[1] !== undefined && marks[1].applied <= state.durable && atMs - marks[1].atMs > FLUSHED_MS)
      marks.shift();
    const own = marks.length > 1 ? memberSpace.of(self) : undefined;
    if (own !== undefined && this.unreportedBytes(own) > Math.max(0, plainRoom(own, 0) / 2))
      state.hurryTo(state.applied);
    if (bytes === this.#repaidBytes) return;
    const needsNone = this.#reports().every(
      (report) => plainRoom(report, this.unreportedBytes(report)) > allowanceOf(report),
    );
    if (needsNone || state.machine.compacted >= state.deleted.revision) this.#repaidBytes = bytes;
  }

  /** The room after further deletes of this size. */
  now(pendingBytes: number): Room {
    return this.#room((report) => this.#leftBytes(report, pendingBytes));
  }

  /** A running range delete cannot shorten its steps. After a compaction, one may exceed the allowance if it exhausts no member. */
  forStep(pendingBytes: number): Room {
    return this.#room((report) => {
      const { freeBytes, reserveBytes } = report;
      const spareBytes = Math.min(freeBytes / 2, (freeBytes - EXHAUSTED_PART * reserveBytes) / LASTING_PART);
      const isRepaid = this.#borrowedBytes(report) + pendingBytes === 0;
      return Math.max(this.#leftBytes(report, pendingBytes), isRepaid ? spareBytes : 0);
    });
  }

  #leftBytes(report: SpaceReport, pendingBytes: number): number {
    return Math.max(
      plainRoom(report, this.unreportedBytes(report) + pendingBytes),
      allowanceOf(report) - this.#borrowedBytes(report) - pendingBytes,
    );
  }

  #borrowedBytes(report: SpaceReport): number {
    return Math.max(this.unreportedBytes(report), this.#totalBytes() - this.#repaidBytes);
  }

  /** The room to expect once everything is flushed. Unflushed changes are overestimated. */
  settled(): Room {
    const overestimate = PAGE_FACTOR * this.#context.state.space.unflushedBytes;
    const borrowedBytes = this.#totalBytes() - this.#repaidBytes;
    return this.#room((report) =>
      Math.max(plainRoom(report, -overestimate), allowanceOf(report) - borrowedBytes),
    );
  }

  /** The least room to expect after a compaction. */
  compacted(): Room {
    return this.#room((report) => Math.max(plainRoom(report, 0), allowanceOf(report)));
  }

  /** What the deletes above this watermark may take. */
  unreportedBytes({ flushed }: Pick<SpaceReport, "flushed">): number {
    const { state } = this.#context;
    const { keys, bytes } = this.#marks.findLast(({ applied }) => applied <= flushed) ?? this.#marks[0];
    return this.#totalBytes() - bytes + rewrittenBytes(state.deleted.keys - keys, state);
  }

  #reports(): readonly SpaceReport[] {
    const { groupRoster, memberSpace } = this.#context;
    return groupRoster.members.flatMap(({ id }) => memberSpace.of(id) ?? []).filter(storesEntries);
  }

  #room(bytesOf: (report: SpaceReport) => number): Room {
    const { self, groupRoster, memberSpace } = this.#context;
    const voters: number[] = [];
    let [ownBytes, everyBytes, tightest, voterCount] = [
      Number.POSITIVE_INFINITY,
      Number.POSITIVE_INFINITY,
      self,
      0,
    ];
    for (const { id, role } of groupRoster.members) {
      if (role === "voter") voterCount++;
      const report = memberSpace.of(id);
      if (report === undefined) continue;
      const bytes = Math.max(0, bytesOf(report));
      if (role === "voter") voters.push(bytes);
      if (id === self) ownBytes = bytes;
      if ((id === self || storesEntries(report)) && bytes < everyBytes) [everyBytes, tightest] = [bytes, id];
    }
    const lastOfQuorum = voters.sort((left, right) => right - left)[Math.floor(voterCount / 2)];
    const quorumBytes = Math.min(ownBytes, lastOfQuorum ?? ownBytes);
    return {
      quorumBytes,
      everyBytes: Math.min(everyBytes, quorumBytes),
      tightest,
      isKnown: lastOfQuorum !== undefined,
    };
  }
}

export function storesEntries({ freeBytes, reserveBytes }: SpaceReport): boolean {
  return freeBytes >= EXHAUSTED_PART * reserveBytes;
}

/** A large delete must leave the reserve, so that writes continue. Smaller ones may take all but what a compaction needs. */
function plainRoom({ freeBytes, reserveBytes }: SpaceReport, unreportedBytes: number): number {
  const leftBytes = freeBytes - unreportedBytes;
  return Math.max(leftBytes - reserveBytes, (leftBytes - reserveBytes / UNTOUCHED_DIVISOR) / 2);
}

function allowanceOf({ freeBytes, reserveBytes }: SpaceReport): number {
  return Math.max(ALLOWANCE_BYTES_MIN, ALLOWANCE_PART * Math.min(freeBytes, reserveBytes));
}
