import { closeSync, openSync } from "node:fs";
import type { Log } from "../../node/log.ts";

/**
 * Takes the signals by which log rotation asks for new files, which a node does not have: by itself SIGHUP would end it, and
 * SIGUSR1 would have Node listen for a debugger. Resolves when SIGHUP means that the node's terminal is gone.
 */
export function ignoreRotation(log: Log): Promise<NodeJS.Signals> {
  for (const signal of ["SIGUSR1", "SIGUSR2"] as const)
    process.on(signal, () => log("info", "signal_ignored", { signal }));
  const hadTerminal = hasTerminal();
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
