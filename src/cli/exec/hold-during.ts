import { KvdError } from "../../base/errors.ts";
import type { Lock } from "../../client/lock.ts";
import type { Run } from "../program/command.ts";
import type { ExitCode } from "../program/exit-codes.ts";
import { EXIT_CODES } from "../program/exit-codes.ts";
import { ProgramError } from "../program/program-error.ts";
import type { EndSignals } from "../program/signals.ts";
import { runHeld } from "./held-command.ts";

/** A held lock, or the leadership of an election. */
export type Held = Pick<Lock, "token" | "leaseId" | "lost" | "heldForMs"> & {
  /** Its name in messages. */
  readonly title: string;
  /** The fencing key. */
  readonly keyText: string;
  readonly release: () => Promise<void>;
};

export interface Holding {
  readonly held: Held;
  /** The command to run. Without one, the lock is held until the input ends. */
  readonly words: readonly string[];
  readonly interruption: EndSignals;
}

/** Holds the lock while a command runs, or until the input ends or a signal arrives, then releases it. */
export async function holdDuring(run: Run, { held, words, interruption }: Holding): Promise<ExitCode> {
  const { lost } = held;
  let status: ExitCode = EXIT_CODES.done;
  let isOverdue = false;
  try {
    if (words.length === 0) {
      await run.terminal.whenInputEnds(AbortSignal.any([lost, interruption.signal]));
    } else {
      const environment = {
        KVD_LOCK: held.keyText,
        KVD_FENCE: `${held.token}`,
        KVD_LEASE: `${held.leaseId}`,
      };
      const heldForMs = (): number => held.heldForMs;
      const leavesRunning = run.args.flag("leave-running");
      const command = { words, environment, lost, heldForMs, interruption, leavesRunning };
      const end = await runHeld(command, run.terminal);
      ({ status, isOverdue } = end);
      tellLeftovers(run, held, end.leftovers);
    }
  } finally {
    if (!lost.aborted) await release(run, held);
  }
  if (!lost.aborted && !isOverdue) return words.length === 0 ? (interruption.status ?? status) : status;
  const why =
    lost.reason instanceof Error ? `: ${lost.reason.message}` : ": its lease was not confirmed in time";
  throw new ProgramError(`${held.title} was lost${why}`, { exitCode: EXIT_CODES.lost, code: "lost" });
}

function tellLeftovers(run: Run, { title }: Held, leftovers: readonly string[]): void {
  if (leftovers.length === 0) return;
  run.terminal.err(
    `kvcli: ended ${leftovers.join(", ")}, which the command had left running: ${title} covers all that it starts. ` +
      "Let the command wait for it, or leave it running with --leave-running\n",
  );
}

/** A failed release is only a delay, because the lease expires anyway. */
async function release(run: Run, held: Held): Promise<void> {
  try {
    await held.release();
  } catch (error) {
    if (!(error instanceof KvdError)) throw error;
    run.terminal.err(`kvcli: ${held.title} will be released when its lease expires: ${error.message}\n`);
  }
}
