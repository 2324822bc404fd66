import { closeSync, openSync } from "node:fs";
import { isatty } from "node:tty";
import { onSignals } from "../../system/processes/signals.ts";
import type { Log } from "../runtime/base/log.ts";

/** Resolves with the first signal that stops the daemon. A second one exits immediately, with code 0. */
export function stopSignal(): Promise<NodeJS.Signals> {
  let isStopping = false;
  return new Promise((resolve) => {
    onSignals(["SIGTERM", "SIGINT"], (signal) => {
      if (isStopping) process.exit(0);
      isStopping = true;
      resolve(signal);
    });
  });
}

/**
 * Ignores log rotation signals, since a node has no log files to reopen. By default SIGHUP would kill it and SIGUSR1
 * would open Node's debugger. Resolves if a SIGHUP means that the node's terminal was closed.
 */
export function ignoreRotation(log: Log): Promise<NodeJS.Signals> {
  onSignals(["SIGUSR1", "SIGUSR2"], (signal) => log("info", "signal_ignored", { signal }));
  // `nohup` redirects all three streams away from the terminal.
  const hadTerminal = hasTerminal() && [0, 1, 2].some(isatty);
  return new Promise((resolve) => {
    process.on("SIGHUP", (signal) => {
      if (hadTerminal && !hasTerminal()) resolve(signal);
      else log("info", "signal_ignored", { signal });
    });
  });
}

function hasTerminal(): boolean {
  try {
    closeSync(openSync("/dev/tty", "r"));
    return true;
  } catch {
    return false;
  }
}
