// A follower answers a forwarded write from its own state machine only if the chosen batch holds that very write. The leader's
// list of forwarded writes just says where to look. See PROTOCOL.md, "Learning at a follower".

import { present } from "../../../core/base/assert.ts";
import { ANSWERS_OF_THE_LOG } from "../../../core/base/errors.ts";
import type { Slot } from "../../../core/base/ids.ts";
import { IN_FLIGHT_SLOTS_MAX } from "../../../core/base/limits.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import type { Command } from "../../../core/kv/command.ts";
import { boundClient, decodeBindings, FINGERPRINT_BYTES } from "../../../core/kv/exactly-once/bindings.ts";
import { keyText, textBytes } from "../../../core/kv/key-text.ts";
import type { CommandOutcome } from "../../../core/kv/outcome.ts";
import type { Value } from "../../../core/paxos/value.ts";
import { decodeBatch } from "../../../core/wire/commands/command-codec.ts";

/** What identifies a write in the exactly-once table. All attempts of a write have the same identity, and no other write does. */
export interface WriteIdentity {
  /** The client id and the principal, as in `boundClient`. */
  readonly client: string;
  readonly sequence: number;
  readonly fingerprint: string;
}

export interface AppliedWrite extends WriteIdentity {
  readonly outcome: CommandOutcome;
}

type Report = (writes: readonly AppliedWrite[]) => void;

export function identityOf({ identity, payload }: Command, principal: string, crypto: Crypto): WriteIdentity {
  return {
    client: keyText(boundClient(identity.client, textBytes(principal))),
    sequence: identity.sequence,
    fingerprint: crypto.sha256Text(payload).slice(0, FINGERPRINT_BYTES),
  };
}

/** Whether `applied` has the outcome of `write` (I20). It may be an earlier attempt, so a temporary failure does not count. */
export function answers(applied: AppliedWrite, write: WriteIdentity): boolean {
  const { client, sequence, fingerprint, outcome } = applied;
  const isFinal = outcome.kind === "result" || ANSWERS_OF_THE_LOG.has(outcome.failure.code);
  return (
    isFinal && client === write.client && sequence === write.sequence && fingerprint === write.fingerprint
  );
}

/** The slots whose results a follower needs for its own clients. */
export class AwaitedSlots {
  readonly #reports = new Map<Slot, Report>();

  /** Reports the slot's writes once it is applied. A lagging follower leaves the answers to the leader. */
  add(slot: Slot, applied: Slot, report: Report): void {
    if (slot >= applied && slot < applied + IN_FLIGHT_SLOTS_MAX) this.#reports.set(slot, report);
  }

  onApplied(slot: Slot, value: Value, outcomes: readonly CommandOutcome[]): void {
    const report = this.#reports.get(slot);
    if (report === undefined) return;
    this.#reports.delete(slot);
    if (value.kind === "batch") report(writesIn(value.bytes, outcomes));
  }

  /** Call when a snapshot has replaced the state, which skips slots. */
  clear(): void {
    this.#reports.clear();
  }
}

function writesIn(bytes: Uint8Array, outcomes: readonly CommandOutcome[]): readonly AppliedWrite[] {
  const batch = decodeBatch(bytes);
  if (typeof batch === "string" || batch.bindings === undefined) return [];
  return decodeBindings(batch.bindings, batch.commands).map(({ client, fingerprint }, index) => ({
    client: keyText(client),
    sequence: present(batch.commands[index], "I20: each binding has a command").identity.sequence,
    fingerprint,
    outcome: present(outcomes[index], "I20: each command has an outcome"),
  }));
}
