import { assert } from "../../../../core/base/assert.ts";
import type { Failure } from "../../../../core/base/errors.ts";
import type { Random } from "../../../../core/base/seams.ts";
import type { Command, Operation, RequestIdentity } from "../../../../core/kv/command.ts";
import { decodeCommand, encodeCommand } from "../../../../core/wire/commands/command-codec.ts";

/** A command, decoded and as the bytes that are sent and stored. */
export interface EncodedCommand {
  readonly bytes: Uint8Array;
  readonly command: Command;
  /** Who sent it; absent for a sender that needs no principal. */
  readonly principal?: string | undefined;
  /** The address of its sender; absent for a command of a node. */
  readonly source?: string | undefined;
  /** Authorizes the command again, once a new leader has applied its log. */
  readonly recheck?: (() => Failure | undefined) | undefined;
}

/** Encodes a command that this node makes itself. */
export function encodedCommand(identity: RequestIdentity, operation: Operation): EncodedCommand {
  const bytes = encodeCommand(identity, operation);
  const command = decodeCommand(bytes);
  assert(typeof command !== "string", "a command that this node encoded decodes");
  return { bytes, command };
}

/** A command of a node is not executed after this time: the next one replaces it. */
const DEADLINE_AHEAD_MS = 60_000;

/** Makes the commands that a leader itself proposes, as a client that never repeats a request and awaits no answer. */
export class OwnRequests {
  readonly #random: Pick<Random, "bytes">;
  /** Drawn when the first command is made. */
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
