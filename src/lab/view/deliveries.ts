import { append } from "../../base/lists.ts";
import type { Departure, Entry } from "./entries.ts";

/** A message that left this close to the end of the recording may still be under way. */
const UNDER_WAY_MS = 1000;

export interface Deliveries {
  /** For each arrival, its departure if that was recorded. */
  readonly sources: ReadonlyMap<Entry, Departure>;
  /** The messages that never arrived. */
  readonly lost: ReadonlySet<Departure>;
}

/**
 * Pairs arrivals with departures. If equal messages left more often than they arrived, the earlier ones count
 * as lost; if they arrived more often, they share a departure.
 */
export function deliveriesOf(entries: readonly Entry[]): Deliveries {
  const sources = new Map<Entry, Departure>();
  const lost = new Set<Departure>();
  const endMs = entries.at(-1)?.at ?? 0;
  /** Arrivals without a departure of their own so far, the latest first. */
  const waiting = new Map<string, Entry[]>();
  const pathsUsedLater = new Set<string>();
  for (const entry of entries.toReversed()) {
    for (const departure of entry.departures.toReversed()) {
      const arrivals = waiting.get(departure.signature) ?? [];
      const path = pathOf(departure);
      for (const arrival of arrivals) sources.set(arrival, departure);
      if (arrivals.shift() !== undefined) pathsUsedLater.add(path);
      else if (pathsUsedLater.has(path) || endMs - entry.at > UNDER_WAY_MS) lost.add(departure);
    }
    if (entry.arrival !== undefined) append(waiting, entry.arrival, entry);
  }
  return { sources, lost };
}

export function pathOf({ left, to }: Departure): string {
  return `${left.who}>${to}`;
}
