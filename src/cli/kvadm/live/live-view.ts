import { KvdError } from "../../../core/base/errors.ts";
import { SystemTimers } from "../../../system/io/system-timers.ts";
import type { Suspension } from "../../../system/processes/signals.ts";
import { EndSignals, onSignals, onSuspend } from "../../../system/processes/signals.ts";
import type { ExitCode } from "../../shared/program/exit-codes.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import type { Terminal } from "../../shared/terminal/terminal.ts";
import { ENTER_SCREEN, LEAVE_SCREEN, repainted } from "./screen.ts";

/** The content of a live view, which is refreshed periodically. */
export interface LiveSubject {
  /** Fetches fresh data. */
  look(): Promise<void>;
  /** Renders the latest data as newline-terminated lines, within `columns` if possible. */
  text(columns: number): string;
  /** The refresh interval. */
  readonly periodMs: number;
  /** Help text for any additional key bindings, such as `s sort`. */
  readonly keys: string;
  /** Handles a key that the view itself does not use. */
  onKey(key: string): void;
}

type State =
  | { readonly kind: "shown" }
  | { readonly kind: "paused" }
  | { readonly kind: "ended"; readonly status: ExitCode };

/** Whether stdout is a terminal that can move its cursor. */
export function canShowLive({ isOutputTty, environment }: Terminal): boolean {
  return isOutputTty && environment["TERM"] !== "dumb";
}

/**
 * Shows `subject` full-screen until `q` (exit code 0) or a signal (its exit code), then restores the terminal. Rejects if
 * the first refresh fails; later failures are shown on the screen.
 */
export async function showLive(
  terminal: Terminal,
  subject: LiveSubject,
  timeUp?: AbortSignal,
): Promise<ExitCode> {
  await subject.look();
  using interruption = new EndSignals();
  const view = new LiveView(terminal, subject);
  const onSignal = (): void => view.end(interruption.status ?? EXIT_CODES.interrupted);
  interruption.signal.addEventListener("abort", onSignal);
  timeUp?.addEventListener("abort", onSignal);
  const status = await view.run();
  timeUp?.throwIfAborted();
  return status;
}

class LiveView {
  readonly #terminal: Terminal;
  readonly #subject: LiveSubject;
  readonly #ended: Promise<void>;
  #onEnd: () => void = () => undefined;
  #wake: () => void = () => undefined;
  #suspension: Suspension | undefined;
  #state: State = { kind: "shown" };
  /** The reason the last refresh failed. */
  #problem: string | undefined;
  /** Stops capturing keys. Undefined while the screen is not shown. */
  #release: (() => void) | undefined;

  constructor(terminal: Terminal, subject: LiveSubject) {
    this.#terminal = terminal;
    this.#subject = subject;
    this.#ended = new Promise((resolve) => {
      this.#onEnd = resolve;
    });
  }

  end(status: ExitCode): void {
    this.#state = { kind: "ended", status };
    this.#wake();
    this.#onEnd();
  }

  async run(): Promise<ExitCode> {
    // Leave the alternate screen on any exit, so that the last messages stay visible.
    const endings = ["exit", "uncaughtExceptionMonitor"] as const;
    for (const event of endings) process.on(event, this.#leave);
    this.#suspension = onSuspend(this.#leave, () => this.#enter());
    const releaseResize = onSignals(["SIGWINCH"], this.#paint);
    try {
      this.#enter();
      return await this.#loop();
    } finally {
      this.#leave();
      releaseResize();
      this.#suspension.release();
      for (const event of endings) process.off(event, this.#leave);
    }
  }

  async #loop(): Promise<ExitCode> {
    for (;;) {
      await this.#wait();
      if (this.#state.kind === "shown") await this.#look();
      // A key press may have changed the state meanwhile.
      const state = this.#state as State;
      if (state.kind === "ended") return state.status;
      this.#paint();
    }
  }

  /** Waits until the next refresh is due or the state changes. No refresh is due while paused. */
  #wait(): Promise<void> {
    if (this.#state.kind === "ended") return this.#ended;
    return new Promise((resolve) => {
      const timer =
        this.#state.kind === "paused" ? undefined : new SystemTimers().after(this.#subject.periodMs, resolve);
      this.#wake = () => {
        timer?.cancel();
        resolve();
      };
    });
  }

  /** `q` must not wait for members that do not respond. */
  async #look(): Promise<void> {
    try {
      await Promise.race([this.#subject.look(), this.#ended]);
      this.#problem = undefined;
    } catch (error) {
      if (!(error instanceof KvdError)) throw error;
      this.#problem = error.failure.message;
    }
  }

  readonly #paint = (): void => {
    const { columns, rows } = { columns: this.#terminal.outputColumns(), rows: this.#terminal.outputRows() };
    const problem = this.#problem === undefined ? "" : `${this.#problem}\n\n`;
    const paused = this.#state.kind === "paused" ? "PAUSED  " : "";
    const keys = this.#terminal.isInputTty ? `q quit  p pause  ${this.#subject.keys}` : "Ctrl-C quits";
    const foot = `${paused}${keys}`.trimEnd();
    this.#terminal.out(repainted(`${problem}${this.#subject.text(columns)}`, foot, { columns, rows }));
  };

  #enter(): void {
    const { isInputTty } = this.#terminal;
    this.#release = isInputTty ? this.#terminal.typedKeys((key) => this.#onKey(key)) : () => undefined;
    this.#terminal.out(ENTER_SCREEN);
    this.#paint();
  }

  readonly #leave = (): void => {
    if (this.#release === undefined) return;
    this.#terminal.out(LEAVE_SCREEN);
    this.#release();
    this.#release = undefined;
  };

  #onKey(key: string): void {
    switch (key) {
      case "q":
        return this.end(EXIT_CODES.done);
      case "ctrl-c":
        return this.end(EXIT_CODES.interrupted);
      case "ctrl-z":
        return this.#suspension?.suspend();
      case "p":
      case " ":
        this.#state = { kind: this.#state.kind === "paused" ? "shown" : "paused" };
        this.#wake();
        break;
      default:
        this.#tell(key);
    }
    this.#paint();
  }

  #tell(key: string): void {
    const { periodMs } = this.#subject;
    this.#subject.onKey(key);
    // Apply a new interval immediately, since the old one may be long.
    if (this.#subject.periodMs !== periodMs) this.#wake();
  }
}
