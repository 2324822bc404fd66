import { unreachable } from "../../../core/base/assert.ts";
import type { Bounds } from "../../../core/base/bounds.ts";
import { hasRule } from "../../../core/base/cluster-version.ts";
import { compacted, type Failure, failure } from "../../../core/base/errors.ts";
import type { Clock } from "../../../core/base/seams.ts";
import { badRequest } from "../../../core/kv/arguments/invalid-reasons.ts";
import type { ChangeRecord, EventReader } from "../../../core/kv/history/change-record.ts";
import { NO_EXPIRY_MS } from "../../../core/kv/history/event-layout.ts";
import { PastChanges } from "../../../core/kv/history/past-changes.ts";
import { type CountQuery, PastCount } from "../../../core/kv/history/past-count.ts";
import { PastDifferences } from "../../../core/kv/history/past-differences.ts";
import { PastRange } from "../../../core/kv/history/past-range.ts";
import { PastRecord, type PastSource } from "../../../core/kv/history/past-record.ts";
import { RecentCount } from "../../../core/kv/history/recent-count.ts";
import type { UsageQuestion } from "../../../core/kv/history/usage.ts";
import { UsageSum } from "../../../core/kv/history/usage-sum.ts";
import type { WorkBudget } from "../../../core/kv/history/work-budget.ts";
import type { KeyInterval, KeyRecord } from "../../../core/kv/key-record.ts";
import { withoutValues } from "../../../core/kv/keys-only.ts";
import type { Machine } from "../../../core/kv/machine.ts";
import { isInScope } from "../../../core/kv/shards/shard.ts";
import type { AppliedState } from "../../../core/kv/state.ts";
import { etcdPage } from "../../../core/wire/clients/etcd-page.ts";
import type { EventItem, ReplyBody } from "../../../core/wire/reply-messages.ts";
import type { Consistency, Routing } from "../../../core/wire/request-messages.ts";
import { eventBytes, eventItem, isPageFull } from "./event-items.ts";
import { type ExpirySource, lifetimeOf } from "./read-answer.ts";
import type { ReadRequest } from "./waiting-reads.ts";

/** If the caller specified no revision, a later one can replace the compacted one. The client retries automatically. */
const OVERTAKEN = failure("behind", "not_applied", "the history was compacted during the read; try again");

/** The result of a historical read. It can be computed over several iterations, because history is immutable. */
export interface PastAnswer {
  /** The result, or undefined if the budget ran out first. */
  run(budget: WorkBudget): ReplyBody | undefined;
  /** Set if the result is the state at the first `run`, so that the reply must name that slot and revision. */
  readonly readsPresent?: true;
}

/** The rows used to serve historical reads. */
export interface PastAnswerSource extends PastSource<AppliedState>, ExpirySource {
  readonly machine: Pick<Machine, "floor" | "expiries" | "ownedShards" | "clusterVersion">;
  readonly clock: Pick<Clock, "wallMs">;
  readonly bounds: Bounds;
}

type GetRequest = Extract<ReadRequest, { kind: "get" }> & { readonly revision: number };
type RangeRequest = Extract<ReadRequest, { kind: "range" }> & { readonly revision: number };
type CountRequest = Extract<ReadRequest, { kind: "range" }> & { readonly counts: true };
type ListRequest = Extract<ReadRequest, { kind: "range" }> & { readonly alsoCounts: KeyInterval };
type HistoryRequest = Extract<ReadRequest, { kind: "history" }>;

export type PastRequest = GetRequest | RangeRequest | CountRequest | ListRequest | HistoryRequest;

/** Whether a read is historical. A count always is, because the store may change while it runs. */
export function isPast(request: ReadRequest): request is PastRequest {
  if (request.kind === "range" && (request.counts || request.alsoCounts)) return true;
  if (request.kind === "get" || request.kind === "range") return request.revision !== undefined;
  return request.kind === "history";
}

/** Starts a historical read. */
export function pastAnswer(request: PastRequest, source: PastAnswerSource): PastAnswer {
  switch (request.kind) {
    case "get":
      return recordAnswer(request, source);
    case "range":
      if (isList(request)) return listAnswer(request, source);
      if (request.usage !== undefined) return usageAnswer(request, request.usage, source);
      if (request.since !== undefined && !request.pinned && !isCount(request))
        return differencesAnswer(request, request.since, source);
      return isCount(request) ? countAnswer(request, source) : rangeAnswer(request, source);
    case "history":
      return historyAnswer(request, source);
    default:
      return unreachable(request);
  }
}

function recordAnswer({ key, revision, consistency }: GetRequest, source: PastAnswerSource): PastAnswer {
  const search = new PastRecord(source, key, revision);
  return {
    run: (budget) => {
      const refused = outsideReason(revision, source.events, consistency);
      if (refused !== undefined) return failed(refused);
      const found = search.run(budget);
      if (found === undefined) return undefined;
      if (found.kind === "forgotten") return failed(lacksRecord(revision, found.since));
      return { kind: "record", record: found.record };
    },
  };
}

