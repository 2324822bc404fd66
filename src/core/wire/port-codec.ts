// The messages between a node and its gateway. They cross only the private stream between the two, whose ends are always of
// one release. So this format may change at any time, and a malformed message is a bug, which throws.
//
// The gateway sends a hello, and then calls. A call is a head and a request. The node sends a welcome, and then answers. An
// answer is a reply, except that the etcd listener gets keys and changes in etcd's encoding. Between two answers, the node may
// say that rights have changed.

import protobuf from "protobufjs/minimal.js";
import { assert } from "../base/assert.ts";
import { EMPTY_BYTES } from "../base/bytes.ts";
import type { Slot } from "../base/ids.ts";
import type { KeyInterval } from "../kv/key-record.ts";
import { decodeReply, decodeRequest, encodeReply } from "./client-codec.ts";
import { type EtcdChange, etcdChanges, etcdPage, readEtcdChanges } from "./clients/etcd-page.ts";
import type { AnswerOf, EtcdPage, Reply, ReplyBody } from "./reply-messages.ts";
import type { Request } from "./request-messages.ts";

/** With this much unsent, the other end has stopped reading, and further calls and answers are refused. */
export const UNSENT_BYTES_MAX = 32 * 1024 * 1024;
/** Stands for the connection of a caller that has had a part of its answer. */
export const BEGUN = 0;
export const HELLO = Uint8Array.of(0);

const [WELCOME, REPLY, PAGE, CHANGES] = [0, 1, 2, 3];
/**
 * The node sends this when a user may have lost a right. The gateway then fetches the new rights before it passes on
 * later answers.
 */
export const RIGHTS_CHANGED = Uint8Array.of(4);

/** The first keys of an interval. With `counts`, a page that leaves keys out also counts them all. */
export interface PageQuery extends KeyInterval {
  readonly limit: number;
  readonly keysOnly: boolean;
  readonly counts: boolean;
  /** Reads the keys as they were before the transaction. */
  readonly isBefore: boolean;
}

/**
 * The pages that the node sends before the answer to a call, at the revision of that answer. It reads `failure` for a
 * transaction whose compares did not hold, and else `success`.
 */
export interface PageQueries {
  readonly success: readonly PageQuery[];
  readonly failure: readonly PageQuery[];
}

export const NO_PAGES: PageQueries = { success: [], failure: [] };

/** What the gateway says about a call, besides its request. */
export interface CallHead {
  /** How long the gateway waits for the answer. */
  readonly timeoutMs: number;
  /** The principal of the gateway's caller, or else its address. Empty if the gateway asks for itself. */
  readonly sender: string;
  /** The calls of one connection have the same number, unless they are `BEGUN`. */
  readonly connection: number;
  /** Asks for a `Page` instead of a record or a range, and for `Changes` instead of events. */
  readonly forEtcd: boolean;
  readonly pages: PageQueries;
}

export interface Page extends EtcdPage {
  readonly kind: "page";
  readonly more: boolean;
  /** The revision of the keys and of the count. */
  readonly readAt: number;
  /** For a request that counts: the keys below `nextKey`, or all if that is undefined. */
  readonly counted: number;
  readonly nextKey: Uint8Array | undefined;
  /** For a request with `alsoCounts`: the first revision that etcd's clients may read. Otherwise 0. */
  readonly oldest: number;
}

/** To continue, send `next` as `from`, together with `skip`. After a part, another answer to the same call follows. */
export interface Changes {
  readonly kind: "changes";
  readonly changes: readonly EtcdChange[];
  readonly next: number;
  readonly skip: number;
  readonly isPart: boolean;
}

/** A page or changes name neither a leader nor the node. */
export interface Answer extends Omit<Reply, "body"> {
  readonly body: ReplyBody | Page | Changes;
}

/** Each message of the node tells its cluster time, from which the gateway computes the deadlines of writes. */
export type NodeMessage = { readonly timeMs: number } & (
  | { readonly clusterId: Uint8Array }
  | { readonly answer: Answer }
);

type Message = readonly [head: Uint8Array, body: Uint8Array];

export function encodeCallHead({ timeoutMs, sender, connection, forEtcd, pages }: CallHead): Uint8Array {
  const writer = new protobuf.Writer().uint32(timeoutMs).string(sender).uint32(connection).bool(forEtcd);
  for (const queries of [pages.success, pages.failure]) {
    writer.uint32(queries.length);
    for (const { start, end = EMPTY_BYTES, limit, keysOnly, counts, isBefore } of queries)
      writer.bytes(start).bytes(end).uint32(limit).bool(keysOnly).bool(counts).bool(isBefore);
  }
  return writer.finish();
}

/** Whether a message of the gateway is a call. The others are its hello, and the empty one at its end. */
export function isCall(message: Uint8Array): boolean {
  return message.length > HELLO.length;
}

/** `request` is the reason if it is malformed: the gateway does not check all that its callers pass. */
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

/** Its arrays are views of `message`. */
export function decodeNodeMessage(message: Uint8Array): NodeMessage {
  const reader = new protobuf.Reader(message);
  const [kind, timeMs] = [reader.uint32(), reader.double()];
  if (kind === WELCOME) return { timeMs, clusterId: message.slice(reader.pos) };
  if (kind === REPLY) {
    const answer = decodeReply(message.subarray(reader.pos));
    assert(typeof answer !== "string", "the front can read the replies of its own node");
    return { timeMs, answer };
  }
  const [id, applied, revision] = [reader.double(), reader.double() as Slot, reader.double()];
  const body = kind === PAGE ? readPage(reader) : readChanges(reader);
  return { timeMs, answer: { id, body, applied, revision, leader: undefined, servedBy: "" } };
}

function readPage(reader: protobuf.Reader): Page {
  return {
    kind: "page",
    count: reader.uint32(),
    lastKey: reader.bytes(),
    more: reader.bool(),
    readAt: reader.double(),
    counted: reader.double(),
    nextKey: unlessEmpty(reader.bytes()),
    oldest: reader.double(),
    kvs: reader.buf.subarray(reader.pos),
  };
}

function readChanges(reader: protobuf.Reader): Changes {
  const [next, skip, isPart] = [reader.double(), reader.double(), reader.bool()];
  return { kind: "changes", changes: readEtcdChanges(reader), next, skip, isPart };
}

function unlessEmpty(bytes: Uint8Array): Uint8Array | undefined {
  return bytes.length === 0 ? undefined : bytes;
}
