import type { Withdrawable } from "../service.ts";
import type { Outgoing } from "./outgoing.ts";

/** Applies only to messages submitted before `order`. */
interface Mark {
  readonly value: number;
  readonly order: number;
}

const NO_MARK: Mark = { value: Number.NEGATIVE_INFINITY, order: 0 };

/**
 * Records withdrawals as two marks for each channel. Every chosen slot causes one, and most affected messages were
 * already delivered, so scanning the queues would be wasteful.
 */
export class WithdrawMarks {
  readonly #channels = new Map<number, { epoch: Mark; position: Mark }>();
  #version = 0;

  /** Incremented by every withdrawal that may have had an effect. */
  get version(): number {
    return this.#version;
  }

  /** Marks are monotonic; lower values are ignored. */
  raise(below: Withdrawable, order: number): void {
    this.#version++;
    const { channel = 0 } = below;
    const marks = this.#channels.get(channel) ?? { epoch: NO_MARK, position: NO_MARK };
    this.#channels.set(channel, marks);
    if (below.epoch >= marks.epoch.value) marks.epoch = { value: below.epoch, order };
    if (below.position >= marks.position.value) marks.position = { value: below.position, order };
  }

  isWithdrawn(message: Outgoing): boolean {
    const { about, order } = message;
    const marks = about && this.#channels.get(about.channel ?? 0);
    if (about === undefined || marks === undefined) return false;
    if (order < marks.epoch.order && about.epoch < marks.epoch.value) return true;
    return order < marks.position.order && about.position < marks.position.value;
  }
}
