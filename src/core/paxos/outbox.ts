import { assert } from "../base/assert.ts";
import type { Ballot, NodeId, Slot } from "../base/ids.ts";
import type { Broadcast, ChosenEntry, Effects, Envelope, Notice, ReadOutcome, Write } from "./effects.ts";
import type { LogEntry } from "./log/log-reader.ts";
import type { GoverningMembership } from "./membership/membership.ts";
import type { Message } from "./messages.ts";
import type { Value } from "./value.ts";

const NOTHING: readonly never[] = Object.freeze([]);

/** The effects of an input that changed nothing. Shared, so that an idle tick allocates nothing. */
export const NO_EFFECTS: Effects = Object.freeze({
  writes: NOTHING,
  writeSequence: 0,
  urgent: false,
  messages: NOTHING,
  messagesAfterWrites: NOTHING,
  chosen: NOTHING,
  reads: NOTHING,
  proposed: undefined,
  notices: NOTHING,
});

/** Collects the effects of one step from all parts of the replica. `take` resets all but `_lastSequence`. */
export class Outbox {
  /** Grows by one with each step that writes. Every process starts at 0, which numbers no batch. */
  private _lastSequence = 0;
  /** While true, all fields below have their initial values. */
  private _isEmpty = true;
  private _writes: Write[] = [];
  /** At most one of each per step. They follow `_writes` in the batch, in this order. */
  private _learned: Write | undefined;
  private _truncate: Write | undefined;
  /** Whether the step writes more than those two, or has a message that waits for the disk. */
  private _isUrgent = false;
  private _messages: Broadcast[] = [];
  private _messagesAfterWrites: Envelope[] = [];
  /** Consecutive slots, in ascending order (I14). */
  private _chosen: ChosenEntry[] = [];
  private _reads: ReadOutcome[] = [];
  private _proposed: Slot | undefined;
  private _notices: Notice[] = [];

  /** The sequence number of this step's write batch. */
  get sequence(): number {
    return this._lastSequence + 1;
  }

  writePromised(ballot: Ballot): void {
    this._writes.push({ kind: "promised", ballot });
    this._isUrgent = true;
    this._isEmpty = false;
  }

  writeEntry(entry: LogEntry): void {
    this._writes.push({ kind: "entry", entry });
    this._isUrgent = true;
    this._isEmpty = false;
  }

  /** Only the last watermark of a step is written, after the step's entries. */
  writeLearned(watermark: Slot, digest: number): void {
    this._learned = { kind: "learned", watermark, digest };
    this._isEmpty = false;
  }

  writeInstall(install: Omit<Extract<Write, { kind: "install" }>, "kind">): void {
    this._writes.push({ kind: "install", ...install });
    this._isUrgent = true;
    this._isEmpty = false;
  }

  writeTruncate(below: Slot): void {
    this._truncate = { kind: "truncate", below };
    this._isEmpty = false;
  }

  /** Written urgently, in the same batch as the step's watermark, because other members wait for it to be durable. */
  writeMembership({ since, membership }: GoverningMembership): void {
    this._writes.push({ kind: "membership", since, membership });
    this._isUrgent = true;
    this._isEmpty = false;
  }

  send(to: NodeId, message: Message): void {
    this.broadcast([to], message);
  }

  broadcast(to: readonly NodeId[], message: Message): void {
    if (to.length === 0) return;
    this._messages.push({ to, message });
    this._isEmpty = false;
  }

  /** For messages that report this node's log contents. They are sent once all writes so far are on disk. */
  sendAfterWrites(to: NodeId, message: Message): void {
    this._messagesAfterWrites.push({ to, message });
    this._isUrgent = true;
    this._isEmpty = false;
  }

  choose(slot: Slot, value: Value): void {
    this._chosen.push({ slot, value });
    this._isEmpty = false;
  }

  answerRead(outcome: ReadOutcome): void {
    this._reads.push(outcome);
    this._isEmpty = false;
  }

  reportProposed(slot: Slot): void {
    assert(this._proposed === undefined, "a step makes at most one proposal");
    this._proposed = slot;
    this._isEmpty = false;
  }

  notice(notice: Notice): void {
    this._notices.push(notice);
    this._isEmpty = false;
  }

  /** Returns the collected effects and empties the outbox for the next step. */
  take(): Effects {
    if (this._isEmpty) return NO_EFFECTS;
    if (this._learned !== undefined) this._writes.push(this._learned);
    if (this._truncate !== undefined) this._writes.push(this._truncate);
    const effects: Effects = {
      writes: this._writes,
      writeSequence: this._writes.length === 0 ? 0 : ++this._lastSequence,
      urgent: this._isUrgent,
      messages: this._messages,
      messagesAfterWrites: this._messagesAfterWrites,
      chosen: this._chosen,
      reads: this._reads.length === 0 ? NOTHING : this._reads,
      proposed: this._proposed,
      notices: this._notices.length === 0 ? NOTHING : this._notices,
    };
    this._reset();
    return effects;
  }

  /** Replaces the arrays that were handed out. The others are still empty and are reused. */
  private _reset(): void {
    this._isEmpty = true;
    this._isUrgent = false;
    this._learned = undefined;
    this._truncate = undefined;
    this._proposed = undefined;
    this._writes = [];
    this._messages = [];
    this._messagesAfterWrites = [];
    this._chosen = [];
    if (this._reads.length > 0) this._reads = [];
    if (this._notices.length > 0) this._notices = [];
  }
}
