import { assert } from "../../base/assert.ts";
import { type Ballot, type NodeId, offsetSlot, type Slot } from "../../base/ids.ts";
import { IN_FLIGHT_BYTES_MAX, IN_FLIGHT_SLOTS_MAX } from "../../base/limits.ts";
import type { Acceptor } from "../acceptor.ts";
import type { Learner } from "../log/learner.ts";
import type { Log } from "../log/log.ts";
import type { Configuration } from "../membership/configuration.ts";
import type { QuorumSystem, VoterSet } from "../membership/quorum.ts";
import type { Outbox } from "../outbox.ts";
import { equalValues, NOOP, type Value } from "../value.ts";
import type { RecoveredSlot } from "./phase-one.ts";

/** Retransmission interval for unacknowledged Accepts. */
const RESEND_MS = 250;

interface Proposal {
  readonly value: Value;
  /** The write batch containing this node's acceptance. */
  readonly ownSequence: number;
  /** Whether a follower waits for this node's vote. */
  readonly sharesVote: boolean;
  acceptedBy: VoterSet;
  sentMs: number;
}

/** The first entry of this leader's own ballot. It is proposed after all recovered values. */
type OwnEntry =
  | { readonly kind: "unproposed" }
  | { readonly kind: "proposed"; readonly slot: Slot }
  | { readonly kind: "chosen" };

/** The result of phase 1. If it is incomplete, phase 1 must continue with higher slots before anything new is proposed. */
export interface Recovery {
  readonly recovered: readonly RecoveredSlot[];
  readonly isWhole: boolean;
}

export interface PhaseTwoDeps {
  readonly self: NodeId;
  readonly others: readonly NodeId[];
  readonly quorum: QuorumSystem;
  readonly log: Log;
  readonly learner: Learner;
  readonly acceptor: Acceptor;
  readonly outbox: Outbox;
  readonly configuration: Pick<Configuration, "isFounded">;
}

/**
 * Pipelined phase 2 for one ballot: recovered values first, then one entry of this ballot, then client batches. Votes
 * for a slot decide nothing until all slots below it are chosen. Source: Lamport 2001, "Paxos Made Simple", 2.2 and 3.
 *
 * Invariants:
 * 1. `_open` holds at most IN_FLIGHT_SLOTS_MAX consecutive slots (I40), ascending and ending at `_next`.
 *    After `settle`, it starts at the learned watermark, or is empty and `_next` equals that watermark.
 * 2. `_openBytes` is the size of the values in `_open`.
 * 3. `_next` only grows, so no slot is proposed twice (I5).
 * 4. `_announced` and `_sharedEnd` only grow. `_announced <= log.learned`, and `_sharedEnd <= _next`.
 */
export class PhaseTwo {
  readonly ballot: Ballot;
  private readonly _deps: PhaseTwoDeps;
  private readonly _open = new Map<Slot, Proposal>();
  /** Consecutive slots. Those before `_recoveredIndex` are proposed or learned. Emptied for `_ownEntry`. */
  private _recovered: readonly RecoveredSlot[];
  private _recoveredIndex = 0;
  private readonly _isWhole: boolean;
  private _openBytes = 0;
  private _next: Slot;
  /** The write batch of the latest proposal, or 0 before the first. It never decreases. */
  private _lastSequence = 0;
  /** Only moves forward, from `unproposed` through `proposed` to `chosen`. */
  private _ownEntry: OwnEntry = { kind: "unproposed" };
  /** A membership entry was proposed. Nothing may follow it at this ballot without another phase 1 (I10). */
  private _isBarred = false;
  /**
   * The cluster is new. Nothing may follow its first slot either, and the entry for that slot is a membership
   * change, not a no-op.
   */
  private readonly _isFounding: boolean;
  /** The highest watermark announced at this ballot. */
  private _announced: Slot;
  /** One past the highest slot for which this node has shared its vote. */
  private _sharedEnd: Slot;
  private _resendMs: number;

