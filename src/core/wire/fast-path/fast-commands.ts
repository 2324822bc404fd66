import { copyBytes, EMPTY_BYTES, hasBytesAt } from "../../base/bytes.ts";
import { CLUSTER_LATEST } from "../../base/cluster-version.ts";
import { isBallot } from "../../base/ids.ts";
import { BATCH_COMMANDS_MAX, MESSAGE_BYTES_MAX, RESULT_GRACE_MS } from "../../base/limits.ts";
import {
  type Batch,
  CLIENT_BYTES,
  type Command,
  type FastBatch,
  type FastCommand,
  isFastPut,
  type Operation,
  type RequestIdentity,
} from "../../kv/command.ts";
import { put } from "../../kv/operations/put.ts";
import { GATHERED_BYTES_MIN } from "../gathering-writer.ts";
import { FastReader } from "./fast-reader.ts";
import { FAST_WRITER, fieldBytes } from "./fast-writer.ts";

// Single-pass codecs for batches and puts without options. Readers return undefined for any other input.

/** Numbers and wire types of the fields in kvd.proto, and of those that `put` declares. */
const BATCH = {
  stampMs: 9,
  wallMs: 17,
  command: 26,
  stampBallot: 33,
  bindings: 42,
  clusterVersion: 48,
} as const;
const COMMAND = { client: 10, sequence: 17, acknowledged: 25, deadlineMs: 33, payload: 42 } as const;
const PUT = { key: 10, value: 18 } as const;

/** Undefined for other operations and for large puts, for which the general writer makes fewer copies. */
export function writeFastPut(
  { client, sequence, acknowledged, deadlineMs }: RequestIdentity,
  operation: Operation,
): Uint8Array | undefined {
  if (operation.kind !== "put" || operation.previous || !isFastPut(operation)) return undefined;
  const { key, value } = operation;
  if (key.length + value.length >= GATHERED_BYTES_MIN) return undefined;
  return FAST_WRITER.begin(client.length + key.length + value.length)
    .bytes(COMMAND.client, client)
    .double(COMMAND.sequence, sequence)
    .double(COMMAND.acknowledged, acknowledged)
    .double(COMMAND.deadlineMs, deadlineMs)
    .enter(COMMAND.payload, 1 + fieldBytes(key) + fieldBytes(value))
    .byte(put.type)
    .bytes(PUT.key, key)
    .bytes(PUT.value, value)
    .finish();
}

/** `decodeOther` reads all commands other than puts without options. */
export function readFastBatch(
  bytes: Uint8Array,
  decodeOther: (bytes: Uint8Array) => Command | string,
): Batch | undefined {
  const reader = new FastReader(bytes);
  const stampMs = reader.count(BATCH.stampMs);
  const wallMs = reader.amount(BATCH.wallMs);
  const commands: Command[] = [];
  for (let end = reader.enter(BATCH.command); end > 0; end = reader.enter(BATCH.command)) {
    const start = reader.at;
    const command = readFastPut(reader, end) ?? decodeOther(bytes.subarray(start, end));
    if (typeof command === "string" || commands.push(command) > BATCH_COMMANDS_MAX) return undefined;
    reader.at = end;
  }
  const stampBallot = reader.count(BATCH.stampBallot);
  const bound = readBindings(reader);
  if (!reader.isWhole || !isBallot(stampBallot)) return undefined;
  return { stampMs, wallMs, stampBallot, commands, ...bound };
}

function readBindings(reader: FastReader): Pick<Batch, "bindings" | "clusterVersion"> {
  const bindings = reader.view(BATCH.bindings);
  const bound = bindings.length > 0 ? { bindings } : {};
  return reader.has(BATCH.clusterVersion, CLUSTER_LATEST)
    ? { ...bound, clusterVersion: CLUSTER_LATEST }
    : bound;
}

/**
 * Scans a batch that has only puts without options. It returns offsets, to avoid allocating a view and a command for
 * each put.
 */
export function scanFastPuts(bytes: Uint8Array): FastBatch | undefined {
  const reader = new FastReader(bytes);
  const stampMs = reader.count(BATCH.stampMs);
  const wallMs = reader.amount(BATCH.wallMs);
  const puts: FastCommand[] = [];
  for (let end = reader.enter(BATCH.command); end > 0; end = reader.enter(BATCH.command)) {
    const scanned = scanFastPut(reader, end);
    if (scanned === undefined || puts.push(scanned) > BATCH_COMMANDS_MAX) return undefined;
  }
  const stampBallot = reader.count(BATCH.stampBallot);
  const bound = readBindings(reader);
  if (puts.length === 0 || !reader.isWhole || !isBallot(stampBallot)) return undefined;
  return {
    stampMs,
    wallMs,
    stampBallot,
    bytes,
    view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length),
    puts,
    ...bound,
  };
}

/** Reads the command between the reader's position and `end`. */
export function readFastPut(reader: FastReader, end: number): Command | undefined {
  const scanned = scanFastPut(reader, end);
  if (scanned === undefined) return undefined;
  const { bytes } = reader;
  const { identity, payloadStart, keyStart, keyEnd, valueStart } = scanned;
  const key = viewOf(bytes, keyStart, keyEnd);
  return {
    identity,
    operation: { kind: "put", key, value: viewOf(bytes, valueStart, end), previous: false },
    payload: bytes.subarray(payloadStart, end),
  };
}

function scanFastPut(reader: FastReader, end: number): FastCommand | undefined {
  const identity = readIdentity(reader);
  if (identity === undefined || reader.enter(COMMAND.payload) !== end || end > MESSAGE_BYTES_MAX)
    return undefined;
  const payloadStart = reader.at;
  if (reader.bytes[reader.at++] !== put.type) return undefined;
  const keyStart = skipField(reader, PUT.key);
  const keyEnd = reader.at;
  const valueStart = skipField(reader, PUT.value);
  return reader.at === end ? { identity, payloadStart, keyStart, keyEnd, valueStart, end } : undefined;
}

/** Skips a length-delimited field, and returns where its content starts. An absent field is empty. */
function skipField(reader: FastReader, tag: number): number {
  const end = reader.enter(tag);
  const start = reader.at;
  if (end > start) reader.at = end;
  return start;
}

/** Even an empty view would keep the whole buffer alive. */
function viewOf(bytes: Uint8Array, start: number, end: number): Uint8Array {
  return start === end ? EMPTY_BYTES : bytes.subarray(start, end);
}

/** Consecutive commands of one client share this copy. */
let lastClient: Uint8Array = new Uint8Array(CLIENT_BYTES);

function readIdentity(reader: FastReader): RequestIdentity | undefined {
  const end = reader.enter(COMMAND.client);
  const { bytes, at } = reader;
  if (end !== at + CLIENT_BYTES) return undefined;
  if (!hasBytesAt(bytes, at, lastClient)) lastClient = copyBytes(bytes.subarray(at, end));
  reader.at = end;
  const sequence = reader.count(COMMAND.sequence);
  const acknowledged = reader.count(COMMAND.acknowledged);
  const deadlineMs = reader.count(COMMAND.deadlineMs);
  const isValid = acknowledged < sequence && deadlineMs + RESULT_GRACE_MS <= Number.MAX_SAFE_INTEGER;
  return isValid ? { client: lastClient, sequence, acknowledged, deadlineMs } : undefined;
}
