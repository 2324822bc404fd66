import { libc } from "../../../system/io/kernel/libc.ts";
import { isResolving } from "../../../system/io/system-lookup.ts";

/** How long a finished command waits for lookups whose results it no longer needs. */
const LINGER_MS = 200;

/** Lets the process end with this code, without waiting for a silent name server. */
export function exitWhenDone(code: number): void {
  process.exitCode = code;
  // Once nothing is left to do, this skips the teardown of the heap, which takes a twentieth of a short run.
  process.once("beforeExit", () => process.exit());
  if (!isResolving()) return;
  const timer = setInterval(() => {
    if (!isResolving() || process.stdout.writableLength + process.stderr.writableLength > 0) return;
    try {
      // Even `process.exit` waits for the resolver's threads. This listener runs after all the others.
      process.once("exit", libc()._exit).exit();
    } catch {
      clearInterval(timer);
    }
  }, LINGER_MS).unref();
}
