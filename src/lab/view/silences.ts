import { eventEntry, type ViewEntry } from "./entries.ts";
import { statusAfter } from "./faults.ts";

/** A leader records a heartbeat at least every 200 ms. */
const LEADER_SILENCE_MS = 400;
/** Any other voter records a heartbeat or a pre-vote within its longest election timeout. */
const SILENCE_MS = 3000;

/**
 * Adds a `silent` event wherever a real node stops recording for too long. A process cannot record that it is
 * paused or killed, so the gap is the only evidence.
 */
export function withSilences(entries: readonly ViewEntry[]): readonly ViewEntry[] {
  const endMs = entries.at(-1)?.at ?? 0;
  const successors = successorsOf(entries);
  /** Only for running nodes with peers: an idle single-node cluster records nothing. */
  const limitsMs = new Map<string, number>();
  return entries.flatMap((entry) => {
    const { at, who, line, departures } = entry;
    if (line.type === "event") {
      if (statusAfter(line) !== undefined || line.kind === "rests") limitsMs.delete(who);
    } else if (departures.length > 0 || limitsMs.has(who)) {
      limitsMs.set(who, line.view["role"] === "leader" ? LEADER_SILENCE_MS : SILENCE_MS);
    }
    const next = successors.get(entry);
    const gapMs = (next?.at ?? endMs) - at;
    const limitMs = limitsMs.get(who);
    const isRestarted = next?.line.type === "event" && next.line.kind === "started";
    if (limitMs === undefined || (gapMs < limitMs && !isRestarted)) return [entry];
    const reason = isRestarted ? "the process ended" : "paused, or short of CPU";
    const detail =
      next === undefined
        ? "from here on: stopped, paused, or no longer traced"
        : `for ${gapMs.toFixed(0)} ms: ${reason}`;
    return [entry, eventEntry({ type: "event", at, who, kind: "silent", detail })];
  });
}

/** For each entry, the next entry from the same node. */
function successorsOf(entries: readonly ViewEntry[]): ReadonlyMap<ViewEntry, ViewEntry> {
  const successors = new Map<ViewEntry, ViewEntry>();
  const latest = new Map<string, ViewEntry>();
  for (const entry of entries) {
    const before = latest.get(entry.who);
    if (before !== undefined) successors.set(before, entry);
    latest.set(entry.who, entry);
  }
  return successors;
}
