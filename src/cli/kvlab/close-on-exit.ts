import { END_SIGNALS, onSignals } from "../shared/program/signals.ts";
import type { Terminal } from "../shared/terminal/terminal.ts";

/** A resource that would outlive this process unless it is closed. */
export interface Closable {
  close(): Promise<void>;
}

/**
 * Closes the open resource before this process exits on a signal or on lost output. The first reason to exit
 * decides the status; later ones are ignored.
 */
export class CloseOnExit {
  #open: Promise<Closable> | undefined;
  #isEnding = false;
  readonly #onSignal = (signal: NodeJS.Signals): void => {
    void this.#end(() => process.kill(process.pid, signal));
  };

  /** Restores the default action of the signals. */
  readonly release = onSignals(END_SIGNALS, this.#onSignal);

  constructor(terminal: Terminal) {
    terminal.whenOutputLost((status) => void this.#end(() => process.exit(status)));
  }

  /** Runs `act` on the resource, then closes it. Never resolves if the process is exiting by then. */
  async use<T extends Closable, R>(opening: Promise<T>, act: (open: T) => Promise<R>): Promise<R> {
    this.#open = opening;
    try {
      const open = await opening;
      return await act(open).finally(() => open.close());
    } finally {
      // The caller would go on to open the next resource.
      if (this.#isEnding) await new Promise(() => undefined);
      this.#open = undefined;
    }
  }

  /** Waits for a resource that is still opening, closes it, and exits. */
  async #end(exit: () => void): Promise<void> {
    if (this.#isEnding) return;
    this.#isEnding = true;
    try {
      await (await this.#open)?.close();
    } catch {
      // The process exits even if opening or closing failed.
    }
    this.release();
    exit();
  }
}
