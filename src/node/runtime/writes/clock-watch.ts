import { ROOT_GROUP } from "../../../core/base/ids.ts";
import {
  type ClockEvent,
  clockText,
  standstillOf,
  type TimeSpan,
} from "../../../core/kv/audit/clock-uncertainty.ts";
import { encodeNotes } from "../../../core/kv/audit/entry.ts";
import type { Operation } from "../../../core/kv/command.ts";
import { changesAround, SKEW_MS_MAX } from "../../../core/kv/history/revision-at.ts";
import { hasGapAt } from "../reads/time-reads.ts";
import type { AuditNotes } from "../replica/audit-notes.ts";
import type { GroupBase } from "../replica/context.ts";

/** Synchronized clocks differ by less than this. */
const BEHIND_MS_MAX = 2_000;
/** An idle leader checks its clock about once a second. */
const LOOK_MS_MAX = 5_000;
/** A note that has not reached the audit trail after this long is resubmitted. */
const FILING_MS = 10_000;

interface Context extends Pick<GroupBase, "clock" | "group" | "state"> {
  readonly auditNotes: AuditNotes;
}

/** Compares the leader's wall clock with change timestamps, and records clock uncertainty in the audit trail. */
export class ClockWatch {
  readonly #context: Context;
  /** The clock readings at this leader's last check. */
  #seen: { readonly wallMs: number; readonly nowMs: number } | undefined;
  /** The interval that the clock has skipped since the last batch. */
  #leap: TimeSpan | undefined;
  /** The last note recording that timestamps froze or resumed. */
  #noted: { readonly kind: ClockEvent["kind"]; readonly nowMs: number } | undefined;

  constructor(context: Context) {
    this.#context = context;
  }

  onLeading(): void {
    [this.#seen, this.#leap, this.#noted] = [undefined, undefined, undefined];
  }

  /** The operation that the root group must propose before any other batch, so that no read sees a time without its uncertainty. */
  next(isBatchDue: boolean): Operation | undefined {
    const { group, auditNotes, state } = this.#context;
    const event = this.#look(isBatchDue);
    if (event === undefined) return undefined;
    const note = {
      what: "setting",
      who: "",
      source: "",
      detail: clockText(group, event),
      fact: { kind: "clock", group, event },
    } as const;
    if (group !== ROOT_GROUP) return void auditNotes.add(note);
    return { kind: "audit-note", notes: encodeNotes(state.machine.clusterVersion, [{ ...note, wallMs: 0 }]) };
  }

  #look(isBatchDue: boolean): ClockEvent | undefined {
    const { clock, state, auditNotes, group } = this.#context;
    const { wallMs: changesMs, hasBegun } = state.machine;
    if (changesMs === 0 || !hasBegun) return undefined;
    const [wallMs, nowMs] = [Math.max(0, Math.floor(clock.wallMs())), clock.nowMs()];
    const seen = this.#seen ?? { wallMs, nowMs };
    this.#seen = { wallMs, nowMs };
    const standstill = standstillOf(auditNotes.uncertainties, group);
    if (standstill === undefined && wallMs >= changesMs - BEHIND_MS_MAX)
      return this.#leapt(wallMs - seen.wallMs - (nowMs - seen.nowMs), seen.wallMs, isBatchDue);
    this.#leap = undefined;
    if (standstill !== undefined && wallMs < changesMs) return undefined;
    const kind = standstill === undefined ? "stands" : "resumes";
    if (this.#noted?.kind === kind && nowMs - this.#noted.nowMs < FILING_MS) return undefined;
    this.#noted = { kind, nowMs };
    if (standstill === undefined) return { kind: "stands", standsMs: changesMs, clockMs: wallMs };
    const { standsMs, clockMs } = standstill;
    // If the clock got here without a jump, the previous clock was ahead. After a jump, only the history can suggest that.
    const isEven = seen.wallMs < changesMs && wallMs - seen.wallMs <= LOOK_MS_MAX;
    const wasAhead = wallMs < standsMs || isEven || hasGapAt(clockMs, standstill, state);
    return {
      kind: "resumes",
      fromMs: wasAhead ? this.#lastTimeUpTo(clockMs) : standsMs - 1,
      untilMs: wallMs,
    };
  }

  /** Defer the note to the next batch. A separate batch would commit a timestamp that may soon be corrected. */
  #leapt(byMs: number, seenMs: number, isBatchDue: boolean): ClockEvent | undefined {
    if (Math.abs(byMs) > SKEW_MS_MAX) {
      const [fromMs, untilMs] = [this.#leap?.fromMs ?? seenMs, this.#seen?.wallMs ?? seenMs];
      this.#leap = byMs > 0 ? { fromMs, untilMs } : undefined;
    }
    const leap = this.#leap;
    if (leap === undefined || !isBatchDue) return undefined;
    this.#leap = undefined;
    return { kind: "leaps", ...leap };
  }

  /** This is only a lower bound on the time of the next change. */
  #lastTimeUpTo(wallMs: number): number {
    const { machine, reader } = this.#context.state;
    return changesAround(reader, machine, wallMs).before?.wallMs ?? Math.min(machine.sinceMs, wallMs);
  }
}
