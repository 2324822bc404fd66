import { assert } from "../base/assert.ts";
import { type Ballot, type NodeId, offsetSlot, type Slot } from "../base/ids.ts";
import { PAGE_BYTES_MAX, PAGE_SLOTS_MAX, WINDOW_BYTES } from "../base/limits.ts";
import type { BallotCeiling } from "./ballot-ceiling.ts";
import type { Log } from "./log/log.ts";
import type { LogEntry, RecoveredLog } from "./log/log-reader.ts";
import type {
  AcceptMessage,
  PrepareMessage,
  Progress,
  PromiseMessage,
  RejectMessage,
  SlotReport,
} from "./messages.ts";
import type { Outbox } from "./outbox.ts";
import { equalValues, type Value } from "./value.ts";

/** Maximum bytes of unwritten entries. At this limit Accepts are ignored, and the leader resends them (I39). */
const UNWRITTEN_BYTES_MAX = 2 * WINDOW_BYTES;

export interface AcceptorDeps {
  readonly log: Log;
  readonly outbox: Outbox;
  readonly ceiling: BallotCeiling;
  readonly progress: () => Progress;
}

export type PrepareVerdict = "promised" | "repeated" | "rejected";
export type AcceptVerdict = "accepted" | "postponed" | "rejected";

/**
 * Stores this node's promise and accepted values. A message that reports a promise or an accepted value is sent only
 * after that write is on disk. Slots are independent, so the acceptor votes even if it is missing earlier slots.
 * Source: Lamport 2001, "Paxos Made Simple", 2.2 and 2.5.
 */
export class Acceptor {
  private readonly _log: Log;
  private readonly _outbox: Outbox;
  private readonly _ceiling: BallotCeiling;
  private readonly _progress: () => Progress;
  /** Never decreases, even across restarts (I4). */
  private _promised: Ballot;
  /** Never decreases, and never exceeds `_promised` (I6). */
  private _acceptedMax: Ballot;

  constructor(deps: AcceptorDeps, recovered: Pick<RecoveredLog, "promised" | "acceptedMax">) {
    assert(recovered.acceptedMax <= recovered.promised, "I6: nothing was accepted above the promise");
    this._log = deps.log;
    this._outbox = deps.outbox;
    this._ceiling = deps.ceiling;
    this._progress = deps.progress;
    this._promised = recovered.promised;
    this._acceptedMax = recovered.acceptedMax;
  }

  /** The in-memory promise, which may not be durable yet. */
  get promised(): Ballot {
    return this._promised;
  }

  /** The highest ballot at which this node has ever accepted a value. */
  get acceptedMax(): Ballot {
    return this._acceptedMax;
  }

  /** Promises `ballot`. The write goes into this step's batch. */
  promise(ballot: Ballot): void {
    assert(ballot > this._promised, "I4: promised never decreases");
    this._promised = ballot;
    this._ceiling.raise(ballot);
    this._outbox.writePromised(ballot);
  }

  /** Handles phase 1a, or a request for the next page. Source: Lamport 2001, 2.2, phase 1(b). */
  onPrepare(from: NodeId, message: PrepareMessage): PrepareVerdict {
    if (message.ballot < this._promised || this._refusesJump(message.ballot)) {
      this.reject(from, message.ballot, "prepare");
      return "rejected";
    }
    const isNew = message.ballot > this._promised;
    if (isNew) this.promise(message.ballot);
    this._outbox.sendAfterWrites(from, this._page(message.ballot, message.from));
    return isNew ? "promised" : "repeated";
  }

  /** Handles phase 2a. Source: Lamport 2001, 2.2, phase 2(b). */
  onAccept(from: NodeId, message: AcceptMessage): AcceptVerdict {
    const { ballot, slot, value } = message;
    if (ballot < this._promised) {
      this.reject(from, ballot, "accept");
      return "rejected";
    }
    if (slot > this._log.learned && this._log.aheadBytes > UNWRITTEN_BYTES_MAX) return "postponed";
    if (this._isStale(message)) return "rejected";
    if (ballot > this._promised) this.promise(ballot);
    if (slot >= this._log.learned) this._accept(ballot, slot, value);
    this._outbox.sendAfterWrites(from, {
      kind: "accepted",
      ballot,
      slots: [slot],
      progress: this._progress(),
    });
    return "accepted";
  }

