import type { NodeId } from "../../../core/base/ids.ts";

/** Counts consensus and snapshot messages exchanged with one member. */
interface Traffic {
  sentBytes: number;
  receivedBytes: number;
  /** Messages dropped because there was no link. */
  unsent: number;
}

/** Named counters since startup, such as drops and refusals by reason. */
export class Counters {
  readonly #counts = new Map<string, number>();
  readonly #requests = new Map<string, number>();
  readonly #traffic = new Map<NodeId, Traffic>();

  add(name: string, amount = 1): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + amount);
  }

  /** Counts an incoming request of this kind. */
  addRequest(kind: string): void {
    this.#requests.set(kind, (this.#requests.get(kind) ?? 0) + 1);
  }

  /** Returns counters for the caller to increment. */
  trafficWith(member: NodeId): Traffic {
    let traffic = this.#traffic.get(member);
    if (traffic === undefined) {
      traffic = { sentBytes: 0, receivedBytes: 0, unsent: 0 };
      this.#traffic.set(member, traffic);
    }
    return traffic;
  }

  /** All counts, with requests as `request_kind_KIND` and the transport's drops as `dropped_REASON`. */
  withDrops(drops: ReadonlyMap<string, number>): ReadonlyMap<string, number> {
    const all = new Map(this.#counts);
    for (const [kind, count] of this.#requests) all.set(`request_kind_${kind}`, count);
    for (const [reason, count] of drops) all.set(`dropped_${reason}`, count);
    return all;
  }
}
