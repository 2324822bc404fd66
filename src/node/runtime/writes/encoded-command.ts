import { assert } from "../../../core/base/assert.ts";
import type { Failure } from "../../../core/base/errors.ts";
import type { Random } from "../../../core/base/seams.ts";
import type { Command, Operation, RequestIdentity } from "../../../core/kv/command.ts";
import { boundClient } from "../../../core/kv/exactly-once/bindings.ts";
import { textBytes } from "../../../core/kv/key-text.ts";
import type { Machine } from "../../../core/kv/machine.ts";
import { decodeCommand, encodeCommand } from "../../../core/wire/commands/command-codec.ts";

/** A command in both decoded and encoded form. */
export interface EncodedCommand {
  readonly bytes: Uint8Array;
  readonly command: Command;
  /** The sender's principal. Absent if none is required. */
  readonly principal?: string | undefined;
  /** The sender's address. Absent for internal commands. */
  readonly source?: string | undefined;
  /** Authorizes the command again, once a new leader has applied its log. */
  readonly recheck?: (() => Failure | undefined) | undefined;
}

/** Whether the command is a retry whose result is stored. */
export function isExecuted(
  { command: { identity }, principal = "" }: EncodedCommand,
  { executed }: Pick<Machine, "executed">,
): boolean {
  return executed.has(boundClient(identity.client, textBytes(principal)), identity.sequence);
}

/** Encodes an internal command. */
export function encodedCommand(identity: RequestIdentity, operation: Operation): EncodedCommand {
  const bytes = encodeCommand(identity, operation);
  const command = decodeCommand(bytes);
  assert(typeof command !== "string", "a command that this node encoded decodes");
  return { bytes, command };
}

/** An internal command is not executed after this time, because the next one supersedes it. */
const DEADLINE_AHEAD_MS = 60_000;

/** Builds the leader's internal commands, acting as a client that never retries and expects no reply. */
export class OwnRequests {
  readonly #random: Pick<Random, "bytes">;
  /** Chosen at random when the first command is built. */
  #client: Uint8Array | undefined;
  #sequence = 0;

  constructor(random: Pick<Random, "bytes">) {
    this.#random = random;
  }

  /** A command for the operation; `timeMs` is cluster time. */
  make(operation: Operation, timeMs: number): EncodedCommand {
    this.#client ??= this.#random.bytes(16);
    const sequence = ++this.#sequence;
    const identity = {
      client: this.#client,
      sequence,
      acknowledged: sequence - 1,
      deadlineMs: timeMs + DEADLINE_AHEAD_MS,
    };
    return encodedCommand(identity, operation);
  }
}
