import type { Outgoing } from "./outgoing.ts";
import type { Withdrawable } from "./service.ts";

/** Applies only to messages submitted before `order`. */
interface Mark {
  readonly value: number;
  readonly order: number;
}

const NO_MARK: Mark = { value: Number.NEGATIVE_INFINITY, order: 0 };

/**
 * Records withdrawals as two marks. Every chosen slot causes one, and most of the affected messages have long
 * arrived, so walking the queues would be wasted work.
 */
export class WithdrawMarks {
  #epoch = NO_MARK;
  #position = NO_MARK;
  #version = 0;

  /** Rises with every withdrawal that may have changed something. */
  get version(): number {
    return this.#version;
  }

  /** Values only grow; a smaller one than before changes nothing. */
  raise(below: Withdrawable, order: number): void {
    this.#version++;
    if (below.epoch >= this.#epoch.value) this.#epoch = { value: below.epoch, order };
    if (below.position >= this.#position.value) this.#position = { value: below.position, order };
  }

  isWithdrawn(message: Outgoing): boolean {
    const { about, order } = message;
    if (about === undefined) return false;
    if (order < this.#epoch.order && about.epoch < this.#epoch.value) return true;
    return order < this.#position.order && about.position < this.#position.value;
  }
}
