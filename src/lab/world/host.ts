import type { Clock, Timer, Timers } from "../../core/base/seams.ts";
import { Cpu } from "./cpu.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SeededRandom } from "./seeded-random.ts";

/** The maximum timer delay, as in a real event loop. */
const TIMER_LATE_MS_MAX = 1;

/** Thrown to unwind a process's stack when it is killed, so that none of its code runs afterward. */
export class ProcessKilled extends Error {
  override readonly name = "ProcessKilled";
}

/** A periodic timer is rearmed each time it fires. */
class HostTimer implements Timer {
  readonly action: () => void;
  readonly fire: () => void;
  isCancelled = false;
  /** Its next event in the scheduler. */
  scheduled: Timer | undefined;
  /**
   * The process generation and the machine's total suspend time when it was last armed. `dueMs` is when the scheduler
   * first fired it.
   */
  life = 0;
  suspendedMs = 0;
  dueMs: number | undefined;

  constructor(action: () => void, onFire: (timer: HostTimer) => void) {
    this.action = action;
    this.fire = () => onFire(this);
  }

  cancel(): void {
    this.isCancelled = true;
    this.scheduled?.cancel();
  }
}

export type HostState = "down" | "running" | "paused";

export interface HostOptions {
  readonly name: string;
  readonly scheduler: Scheduler;
  readonly random: SeededRandom;
  /** The rate of this machine's monotonic clock relative to virtual time. 1 means no drift. */
  readonly clockRate: number;
  /** Called after a ProcessKilled terminates the process. The host is already down. */
  readonly onKilled: (how: string) => void;
  /** Whether an iteration of this process may settle a promise that the process is awaiting. */
  readonly usesPromises?: () => boolean;
}

/** A single-process machine, with its clocks, timers, and controls to kill or pause the process. */
export class Host implements Clock, Timers {
  readonly name: string;
  readonly processor: Cpu;
  readonly #options: HostOptions;
  readonly #startMs: number;
  #state: HostState = "down";
  /** The current process generation. Events for earlier generations are dropped. */
  #life = 0;
  /** Actions that became due while the process was paused. Timers run before everything else. */
  #heldTimers: (() => void)[] = [];
  #held: (() => void)[] = [];
  /** When the whole machine was suspended; undefined while it runs. */
  #suspendedAtMs: number | undefined;
  /** The total time that the machine has been suspended, in virtual ms. Its clock and timers lag by that much. */
  #suspendedMs = 0;
  #resumedAtMs = Number.NEGATIVE_INFINITY;
  #onWake: (() => void)[] = [];
  #leaptMs = 0;
  #wallMs: number;
  /** Set while a stopping process awaits its own promises. */
  awaitsPromises = false;
  /** The machine is powered off until the next start, so packets are dropped instead of refused. */
  isOff = false;

  constructor(options: HostOptions) {
    this.name = options.name;
    this.processor = new Cpu(options.scheduler);
    this.#options = options;
    this.#startMs = options.random.below(1_000_000);
    this.#wallMs = 1_700_000_000_000 + options.random.below(60_000);
  }

  get state(): HostState {
    return this.#state;
  }

  get life(): number {
    return this.#life;
  }

  nowMs(): number {
    const virtualMs = this.#suspendedAtMs ?? this.processor.nowMs;
    return this.#startMs + this.#leaptMs + (virtualMs - this.#suspendedMs) * this.#options.clockRate;
  }

  wallMs(): number {
    return this.#wallMs + this.processor.nowMs;
  }

  /** The total of the monotonic clock's forward jumps. */
  get leaptMs(): number {
    return this.#leaptMs;
  }

  jumpWallClock(byMs: number): void {
    this.#wallMs += byMs;
  }

  /** Jumps the monotonic clock forward, as after a VM migration, without affecting timers. */
  leap(byMs: number): void {
    this.#leaptMs += byMs;
  }

  /** Starts a process; `main` is its first iteration. */
  start(main: () => void): void {
    this.#state = "running";
    this.#life++;
    this.isOff = false;
    this.awaitsPromises = false;
    this.#execute(main);
  }

  /** Acts like SIGKILL. Does nothing if the process is down. */
  kill(): void {
    this.#state = "down";
    this.#life++;
    this.#wake();
    this.#heldTimers = [];
    this.#held = [];
  }

