import type { Sighting } from "../../node/recorder/records.ts";

/** A completed request for one key, which took effect between `fromMs` and `toMs`. */
export interface Call {
  readonly fromMs: number;
  readonly toMs: number;
  /** The request id of a write. */
  readonly id: string | undefined;
  readonly sighting: Sighting;
}

/** A minimal set of two or three requests that cannot be linearized, whatever else happened to the key. */
export interface Contradiction<One extends Call> {
  readonly reason: string;
  readonly calls: readonly One[];
}

/**
 * Checks any subset of a key's requests. Unlike the simulator's histories, a sample is incomplete, and keys also change
 * through transactions and expiry. The order is therefore derived from revisions, and unobserved writes are allowed
 * between any two requests.
 */
export function contradictionIn<One extends Call>(calls: readonly One[]): Contradiction<One> | undefined {
  return amongStates(calls) ?? againstTime(calls);
}

function amongStates<One extends Call>(calls: readonly One[]): Contradiction<One> | undefined {
  const ordered = calls
    .filter(({ sighting }) => sighting.revision > 0)
    .sort(
      ({ sighting: left }, { sighting: right }) =>
        left.revision - right.revision || +right.isChange - +left.isChange,
    );
  for (const [index, later] of ordered.entries()) {
    const earlier = ordered[index - 1];
    const reason = earlier && conflictOf(earlier, later);
    if (earlier !== undefined && reason !== undefined) return { reason, calls: [earlier, later] };
  }
  return undefined;
}

function conflictOf(earlier: Call, later: Call): string | undefined {
  const [before, after] = [earlier.sighting, later.sighting];
  const isSameLife = after.createRevision === before.createRevision;
  if (after.revision === before.revision) {
    if (after.isChange && earlier.id !== later.id)
      return `two writes were assigned revision ${after.revision}`;
    return isSameLife && after.version === before.version
      ? undefined
      : `the key has two states at revision ${after.revision}`;
  }
  if (after.version === 0 || after.createRevision > before.revision) return undefined;
  if (isSameLife && after.version > before.version) return undefined;
  return `revision ${after.revision} does not build on revision ${before.revision}: a write was lost`;
}

/** Compares each request, in time order, with those that completed before it started. */
function againstTime<One extends Call>(calls: readonly One[]): Contradiction<One> | undefined {
  const begins = calls
    .filter(({ sighting }) => !sighting.isRepeated)
    .map((call) => ({ at: call.fromMs, call, isEnd: false }));
  const ends = calls.map((call) => ({ at: call.toMs, call, isEnd: true }));
  const newestAtBegin = new Map<One, One | undefined>();
  let newest: One | undefined;
  /** The newest state after which the key was found absent. */
  let gone: { readonly state: One; readonly absence: One } | undefined;
  // The sort is stable, so requests that share only an endpoint in time count as overlapping.
  for (const { call, isEnd } of [...begins, ...ends].sort((left, right) => left.at - right.at)) {
    const { revision, version, createRevision, isChange } = call.sighting;
    if (isEnd) {
      const state = newestAtBegin.get(call);
      if (state !== undefined && revisionOf(state) > revisionOf(gone?.state)) gone = { state, absence: call };
      if (revision > revisionOf(newest)) newest = call;
    } else if (revision === 0) newestAtBegin.set(call, newest);
    else if (newest !== undefined && revision < revisionOf(newest) + +isChange) {
      const what = isChange ? "a write took" : "a read saw";
      const reason = `${what} revision ${revision}, although revision ${revisionOf(newest)} was returned before it began`;
      return { reason, calls: [newest, call] };
    } else if (gone !== undefined && version > 0 && createRevision <= revisionOf(gone.state)) {
      const reason = "the key was read as absent, and then reappeared without being created again";
      return { reason, calls: [gone.state, gone.absence, call] };
    }
  }
  return undefined;
}

function revisionOf(call: Call | undefined): number {
  return call?.sighting.revision ?? 0;
}
