// The messages between a node and its gateway. They use a private stream, and both sides always run the same release.
// So this format may change at any time, and a malformed message is a bug, which throws.
//
// The gateway sends a hello followed by calls, each consisting of a head and a request. The node sends a welcome
// followed by responses. These are ordinary replies, except that the etcd listener gets keys and changes in etcd's
// encoding. Permission change notifications may be interleaved with them.

import protobuf from "protobufjs/minimal.js";
import { assert } from "../base/assert.ts";
import { copyBytes, EMPTY_BYTES } from "../base/bytes.ts";
import type { Slot } from "../base/ids.ts";
import { tailOf } from "../base/lent-bytes.ts";
import type { KeyInterval } from "../kv/key-record.ts";
import { decodeReply, decodeRequest, encodeReply } from "./client-codec.ts";
import { type EtcdChange, etcdChanges, etcdPage, readEtcdChanges } from "./clients/etcd-page.ts";
import type { AnswerOf, EtcdPage, Reply, ReplyBody } from "./reply-messages.ts";
import type { Request } from "./request-messages.ts";

/** With this many bytes unsent, the peer is assumed to have stopped reading, and further requests and long replies are refused. */
export const UNSENT_BYTES_MAX = 32 * 1024 * 1024;
/** Replaces the connection number once a client has received part of its response. */
export const BEGUN = 0;
export const HELLO = Uint8Array.of(0);

const [WELCOME, REPLY, PAGE, CHANGES, NEED] = [0, 1, 2, 3, 5];
/**
 * The node sends this when a user may have lost a permission. The gateway then refreshes permissions before forwarding
 * further responses.
 */
export const RIGHTS_CHANGED = Uint8Array.of(4);

/** The first keys of an interval. With `counts`, a truncated page also includes the total count. */
export interface PageQuery extends KeyInterval {
  readonly limit: number;
  readonly keysOnly: boolean;
  readonly counts: boolean;
  /** Reads the keys as they were before the transaction. */
  readonly isBefore: boolean;
}

/**
 * Pages that the node sends ahead of a response, read at that response's revision. It uses `failure` if a transaction's
 * compares failed, and `success` otherwise.
 */
export interface PageQueries {
  readonly success: readonly PageQuery[];
  readonly failure: readonly PageQuery[];
}

export const NO_PAGES: PageQueries = { success: [], failure: [] };

/** Metadata that the gateway sends with a request. */
export interface CallHead {
  /** How long the gateway waits for the response. */
  readonly timeoutMs: number;
  /** The client's principal, or else its address. Empty for the gateway's own requests. */
  readonly sender: string;
  /** Requests on one connection have the same number, unless they are `BEGUN`. */
  readonly connection: number;
  /** Requests a `Page` instead of a record or range, and `Changes` instead of events. */
  readonly forEtcd: boolean;
  readonly pages: PageQueries;
  /** The node does not begin a write that may return more, but sends a `Need`. 0 means no limit. */
  readonly resultBytesMax: number;
}

/** The memory that the gateway must reserve for the result of a write, before it sends that again. */
export interface Need {
  readonly id: number;
  readonly bytes: number;
}

export interface Page extends EtcdPage {
  readonly kind: "page";
  readonly more: boolean;
  /** The revision of the keys and of the count. */
  readonly readAt: number;
  /** For count requests: the number of keys below `nextKey`, or the total if that is undefined. */
  readonly counted: number;
  readonly nextKey: Uint8Array | undefined;
  /** For a request with `alsoCounts`: the first revision that etcd clients may read. Otherwise 0. */
  readonly oldest: number;
}

/** To continue, send `next` as `from`, together with `skip`. After a part, another answer to the same request follows. */
export interface Changes {
  readonly kind: "changes";
  readonly changes: readonly EtcdChange[];
  readonly next: number;
  readonly skip: number;
  readonly isPart: boolean;
}

/** `Page` and `Changes` replies omit the leader and node names. */
export interface Answer extends Omit<Reply, "body"> {
  readonly body: ReplyBody | Page | Changes;
}

/** Every message from the node carries its cluster time, from which the gateway computes write deadlines. */
export type NodeMessage = { readonly timeMs: number } & (
  | { readonly clusterId: Uint8Array }
  | { readonly answer: Answer }
  | { readonly need: Need }
);

type Message = readonly [head: Uint8Array, body: Uint8Array];

export function encodeCallHead(head: CallHead): Uint8Array {
  const { timeoutMs, sender, connection, forEtcd, resultBytesMax, pages } = head;
  const writer = new protobuf.Writer().uint32(timeoutMs).string(sender).uint32(connection).bool(forEtcd);
  writer.uint32(resultBytesMax);
  for (const queries of [pages.success, pages.failure]) {
    writer.uint32(queries.length);
    for (const { start, end = EMPTY_BYTES, limit, keysOnly, counts, isBefore } of queries)
      writer.bytes(start).bytes(end).uint32(limit).bool(keysOnly).bool(counts).bool(isBefore);
  }
  return writer.finish();
}

/** Whether a gateway message is a request, rather than its hello or the empty message that signals its exit. */
export function isCall(message: Uint8Array): boolean {
  return message.length > HELLO.length;
}

