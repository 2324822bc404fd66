/**
 * Catch-up: how a member that lags gets the slots that were chosen without it.
 *
 * The leader does not push the slots that a member has missed. Messages between members say how far their sender has learned
 * (`peers.ts`), so a member sees for itself that it lags. It waits one tick, because the slots may be in flight. Then it
 * *fetches* a page of chosen values from a member that has them, preferably the leader. If much more is missing, it keeps a
 * window of such requests in flight (`page-window.ts`). If a member does not answer, it asks the next. A damaged record of its
 * own log is fetched in the same way.
 *
 * A chosen value never changes. So any member may serve it, no ballot is involved, and a late or repeated page does no harm.
 *
 * Logs are truncated. If no member has a missing slot anymore, `needsSnapshotFor` says so, and the node gets the state
 * instead (`node/runtime/snapshots/snapshots.ts`). Catch-up then continues from that snapshot's watermark.
 */
import { NOBODY, type NodeId, offsetSlot, type Slot } from "../../base/ids.ts";
import { PAGE_BYTES_MAX, PAGE_SLOTS_MAX } from "../../base/limits.ts";
import type { Configuration } from "../membership/configuration.ts";
import type { ChosenMessage, FetchMessage } from "../messages.ts";
import type { Outbox } from "../outbox.ts";
import type { Peers } from "../peers.ts";
import type { Value } from "../value.ts";
import type { Learner } from "./learner.ts";
import type { Log } from "./log.ts";
import { PageWindow } from "./page-window.ts";

/** Timeout before a page is requested from another member. */
const ANSWER_MS = 200;
/** After this many consecutive unanswered requests, the members that hold the slot are considered unreachable. */
const UNANSWERED_MAX = 5;
/** Timeout for a windowed page, as a multiple of the latency of the page before the window. At least twice ANSWER_MS. */
const TIMEOUT_FACTOR = 4;

interface Streaming {
  readonly kind: "streaming";
  readonly peer: NodeId;
  readonly window: PageWindow;
}

type CatchUpState =
  | { readonly kind: "idle" }
  | { readonly kind: "asking"; readonly peer: NodeId; readonly wanted: Slot; readonly sentMs: number }
  | Streaming;

const IDLE: CatchUpState = { kind: "idle" };

export interface CatchUpDeps {
  readonly log: Log;
  readonly learner: Learner;
  readonly peers: Peers;
  readonly outbox: Outbox;
  readonly configuration: Pick<Configuration, "others">;
}

/**
 * Fetches chosen values that this node missed, and serves them to other members.
 */
export class CatchUp {
  private readonly _deps: CatchUpDeps;
  /** Waits for at most one member at a time. Pages from the others are still learned. */
  private _state: CatchUpState = IDLE;
  /** The learned watermark at the last tick, while values are missing. No fetch is needed while it advances. */
  private _stalledAt: Slot | undefined;
  /** The member that failed to serve the last fetch, and the requested slot (`_unserved`). */
  private _avoid: NodeId = NOBODY;
  private _unserved: Slot | undefined;
  /** Number of consecutive unanswered requests. */
  private _unanswered = 0;
  /** Members that were speculatively queried for a slot, each once. Another slot starts a new list. */
  private _tried: { readonly wanted: Slot; readonly members: NodeId[] } | undefined;
  /** Slots that all members appear to have truncated. Adding one drops those no longer missing. */
  private _unavailable: readonly Slot[] = [];

  /** Set while this node cannot store entries. It then requests only empty pages, to see if it needs a snapshot. */
  isPaused = false;

  constructor(deps: CatchUpDeps) {
    this._deps = deps;
  }

  /** Whether only a snapshot can supply `slot`: a fetch has failed, and a member reports it as truncated. */
  needsSnapshotFor(slot: Slot): boolean {
    return this._unavailable.includes(slot);
  }

  /** When the next tick is needed. Catch-up runs on every tick, unless it is waiting for a single page or a snapshot. */
  dueMs(nowMs: number): number {
    const state = this._state;
    if (!this._lacksSlots() || this.needsSnapshotFor(this._deps.log.learned)) return Number.POSITIVE_INFINITY;
    return state.kind === "asking" && this._isMissing(state.wanted) ? state.sentMs + ANSWER_MS : nowMs;
  }

  onTick(leader: NodeId, nowMs: number): void {
    const { log } = this._deps;
    if (!this._lacksSlots()) {
      this._state = IDLE;
      this._stalledAt = undefined;
      return;
    }
    const isStalled = this._stalledAt === log.learned;
    this._stalledAt = log.learned;
    if (this._state.kind === "streaming") {
      if (!this.isPaused && !this._state.window.isLate(nowMs))
        return this._stream(this._state, leader, nowMs);
      this._avoid = this._state.peer;
      this._state = IDLE;
    }
    // The slot arrived in an Accept, so the leader will not answer.
    if (this._state.kind === "asking" && !this._isMissing(this._state.wanted)) {
      this._state = IDLE;
      this._unanswered = 0;
    }
    if (this._state.kind === "asking") {
      if (nowMs - this._state.sentMs < ANSWER_MS) return;
      this._avoid = this._state.peer;
      this._unserved = this._state.wanted;
      if (!this.isPaused) this._unanswered++;
      if (this._unanswered >= UNANSWERED_MAX) this._noteUnavailable(this._state.wanted);
      this._state = IDLE;
    }
    // The missing values are probably in flight, so wait for one more tick first.
    if (isStalled || log.damagedBelowLearned() !== undefined) this._ask(leader, nowMs);
  }

