import { COUNTED_PRINCIPALS_MAX } from "../metrics/load.ts";
import type { NodeBase } from "../replica/context.ts";

/** Queues report once a second. The alarm stays active if one report is missed. */
const LASTS_MS = 2_500;
/** Count each second once, even if several queues report it. */
const REPEAT_MS = 900;
const NAMED_MAX = 3;
const OTHERS = "(others)";

/** Reports who is overloading this node, with an alarm and a counter of overloaded seconds. */
export class Overload {
  readonly #context: Pick<NodeBase, "alarms" | "counters">;
  /** The senders currently causing overload, each with the time of its last report. */
  readonly #reportedMs = new Map<string, number>();
  /** The senders that have their own counter. */
  readonly #counted = new Set<string>();

  constructor(context: Pick<NodeBase, "alarms" | "counters">) {
    this.#context = context;
  }

  /** Reports excessive queueing delay on this node or a client, caused mostly by this sender. */
  report(sender: string, nowMs: number): void {
    const lastMs = this.#reportedMs.get(sender);
    if (lastMs === undefined ? this.#reportedMs.size >= NAMED_MAX : nowMs - lastMs < REPEAT_MS) return;
    this.#reportedMs.set(sender, nowMs);
    if (this.#counted.size < COUNTED_PRINCIPALS_MAX) this.#counted.add(sender);
    this.#context.counters.add(`overloaded_seconds_${this.#counted.has(sender) ? sender : OTHERS}`);
    this.#tell();
  }

  tick(nowMs: number): void {
    for (const [sender, reportedMs] of this.#reportedMs) {
      if (nowMs - reportedMs < LASTS_MS) continue;
      this.#reportedMs.delete(sender);
      this.#tell();
    }
  }

  #tell(): void {
    const { alarms } = this.#context;
    if (this.#reportedMs.size === 0) alarms.clear("overloaded");
    else alarms.raise("overloaded", `overloaded by ${[...this.#reportedMs.keys()].join(" and ")}`);
  }
}
