import { ROOT_GROUP } from "../../../core/base/ids.ts";
import { FieldWriter } from "../../../core/base/layout.ts";
import type { Clock, Random } from "../../../core/base/seams.ts";
import { type ClockUncertainty, standstillOf } from "../../../core/kv/audit/clock-uncertainty.ts";
import { type AuditNote, encodeNotes } from "../../../core/kv/audit/entry.ts";
import { CLIENT_BYTES, type RequestIdentity } from "../../../core/kv/command.ts";
import type { Machine } from "../../../core/kv/machine.ts";
import { encodeCommand } from "../../../core/wire/commands/command-codec.ts";
import type { Request } from "../../../core/wire/request-messages.ts";
import type { AnswerObserver } from "../base/node-recorder.ts";
import type { Counters } from "../metrics/counters.ts";

/** How long a node keeps trying to add a note to the audit trail, in cluster time. */
const TRYING_MS = 600_000;
const ATTEMPT_MS = 1_000;
/** The longest notes take 2 KB each. */
const NOTES_PER_COMMAND_MAX = 100;
/** Operator notes have twice the capacity, so that a flood of range deletes cannot crowd them out. */
const WAITING_BYTES_MAX = 4 * 1024 * 1024;

interface WaitingNote {
  readonly command: Uint8Array;
  readonly deadlineMs: number;
  /** Monotonic. */
  nextAttemptMs: number;
  /** Whether an attempt has ended. */
  isTried: boolean;
}

interface Home {
  readonly state: { readonly machine: Pick<Machine, "clusterVersion" | "audit"> };
  readonly time: { readonly timeMs: number };
}

interface Asker {
  ask(request: Request, onAnswer: AnswerObserver): void;
}

/** Records events from outside the root group's log in its audit trail, retrying each note until it is stored. */
export class AuditNotes {
  readonly #services: { readonly clock: Clock; readonly random: Random; readonly counters: Counters };
  readonly #home: Home;
  readonly #waiting = new Set<WaitingNote>();
  #waitingBytes = 0;
  /** In the order of their requests. */
  readonly #actions: { readonly note: WaitingNote | undefined; readonly act: () => void }[] = [];

  constructor(services: { clock: Clock; random: Random; counters: Counters }, home: Home) {
    this.#services = services;
    this.#home = home;
  }

  /** The clock errors recorded in the root group's audit trail. */
  get uncertainties(): readonly ClockUncertainty[] {
    return this.#home.state.machine.audit.uncertainties;
  }

  /** Whether `run` has work. */
  get isReady(): boolean {
    const note = this.#actions[0]?.note;
    return (
      this.#actions.length > 0 &&
      (note === undefined || note.isTried || note.nextAttemptMs === Number.NEGATIVE_INFINITY)
    );
  }

  /**
   * Records an operator's action, and then takes it, so that no failure of this node can hide it. A repair must work without a
   * quorum, so the action follows the first attempt even if that fails. The note is then retried.
   */
  addBefore(note: Omit<AuditNote, "wallMs">, act: () => void): void {
    this.#actions.push({ note: this.add(note), act });
  }

  /** Call in each iteration. */
  run(router: Asker): void {
    if (!this.isReady) return;
    this.send(router);
    while (this.#actions.length > 0 && (this.#actions[0]?.note?.isTried ?? true))
      this.#actions.shift()?.act();
  }

  /** Records an event on this node. Undefined if too many notes are waiting. */
  add(note: Omit<AuditNote, "wallMs">): WaitingNote | undefined {
    const client = this.#services.random.bytes(CLIENT_BYTES);
    const deadlineMs = Math.ceil(this.#home.time.timeMs) + TRYING_MS;
    // While the root group's time is stopped, later notes with the same text would be mistaken for retries.
    const isStill = standstillOf(this.uncertainties, ROOT_GROUP) !== undefined;
    const wallMs = isStill ? Math.max(0, Math.floor(this.#services.clock.wallMs())) : 0;
    return this.#queue(
      { client, sequence: 1, acknowledged: 0, deadlineMs },
      [{ ...note, wallMs }],
      2 * WAITING_BYTES_MAX,
    );
  }

  /**
   * Records what another group executed in its last slot. Each member of the group sends the same request ids, so the
   * root group records the notes once, even if the group's leader dies.
   */
  addApplied(
    { notes, ownedShards, timeMs }: Pick<Machine, "notes" | "ownedShards" | "timeMs">,
    slot: number,
  ): void {
    const client = new FieldWriter().safeInteger(ownedShards.group).safeInteger(slot).finish();
    const deadlineMs = Math.ceil(timeMs) + TRYING_MS;
    for (let first = 0; first < notes.length; first += NOTES_PER_COMMAND_MAX) {
      const identity = { client, sequence: first + 1, acknowledged: 0, deadlineMs };
      this.#queue(identity, notes.slice(first, first + NOTES_PER_COMMAND_MAX), WAITING_BYTES_MAX);
    }
  }

  /** Call at each tick. */
  send(router: Asker): void {
    if (this.#waiting.size === 0) return;
    const nowMs = this.#services.clock.nowMs();
    for (const waiting of this.#waiting) {
      if (nowMs < waiting.nextAttemptMs) continue;
      waiting.isTried ||= Number.isFinite(waiting.nextAttemptMs);
      if (this.#home.time.timeMs >= waiting.deadlineMs) {
        waiting.isTried = true;
        this.#services.counters.add("audit_note_lost");
        this.#forget(waiting);
        continue;
      }
      waiting.nextAttemptMs = nowMs + ATTEMPT_MS;
      const { command } = waiting;
      const asked = { id: 0, timeoutMs: ATTEMPT_MS, group: ROOT_GROUP, command, forwarded: false };
      router.ask({ kind: "mutate", ...asked }, (body) => {
        waiting.isTried = true;
        // A member running another version may format the same notes differently.
        if (body.kind !== "failure" || body.failure.code === "sequence_reused") this.#forget(waiting);
      });
    }
  }

  #queue(identity: RequestIdentity, notes: readonly AuditNote[], bytesMax: number): WaitingNote | undefined {
    const { deadlineMs } = identity;
    // After a restart, a group replays old slots.
    if (this.#home.time.timeMs >= deadlineMs) return undefined;
    if (this.#waitingBytes >= bytesMax) return void this.#services.counters.add("audit_note_lost");
    const command = encodeCommand(identity, {
      kind: "audit-note",
      notes: encodeNotes(this.#home.state.machine.clusterVersion, notes),
    });
    this.#waitingBytes += command.length;
    const waiting = { command, deadlineMs, nextAttemptMs: Number.NEGATIVE_INFINITY, isTried: false };
    this.#waiting.add(waiting);
    return waiting;
  }

  #forget(waiting: WaitingNote): void {
    if (this.#waiting.delete(waiting)) this.#waitingBytes -= waiting.command.length;
  }
}
