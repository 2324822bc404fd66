// A series is ordered by number, not by time. Whenever the cluster's clock is set back, a new generation starts a new
// era. Timestamps never decrease within an era, but two eras can overlap, and there is no way to tell which clock was
// right. A clock that jumps forward skips times instead. A point in time can be restored only if it occurred in one era
// and the changes around it have correct timestamps.
import { hinted, ProgramError } from "../../../core/base/program-error.ts";
import type { TimeSpan } from "../../../core/kv/audit/clock-uncertainty.ts";
import { BackupDamage, type BackupDirectory, orDamage } from "../format/backup-directory.ts";
import type { BackupRecord } from "../format/backup-record.ts";
import { isMistimed, isSetBack, skipsTime, uncertaintyIn } from "../format/cycle-times.ts";
import type { Generation } from "../format/series.ts";
import type { Selection } from "./history-choice.ts";

/** Consecutive generations with no backward clock jump, and the times of the first and last readable records. */
export interface Era extends TimeSpan {
  readonly generations: readonly Generation[];
}

/** Two consecutive records. The second holds the changes between their timestamps. */
type Cycle = readonly [before: BackupRecord, record: BackupRecord];

/** Takes the generations of one series. Oldest first. */
export function erasOf(generations: readonly Generation[]): readonly Era[] {
  const eras: Era[] = [];
  for (const generation of generations) {
    const fromMs = generation.first?.until_ms ?? Number.POSITIVE_INFINITY;
    const before = eras.at(-1);
    const era = before && isSetBack({ until_ms: before.untilMs }, fromMs) ? undefined : eras.pop();
    eras.push({
      generations: [...(era?.generations ?? []), generation],
      fromMs: Math.min(era?.fromMs ?? fromMs, fromMs),
      untilMs: Math.max(era?.untilMs ?? 0, generation.last?.until_ms ?? 0),
    });
  }
  return eras;
}

/** The times between two records of an era for which the state is unknown. */
export function uncertainIn(cycle: Cycle, era: Era, eras: readonly Era[]): TimeSpan | undefined {
  const [before, record] = cycle;
  const whole = { fromMs: before.until_ms, untilMs: record.until_ms };
  const uncertainty = uncertaintyIn(record);
  if (uncertainty?.isSure) return uncertainty;
  if (record.index === 0 && cycle.some(isMistimed)) return whole;
  if (!skipsTime(before, record)) return undefined;
  // This was an outage, unless the clock was set back from or to one of the skipped times.
  const at = eras.indexOf(era);
  const isWithin = (ms: number): boolean => ms >= whole.fromMs && ms <= whole.untilMs;
  if (eras.slice(0, at).some(({ untilMs }) => isWithin(untilMs))) return whole;
  return eras.slice(at + 1).some(({ fromMs }) => isWithin(fromMs)) ? (uncertainty ?? whole) : undefined;
}

/** The era that contains the selected time, if any. Throws if the time is ambiguous or uncertain. */
export function eraOf(
  directory: BackupDirectory,
  selection: Selection,
  onNote: (note: string) => void,
): Era | undefined {
  const { atMs, generation } = selection;
  if (atMs === undefined) return undefined;
  const eras = erasOf(directory.generations);
  const holding = eras
    .filter(
      ({ generations }) => generation === undefined || generations.some(({ name }) => name === generation),
    )
    .filter(({ fromMs, untilMs }) => fromMs <= atMs && atMs <= untilMs)
    .map((era) => placeOf(directory, atMs, era, eras));
  const showing = holding.filter(({ isSkipped }) => !isSkipped);
  if (showing.length > 1) throw ambiguous(atMs, showing);
  const place = showing[0] ?? holding.at(-1);
  if (place === undefined) return undefined;
  if (place.uncertainty !== undefined) throw uncertain(atMs, place.uncertainty, place.generation);
  const at = eras.indexOf(place.era);
  const isContested = eras.some((era, index) =>
    index < at ? atMs < era.untilMs : index > at && atMs > era.fromMs,
  );
  if (isContested && generation === undefined)
    onNote(
      `the cluster's clock was once set back past ${shown(atMs)}; this time is interpreted by the clock of ${place.generation}`,
    );
  else if (place.isSkipped && at < eras.length - 1)
    onNote(
      `the cluster was down around ${shown(atMs)}, unless its clock, which was set back later, skipped that time; check the restored data`,
    );
  return place.era;
}

/** The position of a time within an era. */
interface Place {
  readonly era: Era;
  readonly generation: string;
  readonly uncertainty: TimeSpan | undefined;
  /** The clock jumped over this time, or the cluster was down. */
  readonly isSkipped: boolean;
}

function placeOf(directory: BackupDirectory, atMs: number, era: Era, eras: readonly Era[]): Place {
  const cycle = cycleAround(directory, era, atMs);
  const generation = cycle?.[1].folder ?? era.generations[0]?.name ?? "";
  if (cycle === undefined) return { era, generation, uncertainty: undefined, isSkipped: false };
  const covers = (span: TimeSpan | undefined) =>
    span !== undefined && span.fromMs < atMs && atMs < span.untilMs;
  const span = uncertainIn(cycle, era, eras);
  const [before, record] = cycle;
  const leap = span ?? uncertaintyIn(record) ?? { fromMs: before.until_ms, untilMs: record.until_ms };
  const isSkipped = skipsTime(before, record) && covers(leap);
  return { era, generation, uncertainty: covers(span) ? span : undefined, isSkipped };
}

/** The first record that reaches the time, and the one before it. Undefined if that is the era's first. */
function cycleAround(directory: BackupDirectory, { generations }: Era, atMs: number): Cycle | undefined {
  let before: BackupRecord | undefined;
  for (const generation of generations) {
    let record = generation.last;
    if (record === undefined || record.until_ms < atMs) {
      before = record ?? before;
      continue;
    }
    for (let low = 0, high = record.index; low < high;) {
      const middle = (low + high) >>> 1;
      const found = readableUpTo(directory, generation, middle);
      if (found === undefined || found.until_ms < atMs) [low, before] = [middle + 1, found ?? before];
      else [high, record] = [found.index, found];
    }
    return before && [before, record];
  }
  return undefined;
}

function readableUpTo(
  directory: BackupDirectory,
  { name }: Generation,
  index: number,
): BackupRecord | undefined {
  for (let at = index; at >= 0; at--) {
    const record = orDamage(() => directory.record(name, at));
    if (!(record instanceof BackupDamage)) return record;
  }
  return undefined;
}

function ambiguous(atMs: number, places: readonly Place[]): Error {
  const generations = places.map(({ generation }) => generation);
  const message =
    `${shown(atMs)} is ambiguous, because the cluster's clock was set back and that time occurred more than once: ` +
    `first in ${generations.join(", then in ")}; specify one of these generations`;
  return hinted(
    "generation",
    new ProgramError(message, {
      reason: "refused",
      code: "ambiguous_time",
      details: { folders: generations },
    }),
  );
}

function uncertain(atMs: number, { fromMs, untilMs }: TimeSpan, generation: string): Error {
  const [before, after] = [shown(fromMs), shown(untilMs)];
  const message =
    `the state at ${shown(atMs)} is not known, because a clock in the cluster was wrong: ` +
    `specify ${before} for the state before that, or ${after} for the one after it`;
  return new ProgramError(message, {
    reason: "refused",
    code: "uncertain_time",
    details: { before, after, folder: generation },
  });
}

function shown(ms: number): string {
  return new Date(ms).toISOString();
}
