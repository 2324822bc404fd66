import { assert } from "../../../core/base/assert.ts";
import type { Ballot, Slot } from "../../../core/base/ids.ts";
import { SerialMap } from "../../../core/base/serial-map.ts";
import type { Rights } from "../../../core/kv/access/rights.ts";
import type { Machine } from "../../../core/kv/machine.ts";
import type { Member } from "../../../core/paxos/membership/membership.ts";
import type { Request } from "../../../core/wire/request-messages.ts";
import type { Origin } from "../replies/replies.ts";

export type ReadRequest =
  | Extract<
      Request,
      {
        kind:
          | "get"
          | "range"
          | "floor"
          | "principals"
          | "audit"
          | "side-log"
          | "watch"
          | "history"
          | "copy-page";
      }
    >
  | (Extract<Request, { kind: "map" }> & {
      readonly members: readonly Member[];
      readonly rights?: Rights | undefined;
    })
  | LeasesRead;

/** Restricts which leases are visible. If undefined, all are. */
export type LeasesRead = Extract<Request, { kind: "leases" }> & { readonly rights?: Rights | undefined };

export interface WaitingRead {
  readonly origin: Origin;
  readonly request: ReadRequest;
  readonly deadlineMs: number;
}

/** The minimum progress that the state must reach before a read is served. */
export interface Floor {
  /** All lower slots are applied. */
  readonly applied: Slot;
  readonly revision: number;
  /** The state machine must have passed this wall-clock time. */
  readonly atMs?: number | undefined;
  /** Whether `applied` is an index that was confirmed after the read arrived. */
  readonly isConfirmed: boolean;
  /** The ballot that this node followed when it asked for that index. */
  readonly ballot?: Ballot;
}

/** How far the state has advanced. */
interface Progress {
  readonly applied: Slot;
  readonly isMidSlot?: boolean;
  readonly machine: Pick<Machine, "revision" | "hasPassed" | "mustSkip">;
}

export function isReached({ applied, revision, atMs }: Floor, state: Progress): boolean {
  if (state.isMidSlot) return false;
  if (applied > state.applied || revision > state.machine.revision || state.machine.mustSkip) return false;
  return atMs === undefined || state.machine.hasPassed(atMs);
}

/** The reads that share one read index request, and when it was sent. */
export interface Question {
  readonly askedMs: number;
  readonly ballot: Ballot;
  readonly reads: readonly WaitingRead[];
}

export interface Reached {
  readonly read: WaitingRead;
  readonly isConfirmed: boolean;
}

/** The maximum number of pending reads. Further ones fail with `overloaded`. */
export const WAITING_READS_MAX = 65_536;

/**
 * Reads that need an index wait twice: for an index that is confirmed after they arrived, which all reads of an iteration
 * share, and then, like the other reads, until the state has reached it.
 */
export class WaitingReads {
  #arrived: WaitingRead[] = [];
  readonly #confirming = new SerialMap<Question>();
  readonly #applying: { readonly floor: Floor; readonly reads: readonly WaitingRead[] }[] = [];
  #nextId = 1;
  #count = 0;

  get count(): number {
    return this.#count;
  }

  get isFull(): boolean {
    return this.#count >= WAITING_READS_MAX;
  }

  get hasArrivals(): boolean {
    return this.#arrived.length > 0;
  }

  arrive(read: WaitingRead): void {
    this.#arrived.push(read);
    this.#count++;
  }

  /** The id of a new read index request for all reads that arrived since the last one; undefined when there are none. */
  askFor(nowMs: number, ballot: Ballot): number | undefined {
    if (this.#arrived.length === 0) return undefined;
    const id = this.#nextId++;
    this.#confirming.set(id, { askedMs: nowMs, ballot, reads: this.#arrived });
    this.#arrived = [];
    return id;
  }

  /** Removes and returns the read index request `id`. It has no reads when all have timed out. */
  takeConfirmed(id: number): Question | undefined {
    const question = this.#confirming.get(id);
    if (question === undefined) return undefined;
    this.#confirming.delete(id);
    this.#count -= question.reads.length;
    return question;
  }

  /** Holds the reads until the state reaches `floor`. */
  waitFor(floor: Floor, reads: readonly WaitingRead[]): void {
    if (reads.length === 0) return;
    this.#applying.push({ floor, reads });
    this.#count += reads.length;
  }

  /** Removes and returns the reads whose floor is reached. */
  takeReached(state: Progress): readonly Reached[] {
    if (this.#applying.length === 0) return [];
    const reached: Reached[] = [];
    let kept = 0;
    for (const entry of this.#applying) {
      const { floor, reads } = entry;
      if (!isReached(floor, state)) {
        this.#applying[kept++] = entry;
        continue;
      }
      this.#count -= reads.length;
      for (const read of reads) reached.push({ read, isConfirmed: floor.isConfirmed });
    }
    this.#applying.length = kept;
    return reached;
  }

  /** Has the reads that wait for such a floor ask for a new index. */
  askAgain(isDoubtful: (floor: Floor) => boolean): void {
    for (const entry of this.#applying.splice(0)) {
      if (isDoubtful(entry.floor)) this.#arrived.push(...entry.reads);
      else this.#applying.push(entry);
    }
  }

  /** Removes and returns the reads that have timed out. `confirmed`: they had their index, and waited for the state. */
  takeExpired(nowMs: number): readonly { readonly read: WaitingRead; readonly confirmed: boolean }[] {
    return this.#takeWhere(({ deadlineMs }) => deadlineMs <= nowMs);
  }

  /** Removes and returns all reads that match the predicate. */
  takeWhere(isTaken: (read: WaitingRead) => boolean): readonly WaitingRead[] {
    const arrived = this.#arrived.filter(isTaken);
    if (arrived.length > 0) this.#arrived = this.#arrived.filter((read) => !arrived.includes(read));
    this.#count -= arrived.length;
    return [...arrived, ...this.#takeWhere(isTaken).map(({ read }) => read)];
  }

  /** Like `takeWhere`, for the reads that arrived in an earlier iteration. */
  #takeWhere(
    isTaken: (read: WaitingRead) => boolean,
  ): readonly { readonly read: WaitingRead; readonly confirmed: boolean }[] {
    if (this.#count === 0) return [];
    const taken: { read: WaitingRead; confirmed: boolean }[] = [];
    const isLeft = (confirmed: boolean) => (read: WaitingRead) => {
      if (!isTaken(read)) return true;
      taken.push({ read, confirmed });
      return false;
    };
    let left = this.#arrived.length;
    for (const [id, question] of this.#confirming.entries()) {
      const { reads } = question;
      const live = reads.filter(isLeft(false));
      left += live.length;
      if (live.length !== reads.length) {
        this.#count -= reads.length - live.length;
        this.#confirming.set(id, { ...question, reads: live });
      }
    }
    const applying = this.#applying.splice(0);
    for (const entry of applying) {
      const live = entry.reads.filter(isLeft(true));
      left += live.length;
      this.#count -= entry.reads.length - live.length;
      if (live.length > 0) this.#applying.push({ floor: entry.floor, reads: live });
    }
    assert(left === this.#count, "I39: the bound counts each waiting read once");
    return taken;
  }
}