function rangeAnswer(request: RangeRequest, source: PastAnswerSource): PastAnswer {
  const { revision, consistency } = request;
  const state = request.keysOnly ? withoutValues(source.state, source.machine.expiries) : source.state;
  const timeLeftOf = (key: Uint8Array, record: KeyRecord, next?: ChangeRecord): number | undefined => {
    if (next === undefined)
      return source.machine.expiries.size === 0 ? undefined : lifetimeOf(key, source).timeLeftMs;
    const leftMs = replacedLeftMs(record, next, source);
    return Number.isFinite(leftMs) ? leftMs : undefined;
  };
  const search = new PastRange(
    { state, events: source.events },
    { ...request, ...inScope(request), ...(!request.forEtcd && { timeLeftOf }) },
    source.bounds,
  );
  return {
    run: (budget) => {
      const refused = outsideReason(revision, source.events, consistency);
      if (refused !== undefined) return failed(refused);
      const found = search.run(budget);
      if (found === undefined) return undefined;
      if (found.kind === "forgotten") return failed(lacksRecord(revision, found.since));
      const { items, more } = found;
      return request.forEtcd
        ? { kind: "range", items: [], etcdPage: etcdPage(items), more }
        : { kind: "range", items, more };
    },
  };
}

/**
 * How long a replaced record would still live by its own TTL: 0 once that has passed, and Infinity if it had none.
 * Before format 26, only the put of a record has its TTL, so this is undefined if that put is compacted or in another group.
 */
export function replacedLeftMs(
  record: KeyRecord,
  next: ChangeRecord,
  source: Pick<PastAnswerSource, "machine" | "events" | "clock">,
): number | undefined {
  const { machine, events, clock } = source;
  const leftUntil = (expiryMs: number): number =>
    expiryMs === NO_EXPIRY_MS ? Number.POSITIVE_INFINITY : Math.max(0, Math.ceil(expiryMs - clock.wallMs()));
  if (record.leaseId !== 0) return Number.POSITIVE_INFINITY;
  if (next.replacedExpiryMs !== undefined) return leftUntil(next.replacedExpiryMs);
  if (events.authorOf(next)?.kind === "expiry") return 0;
  if (record.modRevision > events.compacted && machine.ownedShards.encoded === undefined) {
    const { wallMs = 0, timeLeftMs } = events.at(next.key, record.modRevision);
    return leftUntil(timeLeftMs === undefined ? NO_EXPIRY_MS : wallMs + timeLeftMs);
  }
  const isOrdinaryPut =
    next.record !== undefined && (next.timeLeftMs === undefined || next.record.leaseId !== 0);
  return isOrdinaryPut && hasRule(machine.clusterVersion, "replaced-ttls")
    ? Number.POSITIVE_INFINITY
    : undefined;
}

function isList(request: RangeRequest | CountRequest | ListRequest): request is ListRequest {
  return request.alsoCounts !== undefined;
}

/** A page, and then a count at the same revision. */
function listAnswer(request: ListRequest, source: PastAnswerSource): PastAnswer {
  const { events, machine } = source;
  const { revision = events.revision } = request;
  const search = {
    page: rangeAnswer({ ...request, revision }, source),
    count: countOf(source, { ...request.alsoCounts, revision }),
  };
  let page: ReplyBody | undefined;
  return {
    run: (budget) => {
      const oldest = Math.max(machine.floor, events.compacted);
      if (request.revision === undefined && revision < oldest) return failed(OVERTAKEN);
      const counted = { keys: 0, revision, oldest };
      if (revision < oldest || revision > events.revision)
        return { kind: "range", items: [], more: false, counted };
      page ??= search.page.run(budget);
      if (page?.kind !== "range") return page;
      if (!page.more) return { ...page, counted };
      const found = search.count.run(budget);
      if (found === undefined) return undefined;
      const { keys, nextKey } = found;
      return { ...page, counted: { keys, revision, oldest }, ...(nextKey && { nextKey }) };
    },
  };
}

function inScope({ scope }: Routing): { readonly includes?: (key: Uint8Array) => boolean } {
  return scope === undefined ? {} : { includes: (key) => isInScope(key, scope) };
}

function differencesAnswer(request: RangeRequest, since: number, source: PastAnswerSource): PastAnswer {
  const { revision, consistency, scope } = request;
  const { events } = source;
  const within = scope && { includes: (key: Uint8Array) => isInScope(key, scope) };
  const search = new PastDifferences(source, { ...request, ...within, since }, source.bounds);
  return {
    run: (budget) => {
      const refused =
        outsideReason(revision, events, consistency) ?? outsideReason(since || revision, events, consistency);
      if (refused !== undefined) return failed(refused);
      const found = search.run(budget);
      if (found === undefined) return undefined;
      if (found.kind === "forgotten") return failed(compacted(since || revision, found.since));
      const { differences, nextKey } = found;
      const items = differences.map(({ last, before, next }) => {
        const item = eventItem(last, before, (one) => events.authorOf(one));
        const previousLeftMs = before && next && replacedLeftMs(before, next, source);
        return previousLeftMs === undefined ? item : { ...item, previousLeftMs };
      });
      return { kind: "history", events: items, more: nextKey !== undefined, ...(nextKey && { nextKey }) };
    },
  };
}

