import type { NodeId } from "../../../core/base/ids.ts";
import type { Traffic } from "../../../core/wire/members/leading-codec.ts";

/** The wire carries the index. */
const KINDS = ["mutate", "get", "range"];
/** The fixed work of a request, expressed as a size. */
const REQUEST_BYTES = 1_000;
const ROUNDS_MAX = 32;

/** A request whose latency is measured. */
export interface Timed {
  readonly kind: string;
  /** The arrival time, in monotonic ms. */
  readonly sinceMs: number;
  /** The size of a request that depends on the leader; 0 for any other. */
  readonly bytes: number;
}

/** Adds up the requests that have waited for a leader, at whichever member the client asked. */
export class TrafficMeter {
  /** This node's totals since its start. */
  readonly own = KINDS.map(() => ({ count: 0, ms: 0, bytes: 0 }));
  readonly #rounds: { readonly atMs: number; readonly totals: ReadonlyMap<NodeId, readonly Traffic[]> }[] =
    [];

  /** A failure adds only its time, so that quick refusals do not look like an improvement. */
  add(kind: string, tookMs: number, bytes: number, hasFailed: boolean): void {
    const total = this.own[KINDS.indexOf(kind)];
    if (total === undefined) return;
    total.ms += tookMs;
    if (hasFailed) return;
    total.count++;
    total.bytes += REQUEST_BYTES + bytes;
  }

  onRound(atMs: number, totals: ReadonlyMap<NodeId, readonly Traffic[]>): void {
    if (this.#rounds.push({ atMs, totals }) > ROUNDS_MAX) this.#rounds.shift();
  }

  /** The traffic from the last round before `sinceMs` to the latest one, with `bytes` per second. */
  readonly since = (sinceMs: number): readonly Traffic[] => {
    const first = this.#rounds.findLast(({ atMs }) => atMs <= sinceMs) ?? this.#rounds[0];
    const last = this.#rounds.at(-1);
    if (first === undefined || last === undefined || first.atMs === last.atMs) return [];
    return KINDS.map((_, kind) => {
      const sum = { count: 0, ms: 0, bytes: 0 };
      for (const [id, totals] of last.totals) {
        const [from, to] = [first.totals.get(id)?.[kind], totals[kind]];
        // A restart resets a member's totals.
        for (const field of ["count", "ms", "bytes"] as const)
          if (from && to) sum[field] += Math.max(0, to[field] - from[field]);
      }
      return { ...sum, bytes: (1_000 * sum.bytes) / (last.atMs - first.atMs) };
    });
  };
}
