import { once } from "node:events";
import type { Client } from "../../../client/client.ts";
import type { Lock } from "../../../client/locks/lock.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import { SystemTimers } from "../../../system/io/system-timers.ts";
import { runHeld } from "../../../system/processes/held-command.ts";
import { EndSignals, ignoreSignals, SERVICE_SIGNALS } from "../../../system/processes/signals.ts";
import type { Run } from "../../shared/program/command.ts";
import type { ExitCode } from "../../shared/program/exit-codes.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import { warn } from "../../shared/program/output.ts";
import { timeLimitOf, withClient } from "../../shared/session/session.ts";
import { GRACE_MS, notFinished } from "../../shared/session/time-limit.ts";
import { jobEnvironment, warnOfReplacedGuard } from "./job-environment.ts";

const NOTHING_HELD =
  "there is no command, and the input has ended, so nothing was held: specify a command after --, or hold it with --until-signal";

/** A held lock, or the leadership of an election. */
export interface HeldLock {
  /** Display name for messages. */
  readonly title: string;
  readonly lock: Pick<Lock, "key" | "token" | "leaseId" | "lost" | "heldForMs">;
  readonly release: () => Promise<void>;
}

/**
 * Acquires a lock, holds it while the command `words` runs, and releases it. Without a command, it holds the lock
 * until the input ends. A signal ends both the wait and the hold, and `--timeout` only the wait.
 */
export async function holdDuring(
  run: Run,
  words: readonly string[],
  acquire: (client: Client, signal: AbortSignal) => Promise<HeldLock>,
): Promise<ExitCode> {
  const isService = words.length > 0 || run.args.flag("until-signal");
  const job = { words, inherited: words.length === 0 ? {} : await jobEnvironment(run) };
  using interruption = new EndSignals();
  // A reload signal sent to every instance of a service must not kill the waiting ones.
  using _ignored = ignoreSignals(isService ? SERVICE_SIGNALS : []);
  const inputEnd = new AbortController();
  if (!isService) void run.terminal.whenInputEnds(inputEnd.signal).then(() => inputEnd.abort());
  const end = AbortSignal.any([interruption.signal, inputEnd.signal]);
  const limitMs = timeLimitOf(run);
  const timeUp = new AbortController();
  using _timer =
    limitMs === undefined ? undefined : new SystemTimers().after(limitMs + GRACE_MS, () => timeUp.abort());
  try {
    return await withClient(run, async (client) => {
      const held = await acquire(client, AbortSignal.any([end, timeUp.signal])).catch((error: unknown) => {
        if (inputEnd.signal.aborted && !interruption.signal.aborted) throw usageError(NOTHING_HELD);
        throw timeUp.signal.aborted && !end.aborted ? notFinished(run, error) : error;
      });
      return hold(run, held, { ...job, end }, interruption);
    });
  } catch (error) {
    if (interruption.status !== undefined && !(error instanceof ProgramError)) return interruption.status;
    throw error;
  } finally {
    inputEnd.abort();
  }
}

interface HeldJob {
  readonly words: readonly string[];
  readonly inherited: Run["terminal"]["environment"];
  /** Ends a hold without a command. */
  readonly end: AbortSignal;
}

async function hold(
  run: Run,
  held: HeldLock,
  { words, inherited, end }: HeldJob,
  interruption: EndSignals,
): Promise<ExitCode> {
  const { lock } = held;
  const { lost } = lock;
  let status: ExitCode = EXIT_CODES.done;
  let isOverdue = false;
  try {
    if (words.length === 0) {
      const over = AbortSignal.any([lost, end]);
      if (!over.aborted) await once(over, "abort");
    } else {
      const environment = {
        ...inherited,
        KVD_LOCK: Buffer.from(lock.key).toString(),
        KVD_FENCE: `${lock.token}`,
        KVD_LEASE: `${lock.leaseId}`,
      };
      const heldForMs = (): number => lock.heldForMs;
      const leavesRunning = run.args.flag("leave-running");
      const onGuardReplaced = (signal: string): void => warnOfReplacedGuard(run, signal);
      const command = { words, environment, lost, heldForMs, interruption, leavesRunning, onGuardReplaced };
      const ended = await runHeld(command);
      ({ status, isOverdue } = ended);
      tellLeftovers(run, held, ended.leftovers);
    }
  } finally {
    if (!lost.aborted) await release(run, held);
  }
  if (!lost.aborted && !isOverdue) return words.length === 0 ? (interruption.status ?? status) : status;
  const why =
    lost.reason instanceof Error ? `: ${lost.reason.message}` : ": its lease was not confirmed in time";
  throw new ProgramError(`${held.title} was lost${why}`, { reason: "lost", code: "lost" });
}

function tellLeftovers(run: Run, { title }: HeldLock, leftovers: readonly string[]): void {
  if (leftovers.length === 0) return;
  warn(
    run,
    `terminated ${leftovers.join(", ")}, which the command had left running: ${title} covers all of its child processes. ` +
      "Let the command wait for it, or leave it running with --leave-running",
  );
}

/** If the release fails, the lock is still freed when its lease expires. */
async function release(run: Run, held: HeldLock): Promise<void> {
  try {
    await held.release();
  } catch (error) {
    if (!(error instanceof KvdError)) throw error;
    warn(run, `${held.title} will be released when its lease expires: ${error.message}`);
  }
}
