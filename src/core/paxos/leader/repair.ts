import type { Ballot, NodeId } from "../../base/ids.ts";
import { BALLOT_ZERO } from "../../base/ids.ts";
import type { Learner } from "../log/learner.ts";
import type { Log } from "../log/log.ts";
import type { Configuration } from "../membership/configuration.ts";
import type { QuorumSystem } from "../membership/quorum.ts";
import type { PromiseMessage } from "../messages.ts";
import type { Outbox } from "../outbox.ts";
import { PhaseOne } from "./phase-one.ts";

const RETRY_MS = 500;

export interface RepairDeps {
  readonly self: NodeId;
  readonly quorum: QuorumSystem;
  readonly log: Log;
  readonly learner: Learner;
  readonly outbox: Outbox;
  readonly configuration: Pick<Configuration, "since">;
}

/**
 * Restores a value that this leader knows to be chosen but lost to a damaged disk. If no other member knows
 * that it is chosen, none can serve it. So the leader asks the acceptors again, at its unchanged ballot: in
 * any quorum of definite reports the chosen value has the highest ballot. Source: Alagappan et al. 2018,
 * "Protocol-aware recovery for consensus-based storage", 3.
 */
export class Repair {
  private readonly _ballot: Ballot;
  private readonly _deps: RepairDeps;
  /** The answers since the last retry, which starts anew. This node's own promise never counts in it. */
  private _reports: PhaseOne | undefined;
  private _retryMs: number;

  constructor(ballot: Ballot, deps: RepairDeps, nowMs: number) {
    this._ballot = ballot;
    this._deps = deps;
    this._retryMs = nowMs;
  }

  onTick(nowMs: number): void {
    const { log, quorum, outbox, self } = this._deps;
    if (log.damagedCount === 0 || nowMs < this._retryMs) return;
    const from = log.damagedBelowLearned();
    if (from === undefined) return;
    this._retryMs = nowMs + RETRY_MS;
    const ballot = this._ballot;
    this._reports = new PhaseOne({ ballot, self, quorum, from, ownSequence: Number.POSITIVE_INFINITY });
    const others = quorum.voters.filter((voter) => voter !== self);
    outbox.broadcast(others, { kind: "prepare", ballot, from, handOver: BALLOT_ZERO });
  }

  onPromise(from: NodeId, page: PromiseMessage): void {
    if (this._reports?.onPromise(from, page) !== true) return;
    const { log, learner, configuration } = this._deps;
    for (const slot of log.damagedSlots()) {
      if (slot >= log.learned) break;
      // A quorum of the current voters may not be a quorum of an older membership. For those slots, only values
      // reported as chosen count.
      const isGoverned = slot >= configuration.since;
      const value = isGoverned ? this._reports.chosenValueAt(slot, log) : this._reports.chosenAt(slot);
      if (value !== undefined) learner.heal(slot, value);
    }
    if (log.damagedBelowLearned() === undefined) this._reports = undefined;
  }
}
