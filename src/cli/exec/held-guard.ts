import type { Timer } from "../../base/seams.ts";
import { bootMs } from "../../io/system-clock.ts";
import { pause, SystemTimers } from "../../io/system-timers.ts";
import { END_SIGNALS, onSignals } from "../program/signals.ts";
import { HeldProcesses, signalPid } from "./held-processes.ts";

/** What `kvcli` tells its guard. */
export type GuardOrder =
  | { readonly kind: "started"; readonly pid: number }
  /** The lease surely lasts until then, on the clock of `bootMs`; `marginMs` before it the command has to end. */
  | { readonly kind: "held"; readonly untilMs: number; readonly marginMs: number }
  | { readonly kind: "signal"; readonly name: NodeJS.Signals }
  /** The lock is lost: the command has to end now. */
  | { readonly kind: "lost" }
  /** The command itself has ended. */
  | { readonly kind: "finished" };

export interface GuardReady {
  readonly kind: "ready";
}

/** The guard's last word. */
export interface GuardReport {
  readonly kind: "ended";
  /** Whether the lease was too close to its end for the command to go on. */
  readonly isOverdue: boolean;
  /** What still ran after the command itself had ended, and was ended: `sleep (4711)`. */
  readonly leftovers: readonly string[];
}

/** For processes that get SIGTERM; then SIGKILL follows. */
const GRACE_MS = 5_000;
/** What a command leaves running gets so long to end by itself: the `tee` at the end of its output, for example. */
const SETTLE_MS = 2_000;
const LOOK_MS = 50;

/**
 * Ends a held command with everything that it started, before its lock can go to another. A process of its own, because
 * `kvcli` itself may be killed or stopped: then its silence is the order.
 */
class HeldGuard {
  readonly #processes: HeldProcesses;
  readonly #timers = new SystemTimers();
  #untilMs = Number.POSITIVE_INFINITY;
  #marginMs = 0;
  #overdue: Timer | undefined;
  #isOverdue = false;
  #isEnding = false;
  #leftovers: readonly string[] = [];

  constructor(mark: string) {
    this.#processes = new HeldProcesses(mark);
  }

  take(order: GuardOrder): void {
    switch (order.kind) {
      case "started":
        this.#processes.add(order.pid);
        break;
      case "held":
        this.#untilMs = order.untilMs;
        this.#marginMs = order.marginMs;
        this.#overdue?.cancel();
        this.#overdue = this.#timers.after(Math.max(0, order.untilMs - order.marginMs - bootMs()), () =>
          this.#checkTime(),
        );
        break;
      case "signal":
        this.#processes.signal(order.name);
        break;
      case "lost":
        void this.end();
        break;
      case "finished":
        void this.#settle();
        break;
    }
  }

  /** Ends all of them; resolves when none is left, and the holder is told. */
  async end(): Promise<void> {
    if (this.#isEnding) return;
    this.#isEnding = true;
    const killAtMs = bootMs() + GRACE_MS;
    const told = new Set<number>();
    for (let left = this.#processes.running(); left.length > 0; left = this.#processes.running()) {
      // What another user's processes do is out of reach, and the lock is held no longer.
      if (!process.connected && bootMs() > killAtMs + GRACE_MS) break;
      const isTime = bootMs() >= Math.min(killAtMs, this.#untilMs);
      for (const { pid } of left) {
        if (isTime) signalPid(pid, "SIGKILL");
        if (told.has(pid)) continue;
        told.add(pid);
        signalPid(pid, "SIGTERM");
        // A stopped process takes no other signal.
        signalPid(pid, "SIGCONT");
      }
      await pause(LOOK_MS);
    }
    const report: GuardReport = { kind: "ended", isOverdue: this.#isOverdue, leftovers: this.#leftovers };
    if (process.connected) process.send?.(report, () => process.exit());
    else process.exit();
  }

  /** Later orders that wait behind this timer, after a pause of the machine, count first. */
  #checkTime(): void {
    this.#timers.soon(() => {
      if (this.#isEnding || bootMs() < this.#untilMs - this.#marginMs) return;
      this.#isOverdue = true;
      void this.end();
    });
  }

  async #settle(): Promise<void> {
    const endMs = bootMs() + SETTLE_MS;
    while (!this.#isEnding && bootMs() < endMs && this.#processes.running().length > 0) await pause(LOOK_MS);
    if (!this.#isEnding)
      this.#leftovers = this.#processes.running().map(({ name, pid }) => `${name} (${pid})`);
    await this.end();
  }
}

const guard = new HeldGuard(process.argv[2] ?? "");
// They are meant for the command; the guard outlives it.
onSignals(END_SIGNALS, () => undefined);
process.on("message", (order: GuardOrder) => guard.take(order));
// A command that was just being started has its mark a moment later.
process.on("disconnect", () => void pause(LOOK_MS).then(() => guard.end()));
// The command is started only now: nobody would end it if its holder were killed before.
process.send?.({ kind: "ready" } satisfies GuardReady);
