import type protobuf from "protobufjs/minimal.js";
import { unreachable } from "../../base/assert.ts";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import { SNAPSHOT_HASH_BYTES } from "../../base/limits.ts";
import { KEY_BYTES } from "../../base/seams.ts";
import type { KeyInterval } from "../../kv/key-record.ts";
import {
  amountField,
  bytesField,
  countField,
  malformed,
  positiveField,
  sizedField,
  slotField,
  textField,
  wordField,
  wordNumber,
} from "../fields.ts";
import { NAME_CHARACTERS_MAX } from "../leader-hint.ts";
import type {
  ChangeKeysRequest,
  Consistency,
  KeyChange,
  Request,
  WatchRequest,
} from "../request-messages.ts";
import { kvd } from "../schema.generated.js";
import { READ_LEVELS } from "./freshness-fields.ts";
import { principalIdField } from "./principal-fields.ts";

/** Reads a request that has only an id. */
export function readAsked<Kind extends "status" | "cancel" | "measure">(
  kind: Kind,
): (reader: protobuf.Reader) => Request {
  // These requests have the same fields, so one decoder reads them all.
  return (reader) => ({ kind, id: countField(kvd.StatusRequest.decode(reader).id, "id") });
}

export function readPing(reader: protobuf.Reader): Request {
  const body = kvd.PingRequest.decode(reader);
  const id = countField(body.id, "id");
  return body.wantsStanding ? { kind: "ping", id, wantsVote: true } : { kind: "ping", id };
}

/** Reads a request that has only an id and a time-out. */
export function readTimed<Kind extends "members" | "stand" | "refetch">(
  kind: Kind,
): (reader: protobuf.Reader) => Request {
  return (reader) => {
    const body = kvd.MembersRequest.decode(reader);
    return { kind, id: countField(body.id, "id"), timeoutMs: amountField(body.timeoutMs, "time-out") };
  };
}