  constructor(ballot: Ballot, deps: PhaseTwoDeps, { recovered, isWhole }: Recovery, nowMs: number) {
    this.ballot = ballot;
    this._deps = deps;
    this._recovered = recovered;
    this._isWhole = isWhole;
    this._isFounding = !deps.configuration.isFounded;
    this._next = deps.log.learned;
    this._announced = deps.log.learned;
    this._sharedEnd = deps.log.learned;
    this._resendMs = nowMs + RESEND_MS;
  }

  /** One past the highest slot proposed or learned. Nothing at or above it was proposed at this ballot. */
  get next(): Slot {
    return this._next;
  }

  get inFlight(): number {
    return this._open.size;
  }

  /** No member has learned a slot at this ballot from here on. A follower may have learned all below it (I28). */
  get visible(): Slot {
    const { learned } = this._deps.log;
    return this._sharedEnd > learned ? this._sharedEnd : learned;
  }

  /** Whether all recovered values and the first entry of this ballot are chosen (I30). */
  get isSettled(): boolean {
    return this._ownEntry.kind === "chosen";
  }

  /** Whether the recovered values are chosen, and phase 1 has to continue above them. */
  get needsReports(): boolean {
    return !this._isWhole && this._open.size === 0 && this._recoveredIndex === this._recovered.length;
  }

  /**
   * Whether a fetched value has displaced a proposal, which implies a higher ballot. This ballot must announce no
   * further watermark, or its followers would consider that proposal chosen (I31).
   */
  get isOverruled(): boolean {
    const { log } = this._deps;
    for (const [slot, { value }] of this._open) {
      if (slot >= log.learned) break;
      const chosen = log.entry(slot);
      if (chosen === undefined || !equalValues(chosen.value, value)) return true;
    }
    return false;
  }

  /** Whether the chosen watermark has advanced since it was last announced. */
  get isUnannounced(): boolean {
    return this._announced < this._deps.log.learned;
  }

  onAnnounced(): void {
    assert(this._announced <= this._deps.log.learned, "I15: an announced watermark never decreases");
    this._announced = this._deps.log.learned;
  }

  /** Whether `bytes` more fit the window, and the previous value is chosen or on this node's disk. */
  hasCapacity(bytes: number): boolean {
    return (
      this._fits(bytes) && (this._open.size === 0 || this._lastSequence <= this._deps.log.durableSequence)
    );
  }

  propose(value: Value, nowMs: number, sharesVote = false): Slot {
    const { log, acceptor, outbox, others } = this._deps;
    const slot = this._next;
    assert(slot < log.learned + IN_FLIGHT_SLOTS_MAX, "I40: the slots in flight are bounded");
    assert(slot >= log.learned, "I5: nothing is proposed in a slot known to be chosen");
    assert(!this._isBarred, "I10: nothing is proposed above an unapplied membership entry");
    assert(!this._open.has(slot), "I5: a ballot proposes each slot once");
    this._isBarred = value.kind === "membership";
    if (this._isFounding) this._isBarred = true;
    this._next = offsetSlot(slot, 1);
    this._lastSequence = outbox.sequence;
    this._open.set(slot, { value, ownSequence: outbox.sequence, sharesVote, acceptedBy: 0, sentMs: nowMs });
    this._openBytes += value.bytes.length;
    acceptor.acceptOwn(this.ballot, slot, value);
    outbox.broadcast(others, { kind: "accept", ballot: this.ballot, slot, chosen: log.learned, value });
    this._announced = log.learned;
    return slot;
  }

  onAccepted(from: NodeId, slots: readonly Slot[]): void {
    const bit = this._deps.quorum.bitOf(from);
    for (const slot of slots) {
      const proposal = this._open.get(slot);
      if (proposal !== undefined) proposal.acceptedBy |= bit;
    }
  }

  onDurable(sequence: number): void {
    const bit = this._deps.quorum.bitOf(this._deps.self);
    for (const proposal of this._open.values()) {
      if (proposal.ownSequence > sequence) return;
      proposal.acceptedBy |= bit;
    }
  }

