import { unreachable } from "../../core/base/assert.ts";
import type { Failure } from "../../core/base/errors.ts";
import type { Slot } from "../../core/base/ids.ts";
import { LEASES_REPLY_MAX } from "../../core/base/limits.ts";
import type { RequestId } from "../../core/calls/request-id.ts";
import { isPrincipalRow } from "../../core/kv/access/principals.ts";
import type { Batch, Command } from "../../core/kv/command.ts";
import { isInInterval, type KeyInterval, type KeyRecord } from "../../core/kv/key-record.ts";
import { keyText, textBytes } from "../../core/kv/key-text.ts";
import { lockOf } from "../../core/kv/lock-key.ts";
import { decodeCommand } from "../../core/wire/commands/command-codec.ts";
import type {
  LeaseItem,
  PrincipalItem,
  RangeItem,
  Reply,
  ReplyBody,
} from "../../core/wire/reply-messages.ts";
import type { Request } from "../../core/wire/request-messages.ts";
import { Changes } from "./changes.ts";
import type { ClientListener, SentRequest } from "./client-tap.ts";
import { equalData } from "./equal-data.ts";
import { Freshness } from "./freshness.ts";
import {
  checkDifferences,
  checkHistory,
  checkPastRefusal,
  checkWatchPage,
  revisionShownAt,
} from "./past-answers.ts";
import { equalRecords, type Model } from "./reference/model.ts";
import { ShownPast } from "./reference/shown-past.ts";
import type { StaleBounds } from "./stale-bounds.ts";
import { demand } from "./violation.ts";

type GetRequest = Extract<Request, { kind: "get" }>;
type LeasesRequest = Extract<Request, { kind: "leases" }>;
type RangeRequest = Extract<Request, { kind: "range" }>;

/**
 * Compares every response with the model, even if the client has stopped waiting. The result of a change must match
 * exactly. A read must match its reported revision, and be as fresh as its consistency level requires (I20, I21, I22,
 * I23). Also checks that every executed command was requested by some client (I3).
 */
export class Answers implements ClientListener {
  readonly #model: Model;
  readonly #past: ShownPast;
  readonly #bounds: StaleBounds;
  readonly #pageLeasesMax: number;
  readonly #freshness: Freshness;
  readonly compactions: Changes["compactions"];
  readonly #changes: Changes;

  constructor(model: Model, bounds: StaleBounds, pageLeasesMax = LEASES_REPLY_MAX) {
    this.#pageLeasesMax = pageLeasesMax;
    this.#model = model;
    this.#past = new ShownPast(model);
    this.#bounds = bounds;
    this.#freshness = new Freshness(model, bounds);
    this.#changes = new Changes(model);
    this.compactions = this.#changes.compactions;
  }

  /** Called when a batch is chosen. */
  onChosen(at: Slot, batch: Batch): void {
    this.#changes.onChosen(at, batch);
  }

  /** Called when a write failure is reported to its caller. */
  onCallFailed(id: RequestId, principal: string, failure: Failure): void {
    this.#changes.onCallFailed(id, principal, failure);
  }