  /** Accepts a proposal from the local proposer. It counts only once batch `outbox.sequence` is durable. */
  acceptOwn(ballot: Ballot, slot: Slot, value: Value): void {
    assert(ballot === this._promised, "I6: a proposer accepts only at its promised ballot");
    this._accept(ballot, slot, value);
  }

  /** Sends the local proposer's votes, which must be on disk already. */
  shareVote(to: readonly NodeId[], ballot: Ballot, slots: readonly Slot[]): void {
    this._outbox.broadcast(to, { kind: "accepted", ballot, slots, progress: this._progress() });
  }

  /** Rejects immediately: a promise is binding even before it is durable. */
  reject(to: NodeId, ballot: Ballot, of: RejectMessage["of"]): void {
    this._outbox.send(to, { kind: "reject", ballot, promised: this._promised, of });
  }

  private _refusesJump(ballot: Ballot): boolean {
    if (!this._ceiling.isJump(ballot)) return false;
    if (this._ceiling.shouldAlarm(ballot)) {
      this._outbox.notice({ kind: "alarm", text: `refused a Prepare whose round jumps too far: ${ballot}` });
    }
    return true;
  }

  /**
   * Whether to ignore an Accept for a slot that is already chosen. Only the chosen value may be accepted again. This
   * needs no write, because the log holds it, durably marked as learned. An Accept with a different value is a delayed
   * message from a stale leader, since a later leader got the slot chosen. This node may have fetched the value without
   * promising that later leader, so accepting could complete a second quorum (I7). A damaged or missing record proves
   * nothing either. No reply is needed: a quorum has promised a higher ballot, and its members will tell the stale
   * leader.
   */
  private _isStale({ ballot, slot, value }: AcceptMessage): boolean {
    if (slot >= this._log.learned) return false;
    const held = this._log.read(slot);
    if (held === undefined || held === "damaged") return true;
    if (equalValues(held.value, value)) return false;
    assert(held.chosen || held.ballot !== ballot, `I5: two proposals at one ballot for slot ${slot}`);
    return true;
  }

  private _accept(ballot: Ballot, slot: Slot, value: Value): void {
    assert(ballot === this._promised, "I6: accepted only at the promised ballot");
    const held = this._log.entry(slot);
    if (held !== undefined) {
      assert(held.ballot <= ballot, "I6: no accepted ballot is above the promise");
      assert(!held.chosen || equalValues(held.value, value), `I1: two values for slot ${slot}`);
      if (held.ballot === ballot) {
        assert(equalValues(held.value, value), `I5: two proposals at one ballot for slot ${slot}`);
        return;
      }
    }
    // Keep the existing object: the proposing node recognizes its value by identity, even if another leader re-proposes
    // it.
    const kept = held !== undefined && equalValues(held.value, value) ? held.value : value;
    const entry: LogEntry = { slot, ballot, value: kept, chosen: false };
    this._acceptedMax = ballot;
    this._log.store(entry, this._outbox.sequence);
    this._outbox.writeEntry(entry);
  }

  private _page(ballot: Ballot, from: Slot): PromiseMessage {
    assert(ballot === this._promised, "a page is built only while promised is exactly its ballot");
    const { end, learned, firstKept } = this._log;
    const reports: SlotReport[] = [];
    let next = from;
    let bytes = 0;
    const limit = Math.min(end, offsetSlot(from, PAGE_SLOTS_MAX));
    // Unreported slots in a page are treated as empty, so a page that starts below the first retained slot must not
    // cover any slots.
    while (from >= firstKept && next < limit) {
      const report = this._report(next);
      if (report !== undefined) {
        if (report.kind !== "damaged") bytes += report.value.bytes.length;
        if (bytes > PAGE_BYTES_MAX && reports.length > 0) break;
        reports.push(report);
      }
      next = offsetSlot(next, 1);
    }
    return { kind: "promise", ballot, from, next, end, learned, firstKept, reports };
  }

  private _report(slot: Slot): SlotReport | undefined {
    const found = this._log.read(slot);
    if (found === undefined) return undefined;
    if (found === "damaged") return { kind: "damaged", slot };
    if (slot < this._log.learned || found.chosen) return { kind: "chosen", slot, value: found.value };
    return { kind: "accepted", slot, ballot: found.ballot, value: found.value };
  }
}
