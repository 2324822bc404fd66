import { constants } from "node:os";
import { IS_UNDER_NOHUP } from "./nohup.ts";

declare const brand: unique symbol;
/** A process's exit code, as a shell reports it. */
export type ShellStatus = number & { readonly [brand]: "ShellStatus" };

export type EndSignal = "SIGINT" | "SIGTERM" | "SIGHUP";

/** Termination signals. A terminal sends SIGHUP when it is closed. */
export const END_SIGNALS: readonly EndSignal[] = IS_UNDER_NOHUP
  ? ["SIGINT", "SIGTERM"]
  : ["SIGINT", "SIGTERM", "SIGHUP"];

/** The signals that have a service-specific meaning, such as reload. */
export const SERVICE_SIGNALS: readonly NodeJS.Signals[] = IS_UNDER_NOHUP
  ? ["SIGUSR1", "SIGUSR2", "SIGHUP"]
  : ["SIGUSR1", "SIGUSR2"];

/** Handles the signals in place of their default action, until the returned function is called. */
export function onSignals<Name extends NodeJS.Signals>(
  names: readonly Name[],
  handle: (name: Name) => void,
): () => void {
  for (const name of names) process.on(name, handle);
  return () => {
    for (const name of names) process.off(name, handle);
  };
}

export function ignoreSignals(names: readonly NodeJS.Signals[]): Disposable {
  return { [Symbol.dispose]: onSignals(names, () => undefined) };
}

/**
 * Keeps SIGTERM fatal while other listeners come and go, until the returned function is called. Node drops a signal that has
 * arrived when its last listener is removed.
 */
export function keepSigtermFatal(): () => void {
  const release = onSignals(["SIGTERM"], (signal) => {
    release();
    process.kill(process.pid, signal);
  });
  return release;
}

/** `end` is the process's exit code, or the signal that killed it. */
export function statusOf(end: number | NodeJS.Signals): ShellStatus {
  return (typeof end === "number" ? end : 128 + constants.signals[end]) as ShellStatus;
}

/**
 * Catches termination signals until it is disposed, so that the caller can clean up first. A second Ctrl-C terminates the
 * process immediately.
 */
export class EndSignals {
  readonly #over = new AbortController();
  readonly #listeners = new Set<(name: EndSignal) => void>();
  #first: EndSignal | undefined;
  readonly #onSignal = (name: EndSignal): void => {
    this.#first ??= name;
    process.off("SIGINT", this.#onSignal);
    this.#over.abort();
    for (const listen of this.#listeners) listen(name);
  };
  readonly #release: () => void;

  constructor(names = END_SIGNALS) {
    this.#release = onSignals(names, this.#onSignal);
  }

  [Symbol.dispose](): void {
    this.#release();
  }

  /** Aborted by the first signal. */
  get signal(): AbortSignal {
    return this.#over.signal;
  }

  /** The exit code for the first signal received, if any. */
  get status(): ShellStatus | undefined {
    return this.#first === undefined ? undefined : statusOf(this.#first);
  }

  /** Calls `listen` for each subsequent signal, until the returned function is called. The next Ctrl-C counts as the first. */
  each(listen: (name: EndSignal) => void): () => void {
    process.off("SIGINT", this.#onSignal);
    process.on("SIGINT", this.#onSignal);
    this.#listeners.add(listen);
    return () => void this.#listeners.delete(listen);
  }
}

/** Every program calls this first. Otherwise SIGUSR1 would start Node's debugger, which any local user can reach. */
export function setSignalDefaults(): void {
  onSignals(IS_UNDER_NOHUP ? ["SIGUSR1", "SIGHUP"] : ["SIGUSR1"], () => undefined);
  obeySignalsAsFirstProcess();
}

/**
 * Lets signals terminate this process even when it is PID 1, as in a container. The kernel ignores unhandled signals
 * for PID 1, so Ctrl-C would have no effect and every stop would have to be forced.
 */
function obeySignalsAsFirstProcess(): void {
  if (process.pid !== 1) return;
  // The prompt emits SIGINT without a name to cancel a command; that is not a real signal.
  onSignals([...END_SIGNALS, "SIGQUIT"], (name?: NodeJS.Signals) => {
    if (name !== undefined && process.listenerCount(name) === 1) process.exit(statusOf(name));
  });
}

/** Handles Ctrl-Z: calls `before`, stops the process group, and calls `after` once the process continues. */
export function onSuspend(before: () => void, after: () => void): Suspension {
  const suspend = (): void => {
    before();
    release();
    // The process stops inside this call. Without a shell that has job control, it continues immediately.
    process.kill(0, "SIGTSTP");
    process.on("SIGTSTP", suspend);
    after();
  };
  const release = onSignals(["SIGTSTP"], suspend);
  return { suspend, release };
}

export interface Suspension {
  /** For a terminal in raw mode, where Ctrl-Z arrives as a key and not as a signal. */
  suspend(): void;
  release(): void;
}

/** Runs `work` with a promise that Ctrl-C resolves. Returns whether Ctrl-C was pressed. */
export async function untilInterrupted(
  work: (interrupt: Promise<"interrupted">) => Promise<void>,
): Promise<boolean> {
  let isInterrupted = false;
  let onSignal: () => void = () => undefined;
  const interrupt = new Promise<"interrupted">((resolve) => {
    onSignal = () => {
      isInterrupted = true;
      resolve("interrupted");
    };
  });
  // A second Ctrl-C has no listener and terminates the process immediately.
  process.once("SIGINT", onSignal);
  try {
    await work(interrupt);
  } finally {
    process.off("SIGINT", onSignal);
  }
  return isInterrupted;
}
