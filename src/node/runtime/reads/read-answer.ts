import type { Bounds } from "../../../core/base/bounds.ts";
import { compareBytes, EMPTY_BYTES, keyAfter } from "../../../core/base/bytes.ts";
import type { Failure } from "../../../core/base/errors.ts";
import { encodeShape } from "../../../core/base/shape.ts";
import { formatOfVerifier } from "../../../core/base/verifier.ts";
import { keyTagOf, passwordTagOf } from "../../../core/kv/access/certified.ts";
import { prefixGrant } from "../../../core/kv/access/grants.ts";
import { isWithin } from "../../../core/kv/access/key-access.ts";
import type { Rights } from "../../../core/kv/access/rights.ts";
import {
  badRequest,
  invalidIntervalReason,
  invalidKeyReason,
  invalidRangeReason,
} from "../../../core/kv/arguments/invalid-reasons.ts";
import { AUDIT_ANSWER, auditPage } from "../../../core/kv/audit/page.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import { withoutValues } from "../../../core/kv/keys-only.ts";
import type { Machine } from "../../../core/kv/machine.ts";
import { readRange } from "../../../core/kv/read-range.ts";
import type { Move, ShardMap } from "../../../core/kv/shards/map.ts";
import { COPY_PAGE } from "../../../core/kv/shards/page.ts";
import { PageMaker, type SourceState } from "../../../core/kv/shards/page-maker.ts";
import { hasPrefix } from "../../../core/kv/shards/shard.ts";
import { SIDE_PAGE } from "../../../core/kv/side-log.ts";
import type { AppliedState, Expiry, StateReader } from "../../../core/kv/state.ts";
import { SHARD_VIEW } from "../../../core/wire/clients/shard-codec.ts";
import type { PrincipalItem, ReplyBody } from "../../../core/wire/reply-messages.ts";
import type { ReadRequest } from "./waiting-reads.ts";

/** The current state, used to serve reads. */
export interface ReadSource {
  readonly state: AppliedState;
  /** The store's revision. */
  readonly revision: number;
  readonly machine: SourceState["machine"] &
    Pick<Machine, "floor" | "compacted" | "principals" | "audit" | "sideLog">;
  /** Cluster time. Read only for items that expire. */
  readonly time: { readonly timeMs: number };
  readonly bounds: Bounds;
  /** The only keys that a range read needs, if they are known. */
  readonly keys?: readonly Uint8Array[] | undefined;
}

export type PresentRequest = Exclude<ReadRequest, { kind: "history" | "leases" }>;

/** Validates a read independently of the store's contents. */
export function invalidReadReason(request: ReadRequest): Failure | undefined {
  if (request.scope !== undefined && "start" in request && !isWithin(request.scope.prefix, request))
    return badRequest("the range extends beyond the sharded prefix of the request");
  switch (request.kind) {
    case "get":
    case "history":
      return invalidKeyReason(request.key);
    case "range":
      return invalidIntervalReason(request.start, request.end) ?? invalidCountReason(request);
    case "watch":
      return invalidRangeReason(request);
    case "leases":
      return request.keysAfter && invalidKeyReason(request.keysAfter);
    case "floor":
    case "audit":
    case "side-log":
    case "principals":
    case "map":
    case "copy-page":
      return undefined;
  }
}

function invalidCountReason({ alsoCounts }: Extract<ReadRequest, { kind: "range" }>): Failure | undefined {
  return alsoCounts && invalidIntervalReason(alsoCounts.start, alsoCounts.end);
}

/** Serves a read of the current state. `pastAnswer` and `leasesAnswer` serve those that work in steps. */
export function readAnswer(request: PresentRequest, source: ReadSource): ReplyBody {
  switch (request.kind) {
    case "get":
      return recordAnswer(request.key, source);
    case "range":
      return rangeAnswer(request, source);
    case "floor":
      return { kind: "floor", floor: source.machine.floor, compacted: source.machine.compacted };
    case "principals":
      return principalsAnswer(source);
    case "audit":
      return {
        kind: "report",
        content: encodeShape(
          AUDIT_ANSWER,
          auditPage(source.machine.audit, request.question, request.withFacts),
        ),
      };
    case "side-log":
      return {
        kind: "report",
        content: encodeShape(
          SIDE_PAGE,
          source.machine.sideLog.page(request.question.from, request.withFacts),
        ),
      };
    case "map":
      return { kind: "shards", content: mapContent(request, source.machine.ownedShards.map) };
    case "copy-page": {
      const page = new PageMaker({ reader: source.state, machine: source.machine }, source.bounds).make(
        request.epoch,
        request.cursor,
      );
      return { kind: "shards", content: page === undefined ? EMPTY_BYTES : encodeShape(COPY_PAGE, page) };
    }
    case "watch":
      return { kind: "events", events: [], next: source.revision + 1, skip: 0 };
  }
}

