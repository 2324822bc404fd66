import { BALLOT_ZERO, type GroupId, type Slot } from "../../../core/base/ids.ts";
import type { Crypto, Timers } from "../../../core/base/seams.ts";
import type { Value } from "../../../core/paxos/value.ts";
import type { StateStorage } from "../../storage/storage.ts";
import { State } from "./state.ts";

/** The number of slots applied before yielding. */
const SLOTS_PER_STEP_MAX = 64;
/** Exceeds the maximum age of unflushed effects, which forces a flush. */
const STEP_MS = 60_000;

export interface ReplayJob {
  readonly group: GroupId;
  readonly state: StateStorage;
  /** Returns the value of a slot between the state's watermark and `end`. Throwing aborts the replay. */
  readonly valueAt: (slot: Slot) => Value;
  /** Exclusive. */
  readonly end: Slot;
  readonly crypto: Crypto;
  readonly timers: Pick<Timers, "soon">;
  /** Called after each slot, in order. May also throw. */
  readonly onApplied: (slot: Slot, value: Value) => void;
  /** Called once all slots are flushed, or with the error that aborted the replay. */
  readonly onEnd: (error?: unknown) => void;
}

/** Replays values onto an on-disk state, as a node does at startup, but without a cluster. */
export class Replay {
  readonly #job: ReplayJob;
  readonly #state: State;
  /** A virtual clock. It advances only while there is nothing to apply, so that flush batches are full. */
  #nowMs = 0;
  #isStepDue = false;
  #isOver = false;

  constructor(job: ReplayJob) {
    const { state, end, crypto } = job;
    this.#job = job;
    const log = {
      read: (slot: Slot) => ({ slot, ballot: BALLOT_ZERO, value: job.valueAt(slot), chosen: true }),
    };
    this.#state = new State(job.group, { storage: { state: () => state }, crypto, log }, end);
    this.#soon();
  }

  #soon(): void {
    if (this.#isStepDue || this.#isOver) return;
    this.#isStepDue = true;
    this.#job.timers.soon(() => {
      this.#isStepDue = false;
      try {
        this.#step();
      } catch (error) {
        this.#isOver = true;
        this.#job.onEnd(error);
      }
    });
  }

  #step(): void {
    const state = this.#state;
    if (state.durable === this.#job.end) {
      this.#isOver = true;
      this.#job.onEnd();
      return;
    }
    this.#apply();
    if (!state.isBehind) this.#nowMs += STEP_MS;
    state.flush(this.#nowMs, () => this.#soon());
    // Otherwise the next step runs when the flush completes.
    if (state.isBehind || !state.isFlushing) this.#soon();
  }

  #apply(): void {
    for (let count = 0; count < SLOTS_PER_STEP_MAX; count++) {
      const value = this.#state.next();
      if (value === undefined) return;
      const slot = this.#state.applied;
      this.#state.apply(value);
      this.#job.onApplied(slot, value);
    }
  }
}