/** For a malformed request, `request` holds the reason. The gateway does not fully validate client input. */
export function decodeCall(message: Uint8Array): {
  readonly head: CallHead;
  readonly request: Request | string;
  readonly payload: Uint8Array;
} {
  const reader = new protobuf.Reader(message);
  const head = {
    timeoutMs: reader.uint32(),
    sender: reader.string(),
    connection: reader.uint32(),
    forEtcd: reader.bool(),
    resultBytesMax: reader.uint32(),
    pages: { success: readQueries(reader), failure: readQueries(reader) },
  };
  const payload = message.subarray(reader.pos);
  return { head, request: decodeRequest(payload), payload };
}

function readQueries(reader: protobuf.Reader): PageQuery[] {
  const queries: PageQuery[] = [];
  for (let left = reader.uint32(); left > 0; left--) {
    const [start, end] = [reader.bytes(), unlessEmpty(reader.bytes())];
    const [limit, keysOnly] = [reader.uint32(), reader.bool()];
    queries.push({ start, end, limit, keysOnly, counts: reader.bool(), isBefore: reader.bool() });
  }
  return queries;
}

export function encodeWelcome(clusterId: Uint8Array, timeMs: number): Message {
  return [begin(WELCOME, timeMs).finish(), clusterId];
}

export function encodeNeed({ id, bytes }: Need, timeMs: number): Message {
  return [begin(NEED, timeMs).double(id).uint32(bytes).finish(), EMPTY_BYTES];
}

/** `etcdRequest` is the request, if its call is `forEtcd`. */
export function encodeAnswer(reply: Reply, timeMs: number, etcdRequest: Request | undefined): Message {
  const { body } = reply;
  if (etcdRequest?.kind === "get" && body.kind === "record") {
    const items = body.record === undefined ? [] : [{ key: etcdRequest.key, record: body.record }];
    return encodePage(reply, { kind: "range", items, more: false }, etcdRequest.revision, timeMs);
  }
  if (etcdRequest?.kind === "range" && body.kind === "range")
    return encodePage(reply, body, etcdRequest.revision, timeMs);
  if (etcdRequest === undefined || body.kind !== "events")
    return [begin(REPLY, timeMs).finish(), encodeReply(reply)];
  const head = beginAnswer(CHANGES, timeMs, reply).double(body.next).double(body.skip);
  return [head.bool(body.isPart === true).finish(), etcdChanges(body.events)];
}

function encodePage(
  reply: Reply,
  { items, more, counted, nextKey = EMPTY_BYTES }: AnswerOf<"range">,
  revision: number | undefined,
  timeMs: number,
): Message {
  const { kvs, count, lastKey } = etcdPage(items);
  const head = beginAnswer(PAGE, timeMs, reply).uint32(count).bytes(lastKey).bool(more);
  head.double(counted?.revision ?? revision ?? reply.revision).double(counted?.keys ?? 0);
  head.bytes(nextKey).double(counted?.oldest ?? 0);
  return [head.finish(), kvs];
}

function begin(kind: number, timeMs: number): protobuf.Writer {
  return new protobuf.Writer().uint32(kind).double(timeMs);
}

function beginAnswer(kind: number, timeMs: number, { id, applied, revision }: Reply): protobuf.Writer {
  return begin(kind, timeMs).double(id).double(applied).double(revision);
}

/** Its arrays are views of `message`. Of a page, only `kvs` is a view, and it takes over the loan of a lent message. */
export function decodeNodeMessage(message: Uint8Array): NodeMessage {
  const reader = new protobuf.Reader(message);
  const [kind, timeMs] = [reader.uint32(), reader.double()];
  if (kind === WELCOME) return { timeMs, clusterId: message.slice(reader.pos) };
  if (kind === NEED) return { timeMs, need: { id: reader.double(), bytes: reader.uint32() } };
  if (kind === REPLY) {
    const answer = decodeReply(message.subarray(reader.pos));
    assert(typeof answer !== "string", "the gateway can read the replies of its own node");
    return { timeMs, answer };
  }
  const [id, applied, revision] = [reader.double(), reader.double() as Slot, reader.double()];
  const body = kind === PAGE ? readPage(reader, message) : readChanges(reader);
  return { timeMs, answer: { id, body, applied, revision, leader: undefined, servedBy: "" } };
}

function readPage(reader: protobuf.Reader, message: Uint8Array): Page {
  return {
    kind: "page",
    count: reader.uint32(),
    lastKey: copyBytes(reader.bytes()),
    more: reader.bool(),
    readAt: reader.double(),
    counted: reader.double(),
    nextKey: unlessEmpty(copyBytes(reader.bytes())),
    oldest: reader.double(),
    kvs: tailOf(message, reader.pos),
  };
}

function readChanges(reader: protobuf.Reader): Changes {
  const [next, skip, isPart] = [reader.double(), reader.double(), reader.bool()];
  return { kind: "changes", changes: readEtcdChanges(reader), next, skip, isPart };
}

function unlessEmpty(bytes: Uint8Array): Uint8Array | undefined {
  return bytes.length === 0 ? undefined : bytes;
}
