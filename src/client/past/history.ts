import { keyAfter } from "../../core/base/bytes.ts";
import { hasCode } from "../../core/base/errors.ts";
import { EVENTS_PAGE_BYTES_MAX, EVENTS_PAGE_MAX } from "../../core/base/limits.ts";
import type { EventItem } from "../../core/wire/reply-messages.ts";
import { requestOptionsOf } from "../arguments/deadline.ts";
import { consistencyOf, continuedFrom, readTarget } from "../arguments/freshness.ts";
import { bytesOf } from "../arguments/key-bytes.ts";
import { wholeNumber } from "../arguments/misuse.ts";
import { READ_NAMES } from "../arguments/option-names.ts";
import { atOf } from "../arguments/past.ts";
import type { Caller } from "../calls/caller.ts";
import { atKey } from "../calls/target.ts";
import type { Bytes, HistoryOptions } from "../options.ts";
import type { KeyChange } from "../replies.ts";
import { revisionAt } from "../watches/revision-at.ts";
import { changesIn, isArrival, type Tenure, tenuresOf, wholeReach } from "../watches/tenures.ts";
import { changeOf } from "../watches/watch-poll.ts";
import { layoutIn } from "./revisions.ts";

/** Iterates over a key's changes, newest first. Throws synchronously for an invalid key or unknown option. */
export function historyOf(caller: Caller, key: Bytes, options: HistoryOptions) {
  consistencyOf(options, READ_NAMES.history);
  return walk(caller, bytesOf(key), { ...options });
}

async function* walk(
  caller: Caller,
  key: Uint8Array,
  options: HistoryOptions,
): AsyncGenerator<KeyChange, void, undefined> {
  let left = options.limit === undefined ? Number.POSITIVE_INFINITY : wholeNumber(options.limit, "limit");
  // If the key moves meanwhile, the group that has just been read becomes a former one.
  let before = options.before || Number.POSITIVE_INFINITY;
  let tooOld: unknown;
  try {
    for await (const change of sinceArrival(caller, key, left, options)) {
      yield change;
      left--;
      before = change.revision;
    }
  } catch (error) {
    // The requested end may precede the key's arrival in its group.
    if (!hasCode(error, "compacted")) throw error;
    tooOld = error;
  }
  // The former groups are read linearizably, and a stale read must work without a quorum.
  const former =
    left === 0 || options.consistency === "stale" ? [] : await formerTenures(caller, key, options);
  const { atMs = Number.POSITIVE_INFINITY } = atOf(options, "before");
  const isWanted = (change: KeyChange): boolean =>
    change.revision < before && (change.time?.getTime() ?? 0) <= atMs;
  for (const tenure of former) {
    let changes: KeyChange[] = [];
    if (left === 0) return;
    for await (const page of changesIn(caller, tenure, requestOptionsOf(options))) {
      changes.push(...page.map(inEffect).filter(isWanted));
      if (changes.length > left) changes = changes.slice(-left);
    }
    yield* changes.toReversed();
    left -= changes.length;
    if (changes.length > 0) tooOld = undefined;
  }
  if (tooOld !== undefined && former.at(-1)?.origin?.revision !== 0) throw tooOld;
}

/** The key's retained tenures in other groups, the latest first. */
async function formerTenures(
  caller: Caller,
  key: Uint8Array,
  options: HistoryOptions,
): Promise<readonly Tenure[]> {
  const how = requestOptionsOf(options);
  // The map must be current, because a key that has moved back is served without a hint of that.
  const consistency = consistencyOf({ consistency: options.consistency ?? "linearizable" });
  const map = await caller.fetchMap(readTarget(options), consistency, how);
  const [share] = layoutIn(map, { start: key, end: keyAfter(key) }).flat();
  if (share === undefined || !map.past.some((move) => isArrival(move, share))) return [];
  const tenures = await tenuresOf(map.past, share, wholeReach(caller, how));
  return tenures.filter(({ since, until }) => until !== undefined && since < until);
}

/** A key's history shows a late removal at the revision of its range delete. */
function inEffect({ effectiveRevision, effectiveMs, ...item }: EventItem): KeyChange {
  return changeOf(
    effectiveRevision === undefined
      ? item
      : { ...item, revision: effectiveRevision, wallMs: effectiveMs ?? 0 },
  );
}

async function* sinceArrival(
  caller: Caller,
  key: Uint8Array,
  limit: number,
  options: HistoryOptions,
): AsyncGenerator<KeyChange, void, undefined> {
  let before = options.before === undefined ? 0 : wholeNumber(options.before, "before");
  const { atMs } = atOf(options, "before");
  let consistency = consistencyOf(options, READ_NAMES.history);
  const continueBefore = (revision: number): void => {
    before = revision;
    consistency = consistencyOf(continuedFrom(options, revision - 1), READ_NAMES.history);
  };
  if (atMs !== undefined) {
    const asked = { ...requestOptionsOf(options), key };
    continueBefore((await revisionAt(caller, new Date(atMs), asked, consistency)).revision + 1);
  }
  const target = atKey(readTarget(options), key);
  for (let told = 0; told < limit;) {
    const page = { before, limit: Math.min(limit - told, EVENTS_PAGE_MAX), bytesMax: EVENTS_PAGE_BYTES_MAX };
    const question = { kind: "history", key, ...page, consistency } as const;
    const { events, more } = (await caller.ask(target, question, options)).body;
    for (const event of events) yield changeOf(event);
    told += events.length;
    const last = events.at(-1);
    if (!more || last === undefined) return;
    continueBefore(last.revision);
  }
}
