import { EMPTY_BYTES, hasBytesAt } from "../base/bytes.ts";
import { isBallot } from "../base/ids.ts";
import { BATCH_COMMANDS_MAX, MESSAGE_BYTES_MAX, RESULT_GRACE_MS } from "../base/limits.ts";
import { type Batch, CLIENT_BYTES, type Command, type RequestIdentity } from "../kv/command.ts";
import { put } from "../kv/operations/put.ts";
import { PLAIN_TAGS } from "./operation-codec.ts";

/** Numbers and wire types of the fields in kvd.proto. */
const BATCH = { stampMs: 9, wallMs: 17, command: 26, stampBallot: 33 } as const;
const COMMAND = { client: 10, sequence: 17, acknowledged: 25, deadlineMs: 33, payload: 42 } as const;
const LENGTH_BITS_MAX = 28;
const DOUBLE = new DataView(new ArrayBuffer(8));

/**
 * Reads batches and puts without options in one pass, if their fields stand as kvd writes them. For all other bytes it
 * returns undefined, and the general decoder decides. Arrays are views.
 */
export class PlainReader {
  readonly #bytes: Uint8Array;
  #at = 0;
  /** Consecutive commands of one client share this view. */
  #client: Uint8Array | undefined;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** `decodeOther` reads the commands that are no plain puts. */
  batch(decodeOther: (bytes: Uint8Array) => Command | string): Batch | undefined {
    const stampMs = this.#double(BATCH.stampMs);
    const wallMs = this.#double(BATCH.wallMs);
    const commands: Command[] = [];
    for (let end = this.#endOf(BATCH.command); end > 0; end = this.#endOf(BATCH.command)) {
      const start = this.#at;
      const command = this.put(end) ?? decodeOther(this.#bytes.subarray(start, end));
      if (typeof command === "string" || commands.push(command) > BATCH_COMMANDS_MAX) return undefined;
      this.#at = end;
    }
    const stampBallot = this.#double(BATCH.stampBallot);
    const isWhole = this.#at === this.#bytes.length && this.#at <= MESSAGE_BYTES_MAX;
    const isValid = Number.isSafeInteger(stampMs) && Number.isFinite(wallMs) && isBallot(stampBallot);
    return isWhole && isValid ? { stampMs, wallMs, stampBallot, commands } : undefined;
  }

  /** The command from here to `end`. */
  put(end: number): Command | undefined {
    const identity = this.#identity();
    if (identity === undefined || this.#endOf(COMMAND.payload) !== end || end > MESSAGE_BYTES_MAX)
      return undefined;
    const start = this.#at;
    if (this.#bytes[this.#at++] !== put.type) return undefined;
    const key = this.#view(PLAIN_TAGS.key);
    const value = this.#view(PLAIN_TAGS.value);
    if (this.#at !== end) return undefined;
    return {
      identity,
      operation: { kind: "put", key, value, previous: false },
      payload: this.#bytes.subarray(start, end),
    };
  }

  #identity(): RequestIdentity | undefined {
    const end = this.#endOf(COMMAND.client);
    if (end !== this.#at + CLIENT_BYTES) return undefined;
    if (this.#client === undefined || !hasBytesAt(this.#bytes, this.#at, this.#client))
      this.#client = this.#bytes.subarray(this.#at, end);
    this.#at = end;
    const sequence = this.#double(COMMAND.sequence);
    const acknowledged = this.#double(COMMAND.acknowledged);
    const deadlineMs = this.#double(COMMAND.deadlineMs);
    const isOrdered =
      Number.isSafeInteger(sequence) && Number.isInteger(acknowledged) && acknowledged < sequence;
    const isTime = Number.isInteger(deadlineMs) && deadlineMs + RESULT_GRACE_MS <= Number.MAX_SAFE_INTEGER;
    return isOrdered && isTime ? { client: this.#client, sequence, acknowledged, deadlineMs } : undefined;
  }

  /** 0 for an absent field, and NaN for a negative one. */
  #double(tag: number): number {
    const bytes = this.#bytes;
    const at = this.#at + 1;
    if (at + 8 > bytes.length || bytes[at - 1] !== tag) return 0;
    for (let index = 0; index < 8; index++) DOUBLE.setUint8(index, bytes[at + index] as number);
    this.#at = at + 8;
    return DOUBLE.getInt8(7) < 0 ? Number.NaN : DOUBLE.getFloat64(0, true);
  }

  #view(tag: number): Uint8Array {
    const end = this.#endOf(tag);
    const start = this.#at;
    if (end <= start) return EMPTY_BYTES;
    this.#at = end;
    return this.#bytes.subarray(start, end);
  }

  /** Moves to the content of a field with a length, and returns its end. Stays and returns -1 without such a field. */
  #endOf(tag: number): number {
    const bytes = this.#bytes;
    let at = this.#at;
    if (at >= bytes.length || bytes[at++] !== tag) return -1;
    for (let shift = 0, length = 0; shift < LENGTH_BITS_MAX && at < bytes.length; shift += 7) {
      const byte = bytes[at++] as number;
      length |= (byte & 0x7f) << shift;
      if (byte > 0x7f) continue;
      if (at + length > bytes.length) break;
      this.#at = at;
      return at + length;
    }
    return -1;
  }
}