export function readMutate(reader: protobuf.Reader): Request {
  const body = kvd.MutateRequest.decode(reader);
  if (body.command.length === 0) malformed("the command is missing");
  const request = {
    kind: "mutate",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    command: body.command,
    forwarded: body.forwarded,
  } as const;
  return body.principal === "" ? request : { ...request, principal: principalIdField(body.principal) };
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

export function readRangeRequest(reader: protobuf.Reader): Request {
  const body = kvd.RangeRequest.decode(reader);
  return {
    kind: "range",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    start: bytesField(body.start),
    end: body.bounded ? bytesField(body.end) : undefined,
    limit: positiveField(body.limit, "limit"),
    bytesMax: positiveField(body.bytesMax, "limit in bytes"),
    keysOnly: body.keysOnly,
    consistency: consistencyField(body),
    ...(body.revision === 0 ? {} : { revision: positiveField(body.revision, "revision") }),
  };
}

export function readLeases(reader: protobuf.Reader): Request {
  const body = kvd.LeasesRequest.decode(reader);
  return {
    kind: "leases",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    from: countField(body.from, "first lease"),
    limit: positiveField(body.limit, "limit"),
    keysMax: countField(body.keysMax, "limit of keys"),
    consistency: consistencyField(body),
  };
}

export function readWatch(reader: protobuf.Reader): Request {
  const body = kvd.WatchRequest.decode(reader);
  return {
    kind: "watch",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    start: bytesField(body.start),
    end: body.bounded ? bytesField(body.end) : undefined,
    from: countField(body.from, "first revision"),
    skip: countField(body.skip, "skip"),
    previous: body.previous,
    limit: positiveField(body.limit, "limit"),
    bytesMax: positiveField(body.bytesMax, "limit in bytes"),
    waitMs: amountField(body.waitMs, "wait"),
    consistency: consistencyField(body),
  };
}

export function readHistory(reader: protobuf.Reader): Request {
  const body = kvd.HistoryRequest.decode(reader);
  return {
    kind: "history",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    key: bytesField(body.key),
    before: countField(body.before, "upper bound"),
    limit: positiveField(body.limit, "limit"),
    bytesMax: positiveField(body.bytesMax, "limit in bytes"),
    consistency: consistencyField(body),
  };
}

export function readPrincipals(reader: protobuf.Reader): Request {
  const body = kvd.PrincipalsRequest.decode(reader);
  return {
    kind: "principals",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    consistency: consistencyField(body),
  };
}

export function readHandOver(reader: protobuf.Reader): Request {
  const body = kvd.HandOverRequest.decode(reader);
  return {
    kind: "hand-over",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    to: textField(body.to, NAME_CHARACTERS_MAX, "name"),
  };
}

export function readShortenLog(reader: protobuf.Reader): Request {
  const body = kvd.ShortenLogRequest.decode(reader);
  return {
    kind: "shorten-log",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    keep: countField(body.keep, "keep"),
  };
}

export function readRecording(reader: protobuf.Reader): Request {
  const body = kvd.RecordingRequest.decode(reader);
  return {
    kind: "recording",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    page: countField(body.page, "page"),
  };
}

export function readAge(reader: protobuf.Reader): Request {
  const body = kvd.AgeRequest.decode(reader);
  return {
    kind: "age",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    ageMs: amountField(body.ageMs, "age"),
  };
}

export function readLogRequest(reader: protobuf.Reader): Request {
  const body = kvd.LogRequest.decode(reader);
  return {
    kind: "log",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    from: slotField(body.from, "first slot"),
    limit: positiveField(body.limit, "limit"),
  };
}

const KEY_CHANGES: readonly KeyChange["kind"][] = [
  "new-pair",
  "add-cluster-key",
  "use-cluster-key",
  "keep-cluster-key",
];

export function readChangeKeys(reader: protobuf.Reader): Request {
  const body = kvd.ChangeKeysRequest.decode(reader);
  const kind = wordField(KEY_CHANGES, body.change, "change of keys");
  return {
    kind: "change-keys",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    change: kind === "new-pair" ? { kind } : { kind, key: sizedField(body.key, KEY_BYTES, "key") },
  };
}

export function changeKeysBody(request: ChangeKeysRequest): kvd.ChangeKeysRequest.$Properties {
  const { id, timeoutMs, change } = request;
  const key = change.kind === "new-pair" ? EMPTY_BYTES : change.key;
  return { id, timeoutMs, change: wordNumber(KEY_CHANGES, change.kind), key };
}

export function readStateHash(reader: protobuf.Reader): Request {
  const body = kvd.StateHashRequest.decode(reader);
  return {
    kind: "state-hash",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    at: slotField(body.at, "watermark"),
    ...(body.scrub && { scrub: true }),
  };
}

export function readSnapshotRequest(reader: protobuf.Reader): Request {
  const body = kvd.SnapshotRequest.decode(reader);
  return {
    kind: "snapshot",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    least: slotField(body.least, "least"),
    maxAgeMs: amountField(body.maxAgeMs, "age"),
  };
}

export function readChunkRequest(reader: protobuf.Reader): Request {
  const body = kvd.ChunkRequest.decode(reader);
  return {
    kind: "chunk",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    hash: sizedField(body.hash, SNAPSHOT_HASH_BYTES, "hash"),
    index: body.index,
  };
}

export function intervalBody({ start, end }: KeyInterval): {
  readonly start: Uint8Array;
  readonly bounded: boolean;
  readonly end?: Uint8Array;
} {
  return end === undefined ? { start, bounded: false } : { start, bounded: true, end };
}

export function watchBody(request: WatchRequest): kvd.WatchRequest.$Properties {
  const { id, timeoutMs, from, skip, previous, limit, bytesMax, waitMs, consistency } = request;
  const page = { from, skip, previous, limit, bytesMax, waitMs };
  return { id, timeoutMs, ...consistencyBody(consistency), ...intervalBody(request), ...page };
}

interface ConsistencyBody {
  readonly level: number;
  readonly token: number;
  readonly minRevision: number;
  readonly staleBounded: boolean;
  readonly maxStalenessMs: number;
}

/** The fields of every read. */
export function consistencyBody(consistency: Consistency): ConsistencyBody {
  const maxStalenessMs = consistency.level === "stale" ? consistency.maxStalenessMs : undefined;
  return {
    level: wordNumber(READ_LEVELS, consistency.level),
    token: consistency.level === "sequential" ? consistency.token : 0,
    minRevision: consistency.minRevision ?? 0,
    staleBounded: maxStalenessMs !== undefined,
    maxStalenessMs: maxStalenessMs ?? 0,
  };
}

function consistencyField(body: ConsistencyBody): Consistency {
  const level = levelField(body);
  const minRevision = countField(body.minRevision, "least revision");
  return minRevision === 0 ? level : { ...level, minRevision };
}

function levelField(body: ConsistencyBody): Consistency {
  const { token, staleBounded, maxStalenessMs } = body;
  const level = wordField(READ_LEVELS, body.level, "consistency");
  switch (level) {
    case "linearizable":
      return { level };
    case "sequential":
      return { level, token: slotField(token, "token") };
    case "stale":
      return staleBounded ? { level, maxStalenessMs: amountField(maxStalenessMs, "staleness") } : { level };
    default:
      return unreachable(level);
  }
}
