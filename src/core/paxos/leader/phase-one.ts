import { assert } from "../../base/assert.ts";
import { BALLOT_ZERO, type Ballot, type NodeId, offsetSlot, type Slot } from "../../base/ids.ts";
import { WINDOW_BYTES } from "../../base/limits.ts";
import type { Log } from "../log/log.ts";
import type { QuorumSystem, VoterSet } from "../membership/quorum.ts";
import type { PromiseMessage } from "../messages.ts";
import { equalValues, NOOP, type Value } from "../value.ts";

/** A slot whose value must be proposed again before anything new. */
export interface RecoveredSlot {
  readonly slot: Slot;
  readonly value: Value;
}

interface Collected {
  /** The voter has reported [from, next) without a gap, and everything from `from` on once complete. */
  from: Slot;
  next: Slot;
  isComplete: boolean;
  readonly damaged: Set<Slot>;
}

interface BestReport {
  readonly ballot: Ballot;
  readonly isChosen: boolean;
  readonly value: Value;
}

export interface PhaseOneOptions {
  readonly ballot: Ballot;
  readonly self: NodeId;
  readonly quorum: QuorumSystem;
  /** This node's learned watermark. Earlier slots are not requested. */
  readonly from: Slot;
  /** The write batch containing this node's promise. */
  readonly ownSequence: number;
}

/**
 * Phase 1 of one ballot: collects what a quorum of acceptors holds from the learned watermark on and
 * selects what to propose in each slot. Source: Lamport 2001, "Paxos Made Simple", 2.2 (P2c) and 3.
 *
 * A member that voted while it was far behind may report more than fits in memory. Phase 1 then ends with one window of
 * slots, and the proposer repeats it once those are chosen.
 */
export class PhaseOne {
  readonly ballot: Ballot;
  private readonly _self: NodeId;
  private readonly _quorum: QuorumSystem;
  private readonly _ownSequence: number;
  /** One per voter other than this node. `from <= next`, both only grow, and a complete one is final. */
  private readonly _collected = new Map<NodeId, Collected>();
  /** Per slot, a report is replaced only by a higher ballot or a chosen value, and a chosen one never. */
  private readonly _best = new Map<Slot, BestReport>();
  /** These three sets only grow. `_complete`, the voters that have sent every page, is within `_promised`. */
  private _promised: VoterSet = 0;
  private _complete: VoterSet = 0;
  private _rejectedBy: VoterSet = 0;
  /** Only grows. No other voter in `_complete` holds an entry at or above it. */
  private _end: Slot;

  constructor(options: PhaseOneOptions) {
    this.ballot = options.ballot;
    this._self = options.self;
    this._quorum = options.quorum;
    this._ownSequence = options.ownSequence;
    this._end = options.from;
    for (const voter of options.quorum.voters) {
      if (voter === options.self) continue;
      this._collected.set(voter, {
        from: options.from,
        next: options.from,
        isComplete: false,
        damaged: new Set(),
      });
    }
  }

  /** Whether this node's own promise is on disk. No Prepare may be sent until then. */
  get isOwnPromiseDurable(): boolean {
    return (this._complete & this._quorum.bitOf(this._self)) !== 0;
  }

  onDurable(sequence: number): void {
    if (sequence < this._ownSequence) return;
    this._promised |= this._quorum.bitOf(this._self);
    this._complete |= this._quorum.bitOf(this._self);
  }

  /** Records a rejection. Returns true if this ballot can no longer reach a quorum. */
  onReject(voter: NodeId): boolean {
    this._rejectedBy |= this._quorum.bitOf(voter);
    return this._quorum.isBlocking(this._rejectedBy);
  }

  /** Processes one page. Returns true if it was the next one expected from this voter. */
  onPromise(voter: NodeId, page: PromiseMessage): boolean {
    assert(page.ballot === this.ballot, "I9: a promise counts for its own ballot only");
    const collected = this._collected.get(voter);
    if (collected === undefined || collected.isComplete) return false;
    // A page that starts above the last reported slot would leave a hole. One that starts below the sender's first
    // retained slot carries no information.
    if (page.from > collected.next || page.from < page.firstKept) return false;
    if (page.next < collected.next) return false;
    for (const report of page.reports) {
      if (report.kind === "damaged") collected.damaged.add(report.slot);
      else if (report.kind === "chosen") this._keep(report.slot, BALLOT_ZERO, report.value, true);
      else this._keep(report.slot, report.ballot, report.value, false);
    }
    collected.next = page.next;
    this._promised |= this._quorum.bitOf(voter);
    if (page.next < page.end) return true;
    collected.isComplete = true;
    this._complete |= this._quorum.bitOf(voter);
    if (page.end > this._end) this._end = page.end;
    return true;
  }

