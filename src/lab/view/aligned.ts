import { append } from "../../core/base/lists.ts";
import { isChatter } from "../report/step-text.ts";
import type { ViewEntry } from "./entries.ts";

interface Queue {
  /** In reverse order: the next entry is at the end. */
  readonly entries: ViewEntry[];
  shiftMs: number;
}

/**
 * Orders real nodes' entries so that no message is received before it is sent, and adjusts timestamps to match. A
 * heartbeat that arrives too early proves that the recipient's clock is behind, so all later entries of that node move
 * by the same amount. Other messages may be duplicates, and are inconclusive.
 */
export function aligned(entries: readonly ViewEntry[]): readonly ViewEntry[] {
  const byNode = new Map<string, ViewEntry[]>();
  const unsent = new Map<string, number>();
  const underWay = new Map<string, number>();
  for (const entry of entries) {
    append(byNode, entry.who, entry);
    for (const { signature } of entry.departures) count(unsent, signature, 1);
  }
  const queues = [...byNode.values()].map((own): Queue => ({ entries: own.reverse(), shiftMs: 0 }));
  const isReady = ({ arrival }: ViewEntry): boolean =>
    arrival === undefined || underWay.has(arrival) || !unsent.has(arrival);
  const ordered: ViewEntry[] = [];
  for (;;) {
    // If the traces have gaps, all nodes may appear to be waiting on each other.
    const queue = earliest(queues, isReady) ?? earliest(queues, () => true);
    const entry = queue?.entries.pop();
    if (queue === undefined || entry === undefined) return ordered;
    const at = Math.max(entry.at + queue.shiftMs, ordered.at(-1)?.at ?? 0);
    if (entry.line.type === "step" && isChatter(entry.line.input)) queue.shiftMs = at - entry.at;
    entry.at = Math.round(at * 1000) / 1000;
    ordered.push(entry);
    if (entry.arrival !== undefined) count(underWay, entry.arrival, -1);
    for (const { signature } of entry.departures) {
      count(unsent, signature, -1);
      count(underWay, signature, 1);
    }
  }
}

function earliest(queues: readonly Queue[], isReady: (entry: ViewEntry) => boolean): Queue | undefined {
  let best: Queue | undefined;
  let bestAt = Number.POSITIVE_INFINITY;
  for (const queue of queues) {
    const next = queue.entries.at(-1);
    if (next === undefined || next.at + queue.shiftMs >= bestAt || !isReady(next)) continue;
    best = queue;
    bestAt = next.at + queue.shiftMs;
  }
  return best;
}

/** The map holds only positive counts. */
function count(counts: Map<string, number>, signature: string, change: number): void {
  const sum = (counts.get(signature) ?? 0) + change;
  if (sum > 0) counts.set(signature, sum);
  else counts.delete(signature);
}