function recordAnswer(key: Uint8Array, source: ReadSource): ReplyBody {
  const record = source.state.get(key);
  const isTimeless = record === undefined || source.machine.expiries.size === 0;
  return isTimeless ? { kind: "record", record } : { kind: "record", record, ...lifetimeOf(key, source) };
}

function rangeAnswer(request: Extract<ReadRequest, { kind: "range" }>, source: ReadSource): ReplyBody {
  const state = request.keysOnly ? withoutValues(source.state, source.machine.expiries) : source.state;
  const range: StateReader["range"] = source.keys
    ? () => source.keys?.flatMap((key) => [...state.range(key, keyAfter(key))]) ?? []
    : (start, end) => state.range(start, end);
  const { items, more, nextKey } = readRange({ range }, request, source.bounds);
  const timed =
    source.machine.expiries.size === 0
      ? items
      : items.map((item) => ({ ...item, ...lifetimeOf(item.key, source) }));
  return { kind: "range", items: timed, more, ...(nextKey && { nextKey }) };
}

function mapContent(
  { known, members, rights }: Extract<ReadRequest, { kind: "map" }>,
  map: ShardMap,
): Uint8Array {
  if (known > 0 && known === map.epoch) return EMPTY_BYTES;
  return encodeShape(SHARD_VIEW, {
    map: rights === undefined ? map : visibleMap(rights, map),
    nodes: members.map(({ id, name, address }) => ({ id, name, ...address })),
  });
}

/**
 * The map, excluding prefixes under which the principal has no keys. Their moves are kept, because watches count them,
 * but are masked with a byte that none of its keys starts with.
 */
function visibleMap({ role, prefix: own, grants }: Rights, map: ShardMap): ShardMap {
  const intervals = grants ?? (role === "none" ? [] : [prefixGrant("read", own)]);
  const isVisible = ({ prefix }: Pick<Move, "prefix">): boolean =>
    intervals.some(
      ({ start, end }) =>
        hasPrefix(start, prefix) ||
        (compareBytes(start, prefix) < 0 && (end === undefined || compareBytes(prefix, end) < 0)),
    );
  const bytes = Array.from({ length: 256 }, (_, byte) => ({ prefix: Uint8Array.of(byte) }));
  const foreign = bytes.find((one) => !isVisible(one));
  const shown = <One extends Move>(move: One): One => (isVisible(move) ? move : { ...move, ...foreign });
  return {
    ...map,
    prefixes: map.prefixes.filter(isVisible),
    move: map.move && shown(map.move),
    past: map.past.map(shown),
  };
}

/** What the time left of a key depends on. */
export interface ExpirySource extends Pick<ReadSource, "time"> {
  readonly machine: Pick<Machine, "expiries">;
}

export function lifetimeOf(key: Uint8Array, source: ExpirySource): { readonly timeLeftMs?: number } {
  const expiry = source.machine.expiries.of(keyText(key));
  return expiry === undefined ? {} : { timeLeftMs: timeLeft(endOf(expiry, source), source) };
}

function endOf(expiry: Expiry, { machine }: ExpirySource): number {
  return expiry.kind === "ttl" ? expiry.expiresMs : (machine.expiries.lease(expiry.leaseId)?.expiresMs ?? 0);
}

export function timeLeft(expiresMs: number, { time }: Pick<ReadSource, "time">): number {
  return Math.max(0, Math.ceil(expiresMs - time.timeMs));
}

/** Omit the verifiers, which are derived from secrets and never leave a node. */
function principalsAnswer(source: ReadSource): ReplyBody {
  const principals = source.machine.principals
    .entries()
    .map(
      ([
        id,
        { role, prefix, verifier, former, grants, roles, passwordHash, creator, expires },
      ]): PrincipalItem => {
        const graceLeftMs = former === undefined ? 0 : timeLeft(former.untilMs, source);
        return {
          id,
          role,
          prefix,
          graceLeftMs: graceLeftMs === 0 ? undefined : graceLeftMs,
          format: formatOfVerifier(verifier),
          keyTag: keyTagOf(verifier),
          ...(expires && { expiresMs: expires.wallMs }),
          ...(creator && { creator }),
          ...(grants && { grants }),
          ...(roles && { roles }),
          ...(passwordHash && { passwordTag: passwordTagOf(passwordHash) }),
        };
      },
    );
  return { kind: "principals", principals };
}
