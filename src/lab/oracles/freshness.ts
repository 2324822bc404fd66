import type { Reply } from "../../core/wire/reply-messages.ts";
import type { Consistency, ReadLevel } from "../../core/wire/request-messages.ts";
import type { SentRequest } from "./client-tap.ts";
import type { MetaHistory } from "./reference/model.ts";
import type { StaleBounds } from "./stale-bounds.ts";
import { demand } from "./violation.ts";

const FRESHNESS_RULES: Readonly<Record<ReadLevel, string>> = {
  linearizable: "I28 a linearizable read is fresh",
  sequential: "I23 a session never goes back",
  stale: "I28 a stale read is within its bound",
};

/** Checks the reads of one group against their consistency levels (I23, I28). */
export class Freshness {
  readonly #model: MetaHistory;
  readonly #bounds: StaleBounds;

  constructor(model: MetaHistory, bounds: StaleBounds) {
    this.#model = model;
    this.#bounds = bounds;
  }

  /** Checks that the read is fresh enough, and that its revision matches its watermark. */
  check(asked: SentRequest, consistency: Consistency, reply: Reply): void {
    const floor = this.floorOf(asked, consistency, reply);
    demand(
      reply.applied >= floor,
      FRESHNESS_RULES[consistency.level],
      () =>
        `${reply.servedBy} served a read at watermark ${reply.applied}, but the read needs at least ${floor}`,
    );
    const { revision } = this.#model.metaAt(reply.applied);
    demand(
      revision === reply.revision,
      "I14 a read sees whole slots",
      () =>
        `${reply.servedBy} reported revision ${reply.revision} at watermark ${reply.applied}; expected ${revision}`,
    );
  }

  /**
   * The lowest watermark that the answering node must have applied. It depends on the requested level, and on the
   * level that the answer claims.
   */
  floorOf(
    { watermark, clocks }: SentRequest,
    consistency: Consistency,
    { servedBy, freshness }: Reply,
  ): number {
    if (consistency.level === "linearizable" || freshness?.level === "linearizable") return watermark;
    // A new session's token is below every watermark.
    const token = consistency.level === "sequential" ? Math.max(1, consistency.token) : 1;
    const maxAgeMs = consistency.level === "stale" ? consistency.maxStalenessMs : undefined;
    const ageMs = Math.min(
      maxAgeMs ?? Number.POSITIVE_INFINITY,
      freshness?.ageMs ?? Number.POSITIVE_INFINITY,
    );
    if (clocks === undefined || ageMs === Number.POSITIVE_INFINITY) return token;
    return Math.max(token, this.#bounds.floorOf(servedBy, clocks, ageMs));
  }
}
