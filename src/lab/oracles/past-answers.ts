import type { Failure } from "../../core/base/errors.ts";
import { haveSameValue } from "../../core/kv/history/past-differences.ts";
import { isInInterval } from "../../core/kv/key-record.ts";
import { keyText, textBytes } from "../../core/kv/key-text.ts";
import type { AnswerOf, EventItem, Reply } from "../../core/wire/reply-messages.ts";
import type { Request, WatchRequest } from "../../core/wire/request-messages.ts";
import { equalData } from "./equal-data.ts";
import { equalRecords, isSignedLike, type Model } from "./reference/model.ts";
import type { ShownPast } from "./reference/shown-past.ts";
import { demand } from "./violation.ts";

const HISTORY_RULE = "I22 a history lists each change exactly once, newest first";
const FORGOTTEN_RULE = "I22 only compacted revisions are refused";

type HistoryRequest = Extract<Request, { kind: "history" }>;

/** A page of key history, and the minimum watermark that it must reflect. */
export interface HistoryPage {
  readonly request: HistoryRequest;
  readonly floor: number;
  readonly events: readonly EventItem[];
  readonly more: boolean;
}

/**
 * Checks a page of a key's history against the model. It must span from the newest change that the node must have seen
 * back to the compacted revision.
 */
export function checkHistory(
  model: Model,
  past: ShownPast,
  { request, floor, events, more }: HistoryPage,
  reply: Reply,
): void {
  const key = keyText(request.key);
  const below = request.before === 0 ? Number.POSITIVE_INFINITY : request.before;
  const known = model.metaAt(floor);
  const { compacted } = model.metaAt(model.watermark);
  // The first change can be any at or after `least`. The rest must follow consecutively, newest first.
  let least = past.lastChangeOf(key, Math.min(known.revision, below - 1))?.revision ?? 0;
  let most = Math.min(reply.revision, below - 1);
  for (const event of events) {
    const { revision, record, previousRevision } = event;
    const right = past.lastChangeOf(key, revision);
    demand(
      keyText(event.key) === key &&
        right?.revision === revision &&
        equalRecords(record, right.record) &&
        previousRevision === right.previousRevision &&
        isSignedLike(right, event.wallMs, event.author) &&
        revision >= least &&
        revision <= most &&
        revision > known.compacted,
      HISTORY_RULE,
      () => `${reply.servedBy} lists ${key}@${revision}; expected a revision in [${least}, ${most}]`,
    );
    least = past.lastChangeOf(key, revision - 1)?.revision ?? 0;
    most = least;
  }
  demand(
    more ? events.length > 0 && least > 0 : least <= compacted || events.at(-1)?.previousRevision === 0,
    HISTORY_RULE,
    () => `${reply.servedBy} ends the history of ${key} before ${least}, with more=${more}`,
  );
}

/** Checks that a page of a watch has exactly the changes between its two positions, and that a poll makes progress. */
export function checkWatchPage(
  model: Model,
  request: WatchRequest,
  page: AnswerOf<"events">,
  reply: Reply,
): void {
  const { from, skip, waitMs } = request;
  const changesOf = (first: number, last: number): string[] => {
    const changes: string[] = [];
    for (let place = model.placeOf(first); ; place++) {
      const logged = model.changeAt(place);
      if (logged === undefined || logged.change.revision > last) return changes;
      if (isInInterval(textBytes(logged.key), request))
        changes.push(`${logged.key}@${logged.change.revision}`);
    }
  };
  const right = [
    ...changesOf(from, page.next - 1),
    ...changesOf(page.next, page.next).slice(0, page.skip),
  ].slice(skip);
  const shown = page.events.map(({ key, revision }) => `${keyText(key)}@${revision}`);
  demand(
    equalData(shown, right),
    "I22 a watch delivers each change exactly once, in order",
    () =>
      `${reply.servedBy} sent [${shown}] from ${from}.${skip} to ${page.next}.${page.skip}; expected [${right}]`,
  );
  // A poll that waits may time out just as a change arrives.
  demand(
    waitMs > 0 || from > reply.revision || page.next > from || shown.length > 0,
    "I42 every poll of past changes makes progress",
    () => `${reply.servedBy} is at revision ${reply.revision}, but left a poll at ${from}.${skip}`,
  );
}

