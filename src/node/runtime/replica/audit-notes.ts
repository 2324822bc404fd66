import { ROOT_GROUP } from "../../../core/base/ids.ts";
import { FieldWriter } from "../../../core/base/layout.ts";
import type { Clock, Random } from "../../../core/base/seams.ts";
import { encodeShape } from "../../../core/base/shape.ts";
import { type ClockUncertainty, standstillOf } from "../../../core/kv/audit/clock-uncertainty.ts";
import { AUDIT_NOTES, type AuditNote } from "../../../core/kv/audit/entry.ts";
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
}

interface Home {
  readonly state: { readonly machine: Pick<Machine, "clusterVersion" | "audit"> };
  readonly time: { readonly timeMs: number };
}

/** Records events from outside the root group's log in its audit trail, retrying each note until it is stored. */
export class AuditNotes {
  readonly #services: { readonly clock: Clock; readonly random: Random; readonly counters: Counters };
  readonly #home: Home;
  readonly #waiting = new Set<WaitingNote>();
  #waitingBytes = 0;

  constructor(services: { clock: Clock; random: Random; counters: Counters }, home: Home) {
    this.#services = services;
    this.#home = home;
  }

  /** The clock errors recorded in the root group's audit trail. */
  get uncertainties(): readonly ClockUncertainty[] {
    return this.#home.state.machine.audit.uncertainties;
  }

  /** Records an operator action on this node. */
  add(note: Omit<AuditNote, "wallMs">): void {
    const client = this.#services.random.bytes(CLIENT_BYTES);
    const deadlineMs = Math.ceil(this.#home.time.timeMs) + TRYING_MS;
    // While the root group's time is stopped, later notes with the same text would be mistaken for retries.
    const isStill = standstillOf(this.uncertainties, ROOT_GROUP) !== undefined;
    const wallMs = isStill ? Math.max(0, Math.floor(this.#services.clock.wallMs())) : 0;
    this.#queue(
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
  send(router: { ask(request: Request, onAnswer: AnswerObserver): void }): void {
    if (this.#waiting.size === 0) return;
    const nowMs = this.#services.clock.nowMs();
    for (const waiting of this.#waiting) {
      if (nowMs < waiting.nextAttemptMs) continue;
      if (this.#home.time.timeMs >= waiting.deadlineMs) {
        this.#services.counters.add("audit_note_lost");
        this.#forget(waiting);
        continue;
      }
      waiting.nextAttemptMs = nowMs + ATTEMPT_MS;
      const { command } = waiting;
      const asked = { id: 0, timeoutMs: ATTEMPT_MS, group: ROOT_GROUP, command, forwarded: false };
      router.ask({ kind: "mutate", ...asked }, (body) => {
        // A member running another version may format the same notes differently.
        if (body.kind !== "failure" || body.failure.code === "sequence_reused") this.#forget(waiting);
      });
    }
  }

  #queue(identity: RequestIdentity, notes: readonly AuditNote[], bytesMax: number): void {
    const { deadlineMs } = identity;
    // After a restart, a group replays old slots.
    if (this.#home.time.timeMs >= deadlineMs) return;
    if (this.#waitingBytes >= bytesMax) return this.#services.counters.add("audit_note_lost");
    const command = encodeCommand(identity, { kind: "audit-note", notes: encodeShape(AUDIT_NOTES, notes) });
    this.#waitingBytes += command.length;
    this.#waiting.add({ command, deadlineMs, nextAttemptMs: Number.NEGATIVE_INFINITY });
  }

  #forget(waiting: WaitingNote): void {
    if (this.#waiting.delete(waiting)) this.#waitingBytes -= waiting.command.length;
  }
}
