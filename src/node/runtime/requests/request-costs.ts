import { costOf, proxiedCostOf, type StoredSizes, WALK_COST } from "../../../core/admission/cost.ts";
import type { Clock } from "../../../core/base/seams.ts";
import type { Operation } from "../../../core/kv/command.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import type { CallHead } from "../../../core/wire/port-codec.ts";
import type { Request } from "../../../core/wire/request-messages.ts";
import { ITERATION_MS } from "../reads/past-reads.ts";

/** A gateway's client, or else a link. */
type Caller = CallHead | LinkId;

/**
 * Prices requests for the queue. A read is measured by its first keys, which can take a millisecond, and thousands may arrive
 * at once. So when an iteration's time for that is spent, only the first read of each sender is still measured.
 */
export class RequestCosts {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #measured = new Set<string | LinkId>();
  #spentMs = 0;

  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
  }

  beginIteration(): void {
    this.#spentMs = 0;
    if (this.#measured.size > 0) this.#measured.clear();
  }

  /** Without `stored`, or without time to measure it, a read is judged by its limit. */
  of(
    request: Request,
    operation: Operation | undefined,
    caller: Caller,
    stored?: StoredSizes,
  ): number | undefined {
    const cost = (sizes?: StoredSizes) =>
      typeof caller === "object"
        ? proxiedCostOf(request, operation, caller, sizes)
        : costOf(request, operation, sizes);
    if (stored === undefined || operation !== undefined || this.#isSpentFor(caller)) return cost();
    const startMs = this.#clock.nowMs();
    const measured = cost(stored);
    this.#spentMs += this.#clock.nowMs() - startMs;
    this.#measured.add(senderOf(caller));
    return measured;
  }

  /** Whether this is a list that may be small, but would count as large now. */
  isUnmeasurable(request: Request, caller: CallHead): boolean {
    const isList = request.kind === "range" || request.kind === "floor";
    return (
      isList && this.#isSpentFor(caller) && (proxiedCostOf(request, undefined, caller) ?? 0) >= WALK_COST
    );
  }

  #isSpentFor(caller: Caller): boolean {
    return this.#spentMs >= ITERATION_MS && this.#measured.has(senderOf(caller));
  }
}

function senderOf(caller: Caller): string | LinkId {
  return typeof caller === "object" ? caller.sender : caller;
}
