import type { Fatal, Timers } from "../../base/seams.ts";
import type { RowOperation } from "../format/record.ts";
import { HangGuard } from "./hang-guard.ts";
import { failStop, type LmdbEnvironment } from "./lmdb-environment.ts";

/**
 * Ends the process when the commit fails or hangs. It is never tried again, and the environment is not closed, which
 * could hang.
 */
export async function commitOrFail(
  { environment }: { readonly environment: Pick<LmdbEnvironment, "commit"> },
  { fatal, timers }: { readonly fatal: Fatal; readonly timers: Timers },
  operations: readonly RowOperation[],
  what: "log" | "state" = "log",
): Promise<void> {
  const guard = new HangGuard(timers, fatal, what);
  guard.begin();
  try {
    await environment.commit(operations);
  } catch (error) {
    failStop(what, fatal, error);
  } finally {
    guard.stop();
  }
}
