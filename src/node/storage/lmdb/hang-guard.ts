import { DISK_TIMEOUT_MS } from "../../../core/base/limits.ts";
import type { Fatal, Timer, Timers } from "../../../core/base/seams.ts";
import type { Environment } from "../disk.ts";
import type { RowOperation } from "../format/record.ts";
import { failStop } from "./failed-commits.ts";

const CHECK_MS = 1000;
/**
 * The wait time charged per check while another thread is busy. It is nonzero, so that infinite loops are also
 * detected.
 */
const BUSY_CHECK_MS = 50;

/** The first check can run right after a commit starts, so this amounts to two to three seconds. */
const STALLED_MS = 3 * CHECK_MS;

export interface GuardDeps {
  readonly timers: Timers;
  readonly fatal: Fatal;
  /** How long a write may be pending; DISK_TIMEOUT_MS by default. */
  readonly diskTimeoutMs?: number;
}

/**
 * Measures how long commits have been pending without any completing. After a few seconds the disk counts as stalled,
 * and the node waits for it. After `disk.timeout` it counts as failed, and the guard terminates the process. It counts
 * checks instead of reading a clock, so a suspend counts as one check. Time that a thread spends running or waiting for
 * a CPU is not disk wait, and is discounted.
 */
export class HangGuard {
  readonly #timers: Timers;
  readonly #timeoutMs: number;
  readonly #onHang: () => never;
  /** All commits share one timer, which stops when none is in progress. */
  #timer: Timer | undefined;
  #outstanding = 0;
  #waitedMs = 0;

  /** `what` names the environment in the message. */
  constructor({ timers, fatal, diskTimeoutMs = DISK_TIMEOUT_MS }: GuardDeps, what: string) {
    this.#timeoutMs = diskTimeoutMs;
    this.#timers = timers;
    this.#onHang = () =>
      fatal(`${what}: a commit did not complete within ${diskTimeoutMs} ms: the disk hangs`);
  }

  get isStalled(): boolean {
    return this.#waitedMs >= STALLED_MS;
  }

  begin(): void {
    if (this.#outstanding === 0) this.#waitedMs = 0;
    this.#outstanding++;
    this.#timer ??= this.#timers.every(CHECK_MS, () => this.#check());
  }

  end(): void {
    this.#outstanding--;
    this.#waitedMs = 0;
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #check(): void {
    if (this.#outstanding === 0) return this.stop();
    // The first check after a commit makes no system call. Under steady load, that is every check.
    const isBusy = this.#waitedMs > 0 && this.#timers.isOtherThreadBusy?.() === true;
    this.#waitedMs += isBusy ? BUSY_CHECK_MS : CHECK_MS;
    if (this.#waitedMs >= this.#timeoutMs) this.#onHang();
  }
}

/**
 * Terminates the process when the commit fails or hangs. It is never retried, and the environment is not closed, which
 * could hang.
 */
export async function commitOrFail(
  { environment }: { readonly environment: Pick<Environment, "commit"> },
  deps: GuardDeps,
  operations: readonly RowOperation[],
  what: "log" | "state" = "log",
): Promise<void> {
  const guard = new HangGuard(deps, what);
  guard.begin();
  try {
    await environment.commit(operations);
  } catch (error) {
    failStop(what, deps.fatal, error);
  } finally {
    guard.stop();
  }
}
