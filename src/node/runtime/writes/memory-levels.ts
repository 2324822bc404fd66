import type { NodeId } from "../../../core/base/ids.ts";

const STEPS = 1_000;
/** A member that has stopped must not block writes. An active one reports with each heartbeat, at least once a second. */
const REPORT_AGE_MS_MAX = 3_000;

/** The fraction of its limit that a table in each node's memory takes, as far as this node has heard. */
export class MemoryLevels {
  own = 0;
  readonly #heard = new Map<NodeId, { readonly level: number; readonly atMs: number }>();

  /** `own`, as it is sent. */
  get told(): number {
    return Math.floor(STEPS * this.own);
  }

  hear(member: NodeId, told: number, nowMs: number): void {
    this.#heard.set(member, { level: told / STEPS, atMs: nowMs });
  }

  /** The highest level among this node and these members. Without `nowMs`, old reports count too. */
  fullest(members: Iterable<{ readonly id: NodeId }>, nowMs = Number.NEGATIVE_INFINITY): number {
    let fullest = this.own;
    for (const { id } of members) {
      const heard = this.#heard.get(id);
      if (heard !== undefined && nowMs - heard.atMs < REPORT_AGE_MS_MAX)
        fullest = Math.max(fullest, heard.level);
    }
    return fullest;
  }
}
