import type protobuf from "protobufjs/minimal.js";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import { SOURCE_CHARACTERS_MAX } from "../../base/limits.ts";
import { encodeShape } from "../../base/shape.ts";
import { USAGE_QUESTION, USAGE_STEP } from "../../kv/history/usage.ts";
import type { KeyInterval, KeyRecord } from "../../kv/key-record.ts";
import {
  amountField,
  bytesField,
  countField,
  malformed,
  positiveField,
  shapeField,
  textField,
} from "../fields.ts";
import type { AnswerOf, RangeItem } from "../reply-messages.ts";
import type { Request, RequestOf } from "../request-messages.ts";
import { kvd } from "../schema.generated.js";
import type { ReplyHead } from "./common-fields.ts";
import { wideIdField } from "./lease-fields.ts";
import { principalIdField } from "./principal-fields.ts";
import { consistencyBody, consistencyField, type FreshnessBody, intervalBody } from "./read-fields.ts";

// Writes, gets and ranges.

export function readMutate(reader: protobuf.Reader): Request {
  const body = kvd.MutateRequest.decode(reader);
  if (body.command.length === 0) malformed("the command is missing");
  const request = {
    kind: "mutate",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    command: body.command,
    forwarded: body.forwarded,
    ...(body.source !== "" && { source: textField(body.source, SOURCE_CHARACTERS_MAX, "source") }),
    ...(body.forwarded && body.clientLink !== 0 && { clientLink: body.clientLink }),
  } as const;
  return body.principal === "" ? request : { ...request, principal: principalIdField(body.principal) };
}

/** Most reads are gets. Fields are listed explicitly, because spread objects are slower to encode. */
export function getBody(request: RequestOf<"get">): kvd.GetRequest.$Properties {
  const { id, timeoutMs, key, revision = 0 } = request;
  const { level, token, minRevision, staleBounded, maxStalenessMs } = consistencyBody(request.consistency);
  return { id, timeoutMs, key, revision, level, token, minRevision, staleBounded, maxStalenessMs };
}

export function readGet(reader: protobuf.Reader): Request {
  const body = kvd.GetRequest.decode(reader);
  const request = {
    kind: "get",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    key: bytesField(body.key),
    consistency: consistencyField(body),
  } as const;
  return body.revision === 0 ? request : { ...request, revision: positiveField(body.revision, "revision") };
}

/** Fields are listed explicitly, because spread objects encode ten times slower. */
export function recordBody(
  head: ReplyHead,
  { record, timeLeftMs }: AnswerOf<"record">,
  freshness: FreshnessBody,
): kvd.RecordReply.$Properties {
  return {
    id: head.id,
    applied: head.applied,
    revision: head.revision,
    servedBy: head.servedBy,
    leader: head.leader,
    found: record !== undefined,
    createRevision: record?.createRevision ?? 0,
    modRevision: record?.modRevision ?? 0,
    version: record?.version ?? 0,
    leaseId: record?.leaseId ?? 0,
    wideLeaseId: record?.wideLeaseId ?? null,
    value: record?.value ?? EMPTY_BYTES,
    ends: timeLeftMs !== undefined,
    timeLeftMs: timeLeftMs ?? 0,
    level: freshness.level,
    aged: freshness.aged,
    ageMs: freshness.ageMs,
  };
}

export function recordAnswerField(body: kvd.RecordReply): AnswerOf<"record"> {
  if (!body.found) return { kind: "record", record: undefined };
  const record = presentRecord(body);
  if (!body.ends) return { kind: "record", record };
  return { kind: "record", record, timeLeftMs: countField(body.timeLeftMs, "time left") };
}

export function rangeBody(request: RequestOf<"range">): kvd.RangeRequest.$Properties {
  const { id, timeoutMs, limit, bytesMax, keysOnly, revision = 0, consistency } = request;
  const page = {
    ...intervalBody(request),
    limit,
    bytesMax,
    keysOnly,
    revision,
    counts: request.counts ?? null,
    alsoCounts: request.alsoCounts === undefined ? null : intervalBody(request.alsoCounts),
    forEtcd: request.forEtcd ?? null,
    compares: request.since === undefined ? null : true,
    since: request.since ?? null,
    recordsOnly: request.recordsOnly ?? null,
    pinned: request.pinned ?? null,
    queue: request.queue ?? null,
    usage: request.usage === undefined ? null : encodeShape(USAGE_QUESTION, request.usage),
  };
  return { id, timeoutMs, ...page, ...consistencyBody(consistency) };
}

