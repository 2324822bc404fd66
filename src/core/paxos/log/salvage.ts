import { type Ballot, offsetSlot, type Slot, slot } from "../../base/ids.ts";
import { equalValues, type Value } from "../value.ts";
import type { LogReader, RecoveredLog } from "./log-reader.ts";
import { SlotSet } from "./slot-set.ts";

/** The on-disk log of a stopped acceptor. */
export interface SurvivingLog {
  readonly recovered: RecoveredLog;
  readonly reader: LogReader;
}

/** Combined information from all logs about a slot. `holders` are indexes of logs. */
export type SalvagedSlot =
  /** The value is known to be the chosen one. */
  | { readonly kind: "chosen"; readonly holders: readonly number[] }
  /**
   * The value with the highest ballot in any log. It is uncertain when another log has lost its record of the
   * slot.
   */
  | {
      readonly kind: "accepted";
      readonly ballot: Ballot;
      readonly holders: readonly number[];
      readonly isDoubtful: boolean;
    }
  /** A record was written here and cannot be read. This is not the same as an empty slot. */
  | { readonly kind: "damaged" }
  | { readonly kind: "absent" };

/** The range of slots that the logs cover together, starting at a given slot. */
export interface Reach {
  /** Exclusive. All earlier slots have a recoverable value. */
  readonly end: Slot;
  /** Exclusive, and at most `end`: every slot up to here is known to be chosen. */
  readonly chosen: Slot;
  /**
   * Why the logs end there. `end`: no log holds anything further. `gap`: logs hold only later slots.
   * `damaged`: the record there cannot be read.
   */
  readonly stop: "end" | "gap" | "damaged";
  /** Number of slots at or after `end` that the logs hold. They are discarded. */
  readonly beyond: number;
  /** How many slots from `end` on are known to be chosen. */
  readonly chosenBeyond: number;
  /** Slots whose value comes from one log while another log has lost its record. */
  readonly doubtful: readonly Slot[];
}

/** Two logs hold different values for a slot that can have only one. */
export class UnequalValuesError extends Error {
  override readonly name = "UnequalValuesError";
  readonly slot: Slot;
  /** Indexes of the logs. */
  readonly holders: readonly [number, number];

  constructor(at: Slot, holders: readonly [number, number]) {
    super(`I1: two values for slot ${at}`);
    this.slot = at;
    this.holders = holders;
  }
}

/**
 * Recovers as much as possible of a group that has permanently lost quorum, by a kind of phase 1 among the remaining
 * logs: a chosen value beats any ballot, else the value of the highest ballot is taken. Unlike phase 1, there is no
 * quorum, so no slot is known to be empty. The log therefore ends at the first slot without a value. Later slots are
 * discarded, because they depend on an unknown value. Source: Lamport 2001, "Paxos Made Simple", 2.2 (P2c).
 */
export class Salvage {
  private readonly _logs: readonly SurvivingLog[];
  private readonly _damaged: readonly SlotSet[];

  constructor(logs: readonly SurvivingLog[]) {
    this._logs = logs;
    this._damaged = logs.map(({ recovered }) => new SlotSet(recovered.damaged));
  }

  at(at: Slot): SalvagedSlot {
    let isDamaged = false;
    const choosers: number[] = [];
    let best: { readonly ballot: Ballot; readonly holders: number[] } | undefined;
    for (const [index, { recovered, reader }] of this._logs.entries()) {
      if (at < recovered.firstKept) continue;
      const entry = at < recovered.learned || at >= recovered.end ? undefined : reader.read(at);
      if (entry === "damaged" || this._damaged[index]?.has(at) === true) isDamaged = true;
      else if (at < recovered.learned || entry?.chosen === true) choosers.push(index);
      else if (entry === undefined) continue;
      else if (best === undefined || entry.ballot > best.ballot)
        best = { ballot: entry.ballot, holders: [index] };
      else if (entry.ballot === best.ballot) best.holders.push(index);
    }
    if (choosers.length > 0) return { kind: "chosen", holders: choosers };
    if (best !== undefined) return { kind: "accepted", ...best, isDoubtful: isDamaged };
    return { kind: isDamaged ? "damaged" : "absent" };
  }

  /** `from` is the watermark of a state, which covers all slots below it. */
  reach(from: Slot): Reach {
    const last = Math.max(from, ...this._logs.map(({ recovered }) => recovered.end));
    const learned = Math.max(from, ...this._logs.map(({ recovered }) => recovered.learned));
    const doubtful: Slot[] = [];
    let end = from;
    // A log may have truncated a slot in which the others hold only a value that lost.
    let unproven = last;
    let chosen = Math.min(learned, last);
    for (; end < last; end = offsetSlot(end, 1)) {
      const held = this.at(end);
      if (held.kind === "damaged" || held.kind === "absent") break;
      if (held.kind === "chosen") chosen = Math.max(chosen, end + 1);
      else if (held.isDoubtful) doubtful.push(end);
      else if (end < learned) unproven = Math.min(unproven, end);
    }
    const beyond = this._heldFrom(end, last);
    return {
      end,
      chosen: slot(Math.min(chosen, unproven, end)),
      stop: this._stopAt(end, last, beyond),
      beyond,
      chosenBeyond: Math.max(0, learned - end),
      doubtful,
    };
  }

  /**
   * Returns the value to recover. Throws UnequalValuesError when the logs contradict each other, and an Error when none
   * of them holds one.
   */
  read(at: Slot): Value {
    const held = this.at(at);
    let found: { readonly value: Value; readonly holder: number } | undefined;
    for (const holder of held.kind === "chosen" || held.kind === "accepted" ? held.holders : []) {
      const entry = this._logs[holder]?.reader.read(at);
      if (entry === undefined || entry === "damaged") throw new Error(`slot ${at} can no longer be read`);
      if (found === undefined) found = { value: entry.value, holder };
      else if (!equalValues(found.value, entry.value)) {
        throw new UnequalValuesError(at, [found.holder, holder]);
      }
    }
    if (found === undefined) throw new Error(`slot ${at} is held by no log`);
    return found.value;
  }

  private _stopAt(end: Slot, last: number, beyond: number): Reach["stop"] {
    if (end < last && this.at(end).kind === "damaged") return "damaged";
    return beyond > 0 ? "gap" : "end";
  }

  /**
   * Counts the slots in [from, last) that some log holds. It skips the slots that every log has dropped.
   */
  private _heldFrom(from: Slot, last: number): number {
    const firstKept = Math.min(...this._logs.map(({ recovered }) => recovered.firstKept));
    let count = 0;
    for (let at = slot(Math.max(from, firstKept)); at < last; at = offsetSlot(at, 1)) {
      const { kind } = this.at(at);
      if (kind === "chosen" || kind === "accepted") count++;
    }
    return count;
  }
}