  onRequest(request: Request, principal = ""): SentRequest {
    const command = commandOf(request);
    if (command !== undefined) this.#changes.onSent(command, principal);
    const { watermark } = this.#model;
    const mayBeStale = "consistency" in request && request.consistency.level !== "linearizable";
    return { request, principal, watermark, ...(mayBeStale ? { clocks: this.#bounds.readings() } : {}) };
  }

  onReply(asked: SentRequest, reply: Reply): void {
    const { principal = "" } = asked;
    const request = this.#withRevision(asked.request, reply);
    const command = commandOf(request);
    const { body } = reply;
    switch (body.kind) {
      case "result":
        if (command !== undefined) this.#changes.onResult(command, principal, reply, body.result);
        return;
      case "record":
        if (request.kind !== "get") return;
        this.#freshness.check(asked, request.consistency, reply);
        return this.#checkRecord(request, reply, body);
      case "range":
        if (request.kind !== "range") return;
        this.#freshness.check(asked, request.consistency, reply);
        // Space usage has no revision, so its caller checks it.
        if (request.usage !== undefined) return;
        return request.counts
          ? this.#checkCount(asked, request, reply, body)
          : this.#checkRange(request, reply, body);
      case "leases":
        if (request.kind !== "leases") return;
        this.#freshness.check(asked, request.consistency, reply);
        return this.#checkLeases(request, reply, body);
      case "principals":
        if (request.kind !== "principals") return;
        this.#freshness.check(asked, request.consistency, reply);
        return this.#checkPrincipals(reply, body.principals);
      case "floor":
        if (request.kind !== "floor") return;
        this.#freshness.check(asked, request.consistency, reply);
        return this.#checkFloor(reply, body);
      case "failure":
        checkPastRefusal(this.#model, request, asked.watermark, body.failure);
        if (command !== undefined) this.#changes.onFailure(command, principal, body.failure);
        return;
      case "history": {
        if (request.kind === "range") return checkDifferences(this.#past, request, body, reply);
        if (request.kind !== "history") return;
        this.#freshness.check(asked, request.consistency, reply);
        const floor = this.#freshness.floorOf(asked, request.consistency, reply);
        return checkHistory(this.#model, this.#past, { request, floor, ...body }, reply);
      }
      case "events":
        if (request.kind === "watch" && request.from > 0)
          return checkWatchPage(this.#model, request, body, reply);
        return this.#checkStart(request, reply, body.next);
      case "status":
      case "pong":
      case "handed-over":
      case "shortening":
      case "age":
      case "log":
      case "state-hash":
      case "keys-changed":
      case "snapshot":
      case "chunk":
      case "report":
      case "shards":
      case "members":
        return;
      default:
        return unreachable(body);
    }
  }

  /** Final check that no definitively rejected request was executed in a later slot. */
  finish(): void {
    this.#changes.finish();
  }

  /** A point-in-time read must return the same result as a read at the corresponding revision. */
  #withRevision(request: Request, reply: Reply): Request {
    if (request.atMs === undefined || reply.body.kind === "failure") return request;
    if (request.kind !== "get" && request.kind !== "range") return request;
    return { ...request, revision: revisionShownAt(this.#model, request.atMs, reply) };
  }

  #checkStart(request: Request, reply: Reply, next: number): void {
    const { atMs } = request;
    if (atMs === undefined) return request.kind === "watch" ? this.#checkNow(request, reply) : undefined;
    const right = revisionShownAt(this.#model, atMs, reply);
    demand(
      next === right + 1,
      "I22 a read shows its time",
      () => `${reply.servedBy} found revision ${next - 1} for the time ${atMs}; expected ${right}`,
    );
  }

  /** A watch from now would report the removal of each key that is still stored, although it counts as deleted. */
  #checkNow({ start, end }: KeyInterval, { revision, servedBy }: Reply): void {
    const left = [...this.#model.keys()].find(
      (key) =>
        isInInterval(textBytes(key), { start, end }) &&
        this.#model.recordAtRevision(key, revision) !== this.#past.recordAt(key, revision),
    );
    demand(
      left === undefined,
      "I22 no watch begins inside a range delete",
      () => `${servedBy} began one after revision ${revision}, where ${left} was not removed yet`,
    );
  }

  #checkRecord(
    request: GetRequest,
    reply: Reply,
    { record, timeLeftMs }: Extract<ReplyBody, { kind: "record" }>,
  ): void {
    const key = keyText(request.key);
    const right = this.#past.recordAt(key, this.#revisionOf(request, reply));
    demand(equalRecords(record, right), "I22 a read shows its revision", () =>
      describeRead(reply, key, record, right),
    );
    if (request.revision === undefined) this.#checkEnd(request.key, reply, timeLeftMs);
  }

  /** The revision that the read reflects. */
  #revisionOf({ revision }: GetRequest | RangeRequest, reply: Reply): number {
    demand(
      revision === undefined || revision <= reply.revision,
      "I22 no read from the future",
      () => `${reply.servedBy} showed revision ${revision}, but the store was at ${reply.revision}`,
    );
    return revision ?? reply.revision;
  }

  /** Checks that the key expires if and only if it does in the model, and that its TTL is at most the model's. */
  #checkEnd(key: Uint8Array, { applied, servedBy }: Reply, timeLeftMs: number | undefined): void {
    const end = this.#model.endAt(keyText(key), applied);
    const expiresMs =
      end?.kind === "lease" ? this.#model.leasesAt(applied).get(end.leaseId)?.expiresMs : end?.expiresMs;
    const leftMs = expiresMs === undefined ? undefined : this.#leftMs(expiresMs, applied);
    demand(
      leftMs === undefined ? timeLeftMs === undefined : timeLeftMs !== undefined && timeLeftMs <= leftMs,
      "I22 a read shows when its key expires",
      () =>
        `${servedBy} reported that ${keyText(key)} has ${timeLeftMs} ms left at watermark ${applied}; the model has ${leftMs}`,
    );
  }

  #leftMs(expiresMs: number, watermark: number): number {
    return Math.max(0, expiresMs - this.#model.metaAt(watermark).timeMs);
  }

  #checkLeases(
    { from, limit: asked }: LeasesRequest,
    { applied, servedBy }: Reply,
    { leases, more }: { readonly leases: readonly LeaseItem[]; readonly more: boolean },
  ): void {
    const { timeMs } = this.#model.metaAt(applied);
    const ends = [...this.#model.endsAt(applied).values()];
    const right = [...this.#model.leasesAt(applied)]
      .filter(([id, { expiresMs }]) => id >= from && expiresMs > timeMs)
      .sort(([left], [other]) => left - other)
      .map(([id, { ttlMs }]) => {
        const keyCount = ends.filter((end) => end.kind === "lease" && end.leaseId === id).length;
        return { id, ttlMs, keyCount };
      });
    const limit = Math.min(asked, this.#pageLeasesMax);
    const shown = leases.map(({ id, ttlMs, keyCount }) => ({ id, ttlMs, keyCount }));
    demand(
      equalData(shown, right.slice(0, limit)) && more === right.length > limit,
      "I22 a list of leases shows its revision",
      () =>
        `${servedBy} at watermark ${applied} listed ${JSON.stringify(shown)}; expected ${JSON.stringify(right)} from id ${from}`,
    );
  }

  #checkFloor({ applied, servedBy }: Reply, shown: Extract<ReplyBody, { kind: "floor" }>): void {
    const { floor = 0, compacted } = this.#model.metaAt(applied);
    demand(
      shown.floor === floor && shown.compacted === compacted,
      "I22 a read shows its revision",
      () =>
        `${servedBy} at watermark ${applied} showed ${JSON.stringify(shown)}; expected ${floor} and ${compacted}`,
    );
  }

  #checkPrincipals({ applied, servedBy }: Reply, principals: readonly PrincipalItem[]): void {
    const right = [...this.#model.principalsAt(applied)]
      .filter(([id]) => isPrincipalRow(id))
      .sort(([left], [other]) => (left < other ? -1 : 1))
      .map(([id, { role, prefix, grants, roles }]) => ({ id, role, prefix, grants, roles }));
    const shown = principals.map(({ id, role, prefix, grants, roles }) => ({
      id,
      role,
      prefix,
      grants,
      roles,
    }));
    demand(
      equalData(shown, right),
      "I22 a list of principals shows its revision",
      () =>
        `${servedBy} at watermark ${applied} listed ${JSON.stringify(shown)}; expected ${JSON.stringify(right)}`,
    );
  }

  #checkRange(
    request: RangeRequest,
    reply: Reply,
    { items, more }: { readonly items: readonly RangeItem[]; readonly more: boolean },
  ): void {
    const start = keyText(request.start);
    const end = request.end === undefined ? undefined : keyText(request.end);
    const all = this.#past.between(start, end, this.#revisionOf(request, reply));
    const right =
      request.queue && request.revision === undefined ? aroundToken(all, start, request.queue) : all;
    demand(
      more ? items.length < right.length : items.length === right.length,
      "I22 a range shows its revision",
      () => `${reply.servedBy} found ${items.length} of ${right.length} keys in [${start}, ${end ?? ""})`,
    );
    for (const [index, { key, record, timeLeftMs }] of items.entries()) {
      if (request.revision === undefined) this.#checkEnd(key, reply, timeLeftMs);
      const wanted = right[index];
      const shown =
        request.keysOnly && wanted !== undefined ? { ...record, value: wanted.record.value } : record;
      demand(
        wanted?.key === keyText(key) && equalRecords(shown, wanted.record),
        "I22 a range shows its revision",
        () => describeRead(reply, keyText(key), record, wanted?.record),
      );
    }
  }

  /** A count reports its own revision, because the store may change while it runs. */
  #checkCount(
    asked: SentRequest,
    request: RangeRequest,
    reply: Reply,
    { counted, more, nextKey }: Extract<ReplyBody, { kind: "range" }>,
  ): void {
    const { keys, revision = 0 } = counted ?? {};
    const floor = this.#model.metaAt(this.#freshness.floorOf(asked, request.consistency, reply)).revision;
    const isAsked = request.revision === undefined ? revision >= floor : revision === request.revision;
    const end = nextKey ?? request.end;
    const right = this.#past.between(keyText(request.start), end && keyText(end), revision);
    demand(
      isAsked && revision <= reply.revision && keys === right.length && more === (nextKey !== undefined),
      "I22 a count shows its revision",
      () =>
        `${reply.servedBy} counted ${keys} of ${right.length} keys at revision ${revision}; the floor is ${floor}`,
    );
  }
}

/** A contender for a lock gets the holder, its predecessor and itself. */
function aroundToken<Item extends { readonly key: string; readonly record: KeyRecord }>(
  items: readonly Item[],
  start: string,
  { token, isEtcd }: NonNullable<RangeRequest["queue"]>,
): readonly Item[] {
  const name = start.slice(0, start.lastIndexOf("/"));
  const queue = items
    .filter(({ key, record }) => isEtcd || equalData(lockOf(textBytes(key), record), textBytes(name)))
    .sort((left, right) => left.record.createRevision - right.record.createRevision);
  const older = queue.filter(({ record }) => record.createRevision < token);
  return items.filter((item) => [queue[0], older.at(-1), queue[older.length]].includes(item));
}

function commandOf(request: Request): Command | undefined {
  if (request.kind !== "mutate") return undefined;
  const command = decodeCommand(request.command);
  return typeof command === "string" ? undefined : command;
}

function describeRead(
  { servedBy, revision, applied }: Reply,
  key: string,
  found: KeyRecord | undefined,
  right: KeyRecord | undefined,
): string {
  const text = (record: KeyRecord | undefined): string =>
    record === undefined ? "nothing" : `revision ${record.modRevision}, version ${record.version}`;
  return `${servedBy} at watermark ${applied} (revision ${revision}) showed ${text(found)} for ${key}; expected ${text(right)}`;
}
