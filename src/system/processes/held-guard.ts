import { uptime } from "node:os";
import type { Timer } from "../../core/base/seams.ts";
import { bootMs } from "../io/system-clock.ts";
import { pause, SystemTimers } from "../io/system-timers.ts";
import { SAME_SIGNAL_MS } from "./group-witness.ts";
import { HeldProcesses, signalPid } from "./held-processes.ts";
import { readStat } from "./process-identity.ts";
import { END_SIGNALS, onSignals, SERVICE_SIGNALS } from "./signals.ts";

/** A message from `kvcli` to its guard. */
export type GuardOrder =
  | { readonly kind: "started"; readonly pid: number }
  /** The lease lasts at least until `untilMs` on the `bootMs` clock. The command gets SIGTERM `marginMs` earlier. */
  | { readonly kind: "held"; readonly untilMs: number; readonly marginMs: number }
  /** `kvcli` has received a signal, and so may the rest of its process group. */
  | { readonly kind: "signal"; readonly name: NodeJS.Signals; readonly hasReachedGroup: boolean }
  /** The lock is lost, so the command must stop immediately. */
  | { readonly kind: "lost" }
  /** The command has exited. */
  | { readonly kind: "finished" };

export interface GuardReady {
  readonly kind: "ready";
}

/** The guard's final message. */
export interface GuardReport {
  readonly kind: "ended";
  /** Whether the command was stopped because the lease was about to expire. */
  readonly isOverdue: boolean;
  /** Processes that outlived the command and were terminated, such as `sleep (4711)`. */
  readonly leftovers: readonly string[];
}

/** The time between SIGTERM and SIGKILL. */
const GRACE_MS = 5_000;
/** SIGKILL is sent with at least this fraction of the margin left, since it can be slow on a busy machine. */
const KILL_SHARE = 0.5;
/** Grace period for leftover processes, such as a `tee` on the command's output. */
const SETTLE_MS = 2_000;
const LOOK_MS = 50;
/** The unit of a process's start time. */
const TICK_MS = 10;

/**
 * Terminates a command and its descendants before its lock can pass to another holder. It runs as a separate process,
 * so that it still acts if `kvcli` is killed or stopped.
 */
class HeldGuard {
  readonly #processes: HeldProcesses;
  readonly #timers = new SystemTimers();
  /** When this process last received each signal. */
  readonly #receivedMs = new Map<NodeJS.Signals, number>();
  /** The processes that are shutting down after a SIGTERM. Many take a second one as the order to quit at once. */
  readonly #terminating = new Set<number>();
  #untilMs = Number.POSITIVE_INFINITY;
  #marginMs = 0;
  #overdue: Timer | undefined;
  #isOverdue = false;
  #isEnding = false;
  #hasStarted = false;
  #commandPid: number | undefined;
  #leftovers: readonly string[] = [];

  constructor(mark: string) {
    this.#processes = new HeldProcesses(mark);
  }

  take(order: GuardOrder): void {
    switch (order.kind) {
      case "started":
        this.#processes.add(order.pid);
        this.#commandPid = order.pid;
        this.#hasStarted = true;
        break;
      case "held":
        this.#untilMs = order.untilMs;
        this.#marginMs = order.marginMs;
        this.#awaitDeadline();
        break;
      case "signal":
        this.#forward(order.name, order.hasReachedGroup);
        break;
      case "lost":
        void this.end();
        break;
      case "finished":
        this.#hasStarted = true;
        void this.#settle();
        break;
    }
  }

  noteSignal(name: NodeJS.Signals): void {
    this.#receivedMs.set(name, bootMs());
  }