  /** Sends this node's durable votes to the other voters, if one of them waits for a slot that still lacks a quorum. */
  shareVotes(): void {
    const { self, quorum, log, acceptor } = this._deps;
    let end = this.visible;
    for (const [slot, { sharesVote, acceptedBy }] of this._open) {
      const isWanted = sharesVote && acceptedBy === quorum.bitOf(self);
      if (isWanted && slot >= end) end = offsetSlot(slot, 1);
    }
    if (end === this.visible) return;
    assert(end > this._sharedEnd && end <= this._next, "I54: votes are shared in order, for proposed slots");
    this._sharedEnd = end;
    const slots = Array.from({ length: end - log.learned }, (_, index) => offsetSlot(log.learned, index));
    const others = quorum.voters.filter((voter) => voter !== self);
    acceptor.shareVote(others, this.ballot, slots);
  }

  /** Learns quorum-accepted values in order, and proposes the recovered values. */
  settle(nowMs: number): void {
    this._dropLearned();
    this._learnChosen();
    if (this._ownEntry.kind === "unproposed") this._proposeRecovered(nowMs);
  }

  resend(nowMs: number): void {
    if (nowMs < this._resendMs) return;
    this._resendMs = nowMs + RESEND_MS / 5;
    const { quorum, others, outbox, log } = this._deps;
    for (const [slot, proposal] of this._open) {
      if (nowMs - proposal.sentMs < RESEND_MS) continue;
      proposal.sentMs = nowMs;
      const silent = others.filter((node) => (quorum.bitOf(node) & ~proposal.acceptedBy) !== 0);
      const { value } = proposal;
      outbox.broadcast(silent, { kind: "accept", ballot: this.ballot, slot, chosen: log.learned, value });
    }
  }

  private _fits(bytes: number): boolean {
    if (this._isBarred) return false;
    if (this._open.size === 0) return true;
    const isSlotFree = this._next < this._deps.log.learned + IN_FLIGHT_SLOTS_MAX;
    return isSlotFree && this._openBytes + bytes <= IN_FLIGHT_BYTES_MAX;
  }

  private _learnChosen(): void {
    const { log, quorum, learner } = this._deps;
    for (;;) {
      const slot = log.learned;
      const proposal = this._open.get(slot);
      if (proposal === undefined || !quorum.isQuorum(proposal.acceptedBy)) return;
      this._close(slot, proposal);
      learner.learn(slot, proposal.value);
      if (proposal.value.kind === "membership") return;
      // Only votes for this proposal count. If the slot was learned in another way, it may hold an entry of a
      // later leader.
      if (this._ownEntry.kind === "proposed" && this._ownEntry.slot === slot)
        this._ownEntry = { kind: "chosen" };
    }
  }

  /** Closes the proposals for slots that were learned in another way, such as a fetch. */
  private _dropLearned(): void {
    const { log } = this._deps;
    for (const [slot, proposal] of this._open) {
      if (slot >= log.learned) break;
      this._close(slot, proposal);
    }
    if (this._next < log.learned) this._next = log.learned;
  }

  private _close(slot: Slot, proposal: Proposal): void {
    this._open.delete(slot);
    this._openBytes -= proposal.value.bytes.length;
    assert(this._open.size > 0 || this._openBytes === 0, "I40: only open proposals count as in flight");
  }

  private _proposeRecovered(nowMs: number): void {
    for (;;) {
      const recovered = this._recovered[this._recoveredIndex];
      if (!this._fits(recovered?.value.bytes.length ?? 0)) return;
      if (recovered === undefined) break;
      this._recoveredIndex++;
      if (recovered.slot < this._deps.log.learned) continue;
      assert(recovered.slot === this._next, "I9: recovered slots leave no gap");
      this.propose(recovered.value, nowMs);
    }
    if (this._isFounding || !this._isWhole) return;
    this._recovered = [];
    this._recoveredIndex = 0;
    this._ownEntry = { kind: "proposed", slot: this.propose(NOOP, nowMs) };
  }
}
