import type { Request } from "../../core/wire/request-messages.ts";

const PERIOD_MS = 1000;
/** The first requests in a period are sampled regardless of key, so that load on a single key is visible too. */
const FIRST_REQUESTS = 16;
/** All requests are sampled up to this many per period. */
const REQUESTS_WANTED = 100;
const REQUESTS_MAX = 2 * REQUESTS_WANTED;
/** The approximate limit on command and batch bytes decoded for sampling per period. */
const COMMAND_BYTES_MAX = 256 * 1024;
const BATCH_BYTES_MAX = 16 * 1024;
/** Keys usually differ in their last bytes. */
const RANKED_BYTES_MAX = 16;

/**
 * Selects requests to record, at a bounded rate. Under load it selects those for the highest-ranked keys. All nodes use
 * the same ranking, so they sample the same keys.
 */
export class Sample {
  #endMs = 0;
  #rankMin = 0;
  #offered = 0;
  #taken = 0;
  #commandBytes = 0;
  #batchBytes = 0;

  tick(nowMs: number): void {
    if (nowMs < this.#endMs) return;
    this.#endMs = nowMs + PERIOD_MS;
    this.#rankMin = Math.max(0, Math.ceil(Math.log2(this.#offered / REQUESTS_WANTED)));
    this.#offered = 0;
    this.#taken = 0;
    this.#commandBytes = 0;
    this.#batchBytes = 0;
  }

  takes(request: Request): boolean {
    const isFirst = this.#offered++ < FIRST_REQUESTS;
    if (this.#taken >= REQUESTS_MAX || this.#commandBytes >= COMMAND_BYTES_MAX) return false;
    if (!isFirst && requestRank(request) < this.#rankMin) return false;
    this.#taken++;
    if (request.kind === "mutate") this.#commandBytes += request.command.length;
    return true;
  }

  /** Batches are sampled only while every request is. */
  takesBatch({ length }: Uint8Array): boolean {
    if (this.#rankMin > 0 || this.#batchBytes + length > BATCH_BYTES_MAX) return false;
    this.#batchBytes += length;
    return true;
  }
}

function requestRank(request: Request): number {
  if (request.kind === "mutate") return commandRank(request.command);
  return request.kind === "get" ? rank(request.key, 0, request.key.length) : 0;
}

/** Sizes in an encoded Command of kvd.proto, each with its tag. */
const CLIENT_FIELD_BYTES = 18;
const DOUBLE_FIELD_BYTES = 9;
const DOUBLE_WIRE_TYPE = 1;

/**
 * The rank of an operation's first field, which is its key if it has one. Decoding every command would cost
 * more than the whole recorder, and a wrong guess only changes the sample.
 */
function commandRank(command: Uint8Array): number {
  let at = CLIENT_FIELD_BYTES;
  while (((command[at] ?? 0) & 7) === DOUBLE_WIRE_TYPE) at += DOUBLE_FIELD_BYTES;
  do at++;
  while ((command[at] ?? 0) >= 0x80);
  // Skip the rest of the payload length, the operation type and the key tag.
  at += 3;
  let length = command[at++] ?? 0;
  if (length >= 0x80) length += ((command[at++] ?? 0) - 1) * 0x80;
  return rank(command, at, at + length);
}

/** One key in 2^n has rank n or more. */
function rank(bytes: Uint8Array, start: number, end: number): number {
  let hash = 1;
  for (let at = Math.max(start, end - RANKED_BYTES_MAX); at < end; at++)
    hash = Math.imul(hash ^ (bytes[at] ?? 0), 0x9e3779b1);
  return Math.clz32(hash);
}