  /** Acts like SIGSTOP: the process stops, and its clocks keep running. */
  pause(): void {
    if (this.#state === "running") this.#state = "paused";
  }

  /** Suspends the machine, and its monotonic clock with it, until `resume`. */
  suspend(): void {
    if (this.#state !== "running") return;
    this.pause();
    this.#suspendedAtMs = this.#options.scheduler.nowMs;
  }

  /** The virtual time since a pause or a suspension last ended. */
  get sinceResumeMs(): number {
    return this.#options.scheduler.nowMs - this.#resumedAtMs;
  }

  /** Resumes the process like SIGCONT: overdue timers run first, then queued input. */
  resume(): void {
    if (this.#state !== "paused") return;
    this.#state = "running";
    this.#resumedAtMs = this.#options.scheduler.nowMs;
    this.#wake();
    const held = [...this.#heldTimers, ...this.#held];
    this.#heldTimers = [];
    this.#held = [];
    const { scheduler } = this.#options;
    for (const action of held) scheduler.after(0, this.#inThisLife(action));
  }

  after(delayMs: number, action: () => void): Timer {
    return this.#set(this.#newTimer(action), delayMs);
  }

  /** A promise-based sleep for code running in this process. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.after(ms, () => {
        this.#options.scheduler.notePromises();
        resolve();
      });
    });
  }

  every(periodMs: number, action: () => void): Timer {
    const timer: HostTimer = this.#newTimer(() => {
      this.#set(timer, periodMs);
      action();
    });
    return this.#set(timer, periodMs);
  }

  soon(action: () => void): void {
    this.#options.scheduler.after(0, this.#inThisLife(action));
  }

  /** Runs `action` as an iteration of this process after `delayMs`, unless the process has ended by then. */
  deliver(delayMs: number, action: () => void): void {
    this.#options.scheduler.after(delayMs, this.#inThisLife(action));
  }

  /** Runs `action` as an iteration of this process now, or once it resumes. */
  iterate(action: () => void, kind: "input" | "callback" = "input"): void {
    if (this.#state === "paused") this.#held.push(action);
    else if (this.processor.isBusy) {
      const life = this.#life;
      this.processor.defer(kind, () => life === this.#life && this.#execute(action));
    } else this.#execute(action);
  }

  #wake(): void {
    if (this.#suspendedAtMs === undefined) return;
    this.#suspendedMs += this.#options.scheduler.nowMs - this.#suspendedAtMs;
    this.#suspendedAtMs = undefined;
    const due = this.#onWake;
    this.#onWake = [];
    for (const action of due) action();
  }

  #inThisLife(action: () => void): () => void {
    const life = this.#life;
    return () => {
      if (life === this.#life) this.iterate(action, "callback");
    };
  }

  #newTimer(action: () => void): HostTimer {
    return new HostTimer(action, (timer) => this.#onFire(timer));
  }

  #set(timer: HostTimer, delayMs: number): Timer {
    const { scheduler, random, clockRate } = this.#options;
    const lateMs = random.fraction() * TIMER_LATE_MS_MAX;
    timer.life = this.#life;
    timer.suspendedMs = this.#suspendedMs;
    timer.dueMs = undefined;
    timer.scheduled = scheduler.after(delayMs / clockRate + lateMs, timer.fire);
    return timer;
  }

  #onFire(timer: HostTimer): void {
    if (timer.isCancelled) return;
    const { scheduler } = this.#options;
    timer.dueMs ??= scheduler.nowMs;
    const lackingMs = this.#suspendedMs - timer.suspendedMs;
    if (this.#suspendedAtMs !== undefined) this.#onWake.push(timer.fire);
    else if (lackingMs === 0) this.#onDue(timer);
    else scheduler.at(timer.dueMs + lackingMs, () => this.#onDue(timer));
  }

  #onDue(timer: HostTimer): void {
    // An in-memory stream can still call into a killed process, which may then set a timer.
    const isKilled = this.#state === "down" && this.#life > 0;
    if (timer.isCancelled || timer.life !== this.#life || isKilled) return;
    const action = (): unknown => timer.isCancelled || timer.action();
    if (this.#state === "paused") this.#heldTimers.push(action);
    else this.iterate(action, "callback");
  }

  #execute(action: () => void): void {
    if (this.#options.usesPromises?.() || this.awaitsPromises) this.#options.scheduler.notePromises();
    try {
      action();
    } catch (thrown) {
      if (!(thrown instanceof ProcessKilled)) throw thrown;
      if (this.#state === "down") return;
      this.kill();
      this.#options.onKilled(thrown.message);
    }
  }
}

/** A client machine. Its clock is accurate, and it has no crash points. */
export function clientHost(
  name: string,
  scheduler: Scheduler,
  random: SeededRandom,
  usesPromises = (): boolean => true,
): Host {
  return new Host({ name, scheduler, random, clockRate: 1, usesPromises, onKilled: () => undefined });
}