  /** The first slot that this voter still has to report. Undefined if its report is complete. */
  wantedFrom(voter: NodeId, learned: Slot): Slot | undefined {
    const collected = this._collected.get(voter);
    if (collected === undefined || collected.isComplete) return undefined;
    if (collected.next < learned) {
      // Slots that were learned meanwhile need no report. They were not reported as empty either, so the
      // reported range restarts after them.
      collected.from = learned;
      collected.next = learned;
    }
    return collected.next;
  }

  /**
   * Selects the value to propose in each open slot, ascending from the learned watermark without gaps: a value reported
   * as chosen, else the value of the highest ballot, else a no-op. Undefined while some slot lacks definite reports
   * from a quorum; a damaged slot is not an empty one (I32). Selection stops at the end of the window, or at the first
   * membership entry, because later slots have a different quorum (I10).
   */
  select(log: Log): readonly RecoveredSlot[] | undefined {
    if (!this._quorum.isQuorum(this._promised) || !this.isOwnPromiseDurable) return undefined;
    const end = Math.min(this._reportedEnd(log), this.windowEnd(log));
    const selected: RecoveredSlot[] = [];
    let bytes = 0;
    for (let slot = log.learned; slot < end && bytes < WINDOW_BYTES; slot = offsetSlot(slot, 1)) {
      const value = this._selectAt(slot, log);
      if (value === undefined) return undefined;
      selected.push({ slot, value });
      bytes += value.bytes.length;
      if (value.kind === "membership") break;
    }
    return selected;
  }

  /** Whether no slot above `selected` can have been chosen, so that the leader may propose new values there (I9). */
  isWhole(selected: readonly RecoveredSlot[], log: Log): boolean {
    return log.learned + selected.length >= this._reportedEnd(log);
  }

  /** No report is needed from this slot on, until the slots below it are chosen. */
  windowEnd({ learned, windowSlots }: Log): Slot {
    let end = learned;
    for (let bytes = 0; end < learned + windowSlots && bytes < WINDOW_BYTES; end = offsetSlot(end, 1))
      bytes += this._best.get(end)?.value.bytes.length ?? 0;
    return end;
  }

  /** The value that some acceptor reports as chosen at `slot`. */
  chosenAt(slot: Slot): Value | undefined {
    const best = this._best.get(slot);
    return best?.isChosen === true ? best.value : undefined;
  }

  /**
   * Finds the value of a slot that is known to be chosen: it has the highest ballot in any quorum of definite
   * reports. Undefined while there is no such quorum.
   */
  chosenValueAt(slot: Slot, log: Log): Value | undefined {
    const isKnown = this.chosenAt(slot) !== undefined || this._quorum.isQuorum(this._definiteAt(slot, log));
    return isKnown ? this._best.get(slot)?.value : undefined;
  }

  forgetBelow(learned: Slot): void {
    for (const slot of this._best.keys()) if (slot < learned) this._best.delete(slot);
  }

  /** The slot from which a quorum holds no entries. Infinite until a quorum has reported everything. */
  private _reportedEnd(log: Log): number {
    return this._quorum.isQuorum(this._complete) ? Math.max(this._end, log.end) : Number.POSITIVE_INFINITY;
  }

  private _keep(slot: Slot, ballot: Ballot, value: Value, isChosen: boolean): void {
    const known = this._best.get(slot);
    if (known?.isChosen === true) {
      assert(!isChosen || equalValues(known.value, value), `I1: two values for slot ${slot}`);
      return;
    }
    if (known === undefined || isChosen || ballot > known.ballot) {
      this._best.set(slot, { ballot, isChosen, value });
    } else if (ballot === known.ballot) {
      assert(equalValues(known.value, value), `I5: two proposals at one ballot for slot ${slot}`);
    }
  }

  private _selectAt(slot: Slot, log: Log): Value | undefined {
    const best = this._best.get(slot);
    const own = log.entry(slot);
    if (best?.isChosen === true) {
      return own !== undefined && equalValues(own.value, best.value) ? own.value : best.value;
    }
    if (!this._quorum.isConclusive(this._definiteAt(slot, log))) return undefined;
    if (own === undefined) return best === undefined ? NOOP : best.value;
    if (best === undefined || own.ballot > best.ballot) return own.value;
    // When both values are equal, use this node's own object, so that its proposer recognizes it.
    if (equalValues(own.value, best.value)) return own.value;
    assert(own.ballot < best.ballot, `I5: two proposals at one ballot for slot ${slot}`);
    return best.value;
  }

  private _definiteAt(slot: Slot, log: Log): VoterSet {
    const isOwnDefinite = this.isOwnPromiseDurable && !log.isDamaged(slot);
    let definite = isOwnDefinite ? this._quorum.bitOf(this._self) : 0;
    for (const [voter, collected] of this._collected) {
      const isReported = slot >= collected.from && (slot < collected.next || collected.isComplete);
      if (isReported && !collected.damaged.has(slot)) definite |= this._quorum.bitOf(voter);
    }
    return definite;
  }
}