  onFetch(to: NodeId, { from: first, range }: FetchMessage): void {
    const { log, outbox } = this._deps;
    const { learned, firstKept } = log;
    const from = range?.start ?? first;
    const values = this._page(from, Math.min(learned, range?.end ?? learned));
    outbox.send(to, { kind: "chosen", from, values, learned, firstKept, ...(range && { end: range.end }) });
  }

  onChosen(from: NodeId, message: ChosenMessage, leader: NodeId, nowMs: number): void {
    const { log, peers } = this._deps;
    peers.note(from, message.learned, message.firstKept);
    if (this.isPaused) return;
    const isHelpful = this._take(message);
    const state = this._state;
    if (state.kind === "idle" || state.peer !== from) return;
    // A helpful page without a range is a late answer to a single request, and begins a new window.
    const isOfWindow = message.end !== undefined || !isHelpful;
    if (state.kind === "streaming" && isOfWindow && message.values.length > 0) {
      state.window.add(message, nowMs);
      return this._stream(state, leader, nowMs);
    }
    if (state.kind === "asking" && message.end !== undefined && !isHelpful) return;
    const tookMs = state.kind === "asking" ? this._unanswered * ANSWER_MS + nowMs - state.sentMs : 0;
    this._avoid = isHelpful ? NOBODY : from;
    this._unserved = !isHelpful && state.kind === "asking" ? state.wanted : undefined;
    this._state = IDLE;
    if (!isHelpful) return;
    this._unanswered = 0;
    if (log.isBacklogged) return;
    if (tookMs >= UNANSWERED_MAX * ANSWER_MS) return this._ask(leader, nowMs);
    const window = new PageWindow(message, Math.max(2 * ANSWER_MS, TIMEOUT_FACTOR * tookMs));
    this._state = { kind: "streaming", peer: from, window };
    this._stream(this._state, leader, nowMs);
  }

  /** Learns the received pages and requests more. Trailing and damaged slots are fetched in separate pages. */
  private _stream({ peer, window }: Streaming, leader: NodeId, nowMs: number): void {
    const { log, peers, outbox } = this._deps;
    for (let page = window.next(log.learned); page && this._take(page); page = window.next(log.learned));
    if (log.isBacklogged) return;
    const damaged = log.damagedBelowLearned();
    const available = damaged === undefined ? peers.learned(peer) : 0;
    for (const range of window.fill(log.learned, available, nowMs))
      outbox.send(peer, { kind: "fetch", from: log.learned, range });
    if (!window.isEmpty) return;
    this._state = IDLE;
    this._ask(leader, nowMs);
  }

  private _ask(leader: NodeId, nowMs: number): void {
    const { log, peers, outbox } = this._deps;
    const damaged = log.damagedBelowLearned();
    // Damaged slots come first, but one that no member can serve must not hold up the rest.
    const isFutile = damaged === undefined || damaged === this._unserved;
    for (const wanted of isFutile ? [log.learned, damaged] : [damaged, log.learned]) {
      if (wanted === undefined) continue;
      const peer =
        peers.holderOf(wanted, leader === this._avoid ? NOBODY : leader, this._avoid) ??
        this._nextUntried(wanted);
      if (peer === undefined) {
        this._noteUnavailable(wanted);
        continue;
      }
      this._state = { kind: "asking", peer, wanted, sentMs: nowMs };
      outbox.send(peer, {
        kind: "fetch",
        from: wanted,
        ...(this.isPaused && { range: { start: wanted, end: wanted } }),
      });
      return;
    }
  }

  /**
   * A follower hears only from its leader. Another member may still have a slot that the leader has truncated, especially
   * the one that has just given this node a snapshot. So each is asked once, before the slot counts as unavailable.
   */
  private _nextUntried(wanted: Slot): NodeId | undefined {
    const { log, peers, configuration } = this._deps;
    if (wanted !== log.learned || !peers.isAnyTruncatedAbove(wanted)) return undefined;
    if (this._tried?.wanted !== wanted) {
      this._tried = { wanted, members: [] };
      this._unanswered = 0;
    }
    const { members } = this._tried;
    const next = configuration.others.find((id) => !members.includes(id) && !peers.hasTruncated(id, wanted));
    if (next !== undefined) members.push(next);
    return next;
  }

  /**
   * Records a slot that no responsive member can serve. Does nothing unless some member has truncated it, because
   * otherwise it will become available again.
   */
  private _noteUnavailable(wanted: Slot): void {
    if (!this._deps.peers.isAnyTruncatedAbove(wanted)) return;
    const others = this._unavailable.filter((slot) => slot !== wanted && this._isMissing(slot));
    this._unavailable = [...others, wanted];
  }

  private _lacksSlots(): boolean {
    const { log, peers } = this._deps;
    return log.damagedCount > 0 || peers.isAnyAbove(log.learned);
  }

  private _isMissing(slot: Slot): boolean {
    const { log } = this._deps;
    return slot === log.learned || log.isDamaged(slot);
  }

  /** Returns true if the page contained anything new. */
  private _take(message: ChosenMessage): boolean {
    const { log, learner } = this._deps;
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

  private _page(from: Slot, end: number): readonly Value[] {
    const { log } = this._deps;
    const values: Value[] = [];
    let bytes = 0;
    for (let slot = from; slot < end && values.length < PAGE_SLOTS_MAX; slot = offsetSlot(slot, 1)) {
      const entry = log.read(slot);
      if (entry === undefined || entry === "damaged") break;
      bytes += entry.value.bytes.length;
      if (bytes > PAGE_BYTES_MAX && values.length > 0) break;
      values.push(entry.value);
    }
    return values;
  }
}