  /** Sends a signal to the processes that have not received it yet. */
  #forward(name: NodeJS.Signals, hasReachedGroup: boolean): void {
    const reachedGroup = hasReachedGroup ? readStat(process.ppid)?.group : undefined;
    // The guard has its own session, so a signal that also came here went to every process, as under systemd.
    const sinceMs = bootMs() - (this.#receivedMs.get(name) ?? Number.NEGATIVE_INFINITY);
    const hasReachedAll = hasReachedGroup && sinceMs < 5 * SAME_SIGNAL_MS;
    const signaledTicks = (uptime() * 1000 - 2 * SAME_SIGNAL_MS) / TICK_MS;
    for (const { pid, group, foregroundGroup, startTicks } of this.#processes.running()) {
      // The command has already received the signal, so a process that has just started may be its cleanup.
      const isCleanup = hasReachedGroup && startTicks > signaledTicks && pid !== this.#commandPid;
      if (name === "SIGTERM") this.#terminating.add(pid);
      const isCtrlC = name === "SIGINT" && group === foregroundGroup;
      if (!hasReachedAll && group !== reachedGroup && !isCtrlC && !isCleanup) signalPid(pid, name);
    }
  }

  /** Terminates all the processes, reports to the holder, and exits. Those in `told` get no further SIGTERM. */
  async end(told = new Set<number>()): Promise<void> {
    if (this.#isEnding) return;
    this.#isEnding = true;
    const killAtMs = bootMs() + GRACE_MS;
    for (;;) {
      const left = this.#processes.running();
      // A holder that was suspended just before starting the command will start it on resume.
      if (left.length === 0 && (this.#hasStarted || !process.connected)) break;
      // Give up on processes that cannot be killed, such as another user's: the lock is gone anyway.
      if (!process.connected && bootMs() > killAtMs + GRACE_MS) break;
      const graceLeftMs = Math.min(killAtMs, this.#untilMs - this.#marginMs * KILL_SHARE) - bootMs();
      for (const { pid } of left) {
        if (graceLeftMs <= 0) signalPid(pid, "SIGKILL");
        if (told.has(pid)) continue;
        told.add(pid);
        signalPid(pid, "SIGTERM");
        // A stopped process handles SIGTERM only after it resumes.
        signalPid(pid, "SIGCONT");
      }
      await pause(graceLeftMs > 0 ? Math.min(graceLeftMs, LOOK_MS) : LOOK_MS);
    }
    const report: GuardReport = { kind: "ended", isOverdue: this.#isOverdue, leftovers: this.#leftovers };
    if (process.connected) process.send?.(report, () => process.exit());
    else process.exit();
  }

  #awaitDeadline(): void {
    const leftMs = (): number => this.#untilMs - this.#marginMs - bootMs();
    const check = (): void => {
      if (this.#isEnding) return;
      // The timer may have fired early, or the lease was extended.
      if (leftMs() > 0) return this.#awaitDeadline();
      this.#isOverdue = true;
      void this.end();
    };
    this.#overdue?.cancel();
    // After a system pause, newer messages may be queued behind this timer, so handle them first.
    this.#overdue = this.#timers.after(Math.max(0, leftMs()), () => this.#timers.soon(check));
  }

  async #settle(): Promise<void> {
    const endMs = bootMs() + SETTLE_MS;
    while (!this.#isEnding && bootMs() < endMs && this.#processes.running().length > 0) await pause(LOOK_MS);
    if (!this.#isEnding)
      this.#leftovers = this.#processes.running().map(({ name, pid }) => `${name} (${pid})`);
    await this.end(this.#terminating);
  }
}

const guard = new HeldGuard(process.argv[2] ?? "");
// These signals are meant for the command, which the guard must outlive.
onSignals([...END_SIGNALS, ...SERVICE_SIGNALS], (name) => guard.noteSignal(name));
process.on("message", (order: GuardOrder) => guard.take(order));
// A newly started command's mark becomes visible only after a short delay.
const onOrphaned = (): void => void pause(LOOK_MS).then(() => guard.end());
process.on("disconnect", onOrphaned);
// The command starts only after this message, so it is never unguarded.
process.send?.({ kind: "ready" } satisfies GuardReady, (error: Error | null) => error && onOrphaned());
