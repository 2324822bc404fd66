import { NOBODY, type NodeId, offsetSlot, type Slot } from "../../base/ids.ts";
import { PAGE_BYTES_MAX, PAGE_SLOTS_MAX } from "../../base/limits.ts";
import type { Learner } from "./learner.ts";
import type { Log } from "./log.ts";
import type { ChosenMessage, FetchMessage } from "../messages.ts";
import type { Outbox } from "../outbox.ts";
import type { Peers } from "../peers.ts";
import type { Value } from "../value.ts";

/** A page that has not arrived after this time is requested from another member. */
const ANSWER_MS = 200;
/** After this many requests in a row without an answer the members that hold the slot count as gone. */
const UNANSWERED_MAX = 5;

type CatchUpState =
  | { readonly kind: "idle" }
  | { readonly kind: "asking"; readonly peer: NodeId; readonly wanted: Slot; readonly sentMs: number };

const IDLE: CatchUpState = { kind: "idle" };

export interface CatchUpDeps {
  readonly log: Log;
  readonly learner: Learner;
  readonly peers: Peers;
  readonly outbox: Outbox;
}

/**
 * Fetches chosen values that this node missed, one page at a time, and serves them to other members. A chosen
 * value never changes, so any member may serve it, and a late or repeated page does no harm.
 */
export class CatchUp {
  readonly #deps: CatchUpDeps;
  #state: CatchUpState = IDLE;
  /**
   * The learned watermark at the last tick, while values are missing. As long as it moves, no fetch is
   * needed.
   */
  #stalledAt: Slot | undefined;
  /** The member that could not help last time, and (`#unserved`) the slot that it was asked for. */
  #avoid: NodeId = NOBODY;
  #unserved: Slot | undefined;
  /** Requests in a row that got no answer. */
  #unanswered = 0;
  /** Missing slots that, as far as this node can tell, no member's log holds any more. */
  #unavailable: readonly Slot[] = [];

  constructor(deps: CatchUpDeps) {
    this.#deps = deps;
  }

  /** Whether only a snapshot can supply `slot`: a fetch has failed, and a member reports it as truncated. */
  needsSnapshotFor(slot: Slot): boolean {
    return this.#unavailable.includes(slot);
  }

  onTick(leader: NodeId, nowMs: number): void {
    const { log, peers } = this.#deps;
    if (log.damagedCount === 0 && !peers.isAnyAbove(log.learned)) {
      this.#state = IDLE;
      this.#stalledAt = undefined;
      return;
    }
    const isStalled = this.#stalledAt === log.learned;
    this.#stalledAt = log.learned;
    if (this.#state.kind === "asking") {
      if (nowMs - this.#state.sentMs < ANSWER_MS) return;
      this.#avoid = this.#state.peer;
      this.#unserved = this.#state.wanted;
      this.#unanswered++;
      if (this.#unanswered >= UNANSWERED_MAX) this.#noteUnavailable(this.#state.wanted);
      this.#state = IDLE;
    }
    // The missing values are probably on their way, so wait for one more tick first.
    if (isStalled || log.damagedBelowLearned() !== undefined) this.#ask(leader, nowMs);
  }

  onFetch(from: NodeId, message: FetchMessage): void {
    const { log, outbox } = this.#deps;
    const values = this.#page(message.from);
    const { learned, firstKept } = log;
    outbox.send(from, { kind: "chosen", from: message.from, values, learned, firstKept });
  }

  onChosen(from: NodeId, message: ChosenMessage, leader: NodeId, nowMs: number): void {
    this.#deps.peers.note(from, message.learned, message.firstKept);
    const isHelpful = this.#take(message);
    if (this.#state.kind !== "asking" || this.#state.peer !== from) return;
    this.#avoid = isHelpful ? NOBODY : from;
    this.#unserved = isHelpful ? undefined : this.#state.wanted;
    if (isHelpful) this.#unanswered = 0;
    this.#state = IDLE;
    if (isHelpful && !this.#deps.log.isCrowded) this.#ask(leader, nowMs);
  }

  #ask(leader: NodeId, nowMs: number): void {
    const { log, peers, outbox } = this.#deps;
    const damaged = log.damagedBelowLearned();
    // Damaged slots come first, but one that no member can serve must not hold up the rest.
    const isFutile = damaged === undefined || damaged === this.#unserved;
    for (const wanted of isFutile ? [log.learned, damaged] : [damaged, log.learned]) {
      if (wanted === undefined) continue;
      const peer = peers.holderOf(wanted, leader === this.#avoid ? NOBODY : leader, this.#avoid);
      if (peer === undefined) {
        this.#noteUnavailable(wanted);
        continue;
      }
      this.#state = { kind: "asking", peer, wanted, sentMs: nowMs };
      outbox.send(peer, { kind: "fetch", from: wanted });
      return;
    }
  }

  /**
   * Notes a slot that no member can serve, or whose holders do not answer. Does nothing while no member has
   * truncated it, because then it will become available again.
   */
  #noteUnavailable(wanted: Slot): void {
    const { log, peers } = this.#deps;
    if (!peers.isAnyTruncatedAbove(wanted)) return;
    const isMissing = (slot: Slot): boolean => slot === log.learned || log.isDamaged(slot);
    this.#unavailable = [...this.#unavailable.filter((slot) => slot !== wanted && isMissing(slot)), wanted];
  }

  /** True when the page brought anything new. */
  #take(message: ChosenMessage): boolean {
    const { log, learner } = this.#deps;
    let slot = message.from;
    let isHelpful = false;
    for (const value of message.values) {
      if (slot > log.learned) break;
      if (slot === log.learned) {
        learner.learn(slot, value);
        isHelpful = true;
      } else if (slot >= log.firstKept && log.isDamaged(slot)) {
        learner.heal(slot, value);
        isHelpful = true;
      }
      slot = offsetSlot(slot, 1);
    }
    learner.advance();
    return isHelpful;
  }

  #page(from: Slot): readonly Value[] {
    const { log } = this.#deps;
    const values: Value[] = [];
    let bytes = 0;
    for (let slot = from; slot < log.learned && values.length < PAGE_SLOTS_MAX; slot = offsetSlot(slot, 1)) {
      const entry = log.read(slot);
      if (entry === undefined || entry === "damaged") break;
      bytes += entry.value.bytes.length;
      if (bytes > PAGE_BYTES_MAX && values.length > 0) break;
      values.push(entry.value);
    }
    return values;
  }
}