/** Decodes a range request, and checks its fields. */
export function readRangeRequest(reader: protobuf.Reader): Request {
  const body = kvd.RangeRequest.decode(reader);
  return {
    kind: "range",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    ...intervalField(body),
    limit: positiveField(body.limit, "limit"),
    bytesMax: positiveField(body.bytesMax, "limit in bytes"),
    keysOnly: body.keysOnly,
    ...(body.counts && { counts: true }),
    ...(body.alsoCounts && { alsoCounts: intervalField(body.alsoCounts) }),
    ...(body.forEtcd && { forEtcd: true }),
    ...(body.compares && { since: countField(body.since, "revision") }),
    ...(body.recordsOnly && { recordsOnly: true as const }),
    ...(body.pinned && { pinned: true as const }),
    ...(body.queue && {
      queue: { token: countField(body.queue.token ?? 0, "token"), isEtcd: !!body.queue.isEtcd },
    }),
    ...(body.usage.length > 0 && { usage: shapeField(USAGE_QUESTION, body.usage) }),
    consistency: consistencyField(body),
    ...(body.revision === 0 ? {} : { revision: positiveField(body.revision, "revision") }),
  };
}

function intervalField({ start, bounded, end }: kvd.CountedInterval.$Properties): KeyInterval {
  return { start: bytesField(start), end: bounded ? bytesField(end) : undefined };
}

export function rangeReplyBody(
  head: ReplyHead,
  { items, more, nextKey, counted, etcdPage, usage }: AnswerOf<"range">,
  freshness: FreshnessBody,
): kvd.RangeReply.$Properties {
  return {
    ...head,
    ...freshness,
    more,
    items: items.map(itemBody),
    nextKey: nextKey ?? null,
    counted: counted ?? null,
    etcdPage: etcdPage ?? null,
    usage: usage === undefined ? null : encodeShape(USAGE_STEP, usage),
  };
}

/** The response to a range, count or usage request. */
export function rangeField({
  items,
  more,
  nextKey,
  counted,
  etcdPage,
  usage,
}: kvd.RangeReply): AnswerOf<"range"> {
  return {
    kind: "range",
    items: items.map(itemField),
    more,
    ...(nextKey.length > 0 && { nextKey }),
    ...(usage.length > 0 && { usage: shapeField(USAGE_STEP, usage) }),
    ...(etcdPage && {
      etcdPage: {
        kvs: bytesField(etcdPage.kvs),
        count: etcdPage.count ?? 0,
        lastKey: bytesField(etcdPage.lastKey),
      },
    }),
    ...(counted && {
      counted: {
        keys: countField(counted.keys ?? 0, "count"),
        revision: countField(counted.revision ?? 0, "revision"),
        ...(counted.oldest && { oldest: countField(counted.oldest, "oldest revision") }),
      },
    }),
  };
}

function itemBody(item: RangeItem): kvd.RangeItem.$Properties {
  const { key, record, timeLeftMs } = item;
  return timeLeftMs === undefined ? { key, record } : { key, record, ends: true, timeLeftMs };
}

function itemField(body: kvd.RangeItem.$Properties): RangeItem {
  if (body.key === null || body.key === undefined) return malformed("an item without a key");
  if (body.record === null || body.record === undefined) return malformed("an item without a record");
  const item = { key: body.key, record: presentRecord(body.record) };
  return body.ends === true ? { ...item, timeLeftMs: countField(body.timeLeftMs ?? 0, "time left") } : item;
}

/** Reads an optional record inside a reply. */
export function recordField(body: kvd.Record.$Properties | null | undefined): KeyRecord | undefined {
  return body === null || body === undefined ? undefined : presentRecord(body);
}

function presentRecord(body: kvd.Record.$Properties): KeyRecord {
  const createRevision = positiveField(body.createRevision ?? 0, "create revision");
  const modRevision = positiveField(body.modRevision ?? 0, "mod revision");
  if (modRevision < createRevision)
    malformed(`a record was changed at ${modRevision}, before it was created at ${createRevision}`);
  return {
    value: bytesField(body.value),
    createRevision,
    modRevision,
    version: positiveField(body.version ?? 0, "version"),
    leaseId: countField(body.leaseId ?? 0, "lease id"),
    ...wideIdField(body.wideLeaseId),
  };
}