/** Checks a page of the keys that differ between two revisions. */
export function checkDifferences(
  past: ShownPast,
  { start, end, since = 0, revision = 0 }: Extract<Request, { kind: "range" }>,
  { events, nextKey = end }: AnswerOf<"history">,
  { servedBy }: Reply,
): void {
  const keys = [since, revision].flatMap((at) =>
    past.between(keyText(start), nextKey && keyText(nextKey), at),
  );
  const right = [...new Set(keys.map(({ key }) => key))]
    .sort()
    .filter((key) => !haveSameValue(past.recordAt(key, since), past.recordAt(key, revision)))
    .map((key) => [key, past.recordAt(key, since)?.modRevision, past.lastChangeOf(key, revision)?.revision]);
  const shown = events
    .filter(({ record, previous }) => (record ?? previous) !== undefined)
    .map((event) => [keyText(event.key), event.previous?.modRevision, event.revision]);
  demand(
    equalData(shown, right),
    "I22 a diff shows its two revisions",
    () =>
      `${servedBy} found ${JSON.stringify(shown)} from ${since} to ${revision}; expected ${JSON.stringify(right)}`,
  );
}

/** Checks that a read at a revision is refused only if that revision is below the compacted one, or does not exist yet. */
export function checkPastRefusal(model: Model, request: Request, watermark: number, failure: Failure): void {
  if (request.atMs !== undefined) return checkTimeRefusal(model, request.atMs, failure);
  if (failure.code === "compacted") return checkForgotten(model, request, failure);
  if (failure.code !== "bad_request" || !("revision" in request)) return;
  const { revision } = model.metaAt(watermark);
  demand(
    request.revision > revision,
    "I28 a revision that a client has seen can be read",
    () => `revision ${request.revision} was refused as a future one, though the store was at ${revision}`,
  );
}

/**
 * The revision that a point-in-time read must return. Later changes must have later timestamps, or the result would not
 * be repeatable.
 */
export function revisionShownAt(model: Model, atMs: number, { applied, servedBy }: Reply): number {
  const { wall, compacted } = model.metaAt(applied);
  demand(
    wall !== undefined && wall.lastMs > atMs,
    "I22 the answer for a time never changes",
    () =>
      `${servedBy} answered for the time ${atMs} at watermark ${applied}, where the log had reached ${wall?.lastMs}`,
  );
  const revision = model.revisionAt(atMs);
  demand(
    model.changeCount(revision, compacted) <= 0,
    "I22 a read shows its time",
    () => `${servedBy} answered for the time ${atMs}, but revision ${revision} is compacted`,
  );
  // Revisions without changes may lie between the last change and the compacted revision.
  return Math.max(revision, compacted);
}

function checkTimeRefusal(model: Model, atMs: number, { code }: Failure): void {
  const sinceMs = model.metaAt(model.watermark).wall?.sinceMs ?? 0;
  demand(
    code !== "compacted" || atMs < sinceMs,
    FORGOTTEN_RULE,
    () => `the time ${atMs} was refused, but the history reaches back to ${sinceMs}`,
  );
}

function checkForgotten(model: Model, request: Request, { oldest = 0 }: Failure): void {
  const revision = pastOf(request);
  if (revision === undefined) return;
  const { compacted } = model.metaAt(model.watermark);
  demand(
    revision < compacted && oldest > revision,
    FORGOTTEN_RULE,
    () =>
      `revision ${revision} was refused with ${oldest} as the oldest, but the history is compacted up to ${compacted}`,
  );
}

function pastOf(request: Request): number | undefined {
  if (request.kind === "history") return request.before === 0 ? undefined : request.before - 1;
  if (request.kind === "range") return request.since || request.revision;
  return request.kind === "get" ? request.revision : undefined;
}
