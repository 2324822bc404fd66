import { STORAGE_HANG_MS } from "../base/limits.ts";
import type { Fatal, Timer, Timers } from "../base/seams.ts";

const CHECK_MS = 1000;

/**
 * Ends the process when commits are under way and none has ended for STORAGE_HANG_MS: such a disk has failed.
 */
export class HangGuard {
  readonly #timers: Timers;
  readonly #onHang: () => never;
  /** One timer serves all commits. It ends when it finds none under way. */
  #timer: Timer | undefined;
  #outstanding = 0;
  #checks = 0;

  /** `what` names the environment in the message. */
  constructor(timers: Timers, fatal: Fatal, what: string) {
    this.#timers = timers;
    this.#onHang = () => fatal(`${what}: a commit has not ended after ${STORAGE_HANG_MS} ms: the disk hangs`);
  }

  begin(): void {
    if (this.#outstanding === 0) this.#checks = 0;
    this.#outstanding++;
    this.#timer ??= this.#timers.every(CHECK_MS, () => this.#check());
  }

  end(): void {
    this.#outstanding--;
    this.#checks = 0;
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #check(): void {
    if (this.#outstanding === 0) return this.stop();
    this.#checks++;
    if (this.#checks * CHECK_MS >= STORAGE_HANG_MS) this.#onHang();
  }
}