function isCount(request: RangeRequest | CountRequest): request is CountRequest {
  return request.counts === true;
}

function countOf(source: PastAnswerSource, asked: Omit<CountQuery, "workMax">): PastCount | RecentCount {
  const query = { ...asked, workMax: source.bounds.countWork };
  const hasShards = query.includes !== undefined || source.machine.ownedShards.encoded !== undefined;
  return hasShards ? new PastCount(source, query) : new RecentCount(source, query);
}

function countAnswer(request: CountRequest, source: PastAnswerSource): PastAnswer {
  const { events } = source;
  const { revision = events.revision } = request;
  const count = countOf(source, { ...request, ...inScope(request), revision });
  return {
    run: (budget) => {
      if (request.revision === undefined && revision < events.compacted) return failed(OVERTAKEN);
      const refused = outsideReason(revision, events, request.consistency);
      if (refused !== undefined) return failed(refused);
      const found = count.run(budget);
      if (found === undefined) return undefined;
      const { keys, nextKey } = found;
      const rest = nextKey === undefined ? { more: false } : { more: true, nextKey };
      return { kind: "range", items: [], counted: { keys, revision }, ...rest };
    },
  };
}

function usageAnswer(
  { start, end, scope }: RangeRequest | CountRequest,
  { cursor, ...folding }: UsageQuestion,
  source: PastAnswerSource,
): PastAnswer {
  const owned = scope && { includes: (key: Uint8Array) => isInScope(key, scope) };
  const sum = new UsageSum(source, { start, end, ...owned, ...folding }, cursor, source.bounds);
  return {
    run: (budget) => {
      const usage = sum.run(budget);
      return usage && { kind: "range", items: [], more: usage.next !== undefined, usage };
    },
  };
}

/** A page of a key's history, newest first. */
function historyAnswer(request: HistoryRequest, { events, bounds }: PastAnswerSource): PastAnswer {
  const upTo = request.before === 0 ? events.revision : request.before - 1;
  const search = new PastChanges(events, request.key, upTo);
  const page = new HistoryPage(request, bounds);
  return {
    run: (budget) => {
      if (upTo < events.compacted) return failed(compacted(upTo, events.compacted + 1));
      return search.run(budget, (event) =>
        page.offer(eventItem(event, undefined, (change) => events.authorOf(change))),
      )
        ? page.answer()
        : undefined;
    },
  };
}

class HistoryPage {
  readonly #request: HistoryRequest;
  readonly #bounds: Bounds;
  readonly #events: EventItem[] = [];
  #bytes = 0;
  #more = false;

  constructor(request: HistoryRequest, bounds: Bounds) {
    this.#request = request;
    this.#bounds = bounds;
  }

  /** Adds the next change, or returns false if the page is full. The first change always fits. */
  offer(event: EventItem): boolean {
    this.#bytes += eventBytes(event.key, event.record);
    this.#more = isPageFull(this.#request, this.#bounds, this.#events.length, this.#bytes);
    if (!this.#more) this.#events.push(event);
    return !this.#more;
  }

  answer(): ReplyBody {
    return { kind: "history", events: this.#events, more: this.#more };
  }
}

/** Why the store at this revision cannot be read. */
function outsideReason(revision: number, events: EventReader, consistency: Consistency): Failure | undefined {
  if (revision > events.revision) return aheadReason(revision, events, consistency);
  // The compacted revision's changes are gone, but its state can be reconstructed from later ones.
  return revision < events.compacted ? compacted(revision, events.compacted + 1) : undefined;
}

/** The revision is still in the history, so the usual `compacted` message would be misleading. */
function lacksRecord(revision: number, since: number): Failure {
  const message =
    `this node lacks a record that was valid at revision ${revision} and was replaced at ${since}, because of ` +
    "an upgrade from 0.2.0 or a full disk; read a later revision, or try another node";
  return { ...compacted(revision, since), message };
}

/** A lagging replica may still reach the revision. For a linearizable read, it does not exist on any replica. */
function aheadReason(revision: number, events: EventReader, { level }: Consistency): Failure {
  const message = `revision ${revision} does not exist yet; the current revision is ${events.revision}`;
  return level === "linearizable" ? badRequest(message) : failure("behind", "not_applied", message);
}

function failed(reason: Failure): ReplyBody {
  return { kind: "failure", failure: reason };
}
