import { constants } from "node:os";

/** Each ends a process that does not listen for it. */
const END_SIGNALS = ["SIGHUP", "SIGINT", "SIGQUIT", "SIGTERM"] as const;

/**
 * Has those signals end this process when it is the first of a container, too. The kernel keeps from such a process
 * every signal that it does not listen for, so Ctrl-C would do nothing, and each stop would wait to be forced.
 */
export function obeySignalsAsFirstProcess(): void {
  if (process.pid !== 1) return;
  for (const signal of END_SIGNALS) {
    // Without a name it is no signal but the prompt, which tells a command of Ctrl-C.
    process.on(signal, (name?: NodeJS.Signals) => {
      const isOnlyListener = process.listenerCount(signal) === 1;
      if (name !== undefined && isOnlyListener) process.exit(128 + constants.signals[signal]);
    });
  }
}
