import { type ChildProcess, spawn } from "node:child_process";
import { localError } from "../../core/base/program-error.ts";
import { bootMs } from "../io/system-clock.ts";
import { SystemTimers } from "../io/system-timers.ts";
import { GroupWitness } from "./group-witness.ts";
import type { GuardOrder } from "./held-guard.ts";
import { MARKS_VARIABLE, signalPid } from "./held-processes.ts";
import { inheritingNohup } from "./nohup.ts";
import { type EndSignals, onSignals, SERVICE_SIGNALS, type ShellStatus, statusOf } from "./signals.ts";
import { SupervisedGuard } from "./supervised-guard.ts";

/** The longest interval between checks of the lease's remaining time. */
const LOOK_MS_MAX = 1_000;
const LOOKS_PER_TTL = 30;
/** The command is stopped when this fraction of the lease remains, capped at MARGIN_MS_MAX. */
const MARGIN_SHARE = 0.2;
const MARGIN_MS_MAX = 5_000;

export interface HeldCommand {
  /** The program and its arguments; not empty. */
  readonly words: readonly string[];
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Aborted when the command must stop. */
  readonly lost: AbortSignal;
  /** Guaranteed remaining lock time, in ms. Absent if the command runs without a lock. */
  readonly heldForMs?: () => number;
  readonly interruption: EndSignals;
  /** The signals to pass on that do not end the command; by default `SERVICE_SIGNALS`. */
  readonly serviceSignals?: readonly NodeJS.Signals[];
  /** Whether the command's children may keep running without the lock after it exits normally. */
  readonly leavesRunning: boolean;
  readonly onGuardReplaced: (signal: NodeJS.Signals) => void;
}

export interface HeldEnd {
  readonly status: ShellStatus;
  /** Whether it was terminated because its lease was not confirmed in time. */
  readonly isOverdue: boolean;
  /** Leftover processes that were terminated. */
  readonly leftovers: readonly string[];
}

/**
 * Runs a command with inherited stdio, and resolves once it and all its descendants have exited. A guard process
 * terminates them before the lease can expire, even if this process is killed or stopped.
 */
export async function runHeld(command: HeldCommand): Promise<HeldEnd> {
  const guard = new SupervisedGuard(command.onGuardReplaced);
  try {
    await guard.ready;
    if (command.lost.aborted || command.interruption.status !== undefined) return notStarted(command);
    return await runGuarded(command, guard);
  } finally {
    guard.disconnect();
  }
}

async function runGuarded(command: HeldCommand, guard: SupervisedGuard): Promise<HeldEnd> {
  const tell = (order: GuardOrder): void => guard.tell(order);
  // Do this before starting the command, because this process may be killed or stopped right afterward.
  const stopSending = command.heldForMs && sendDeadlines(command.heldForMs, tell);
  const onLost = (): void => tell({ kind: "lost" });
  command.lost.addEventListener("abort", onLost, { once: true });
  let witness: GroupWitness | undefined;
  let stopTelling: (() => void) | undefined;
  try {
    const child = started(command, guard.mark);
    if (child.pid !== undefined) tell({ kind: "started", pid: child.pid });
    // It starts after the command, so that it cannot receive a signal that the command has missed.
    witness = new GroupWitness();
    stopTelling = command.interruption.each(async (name) =>
      tell({ kind: "signal", name, hasReachedGroup: (await witness?.hasReceived(name)) === true }),
    );
    // These signals go only to the command, because they would kill its workers.
    const stopForwarding = onSignals(
      command.serviceSignals ?? SERVICE_SIGNALS,
      (name) => child.pid !== undefined && signalPid(child.pid, name),
    );
    const status = await ended(child, command.words[0] ?? "").finally(stopForwarding);
    if (command.leavesRunning && !command.lost.aborted && command.interruption.status === undefined) {
      guard.dismiss();
      return { status, isOverdue: false, leftovers: [] };
    }
    tell({ kind: "finished" });
    const { isOverdue, leftovers } = await guard.report;
    return { status, isOverdue, leftovers };
  } finally {
    witness?.close();
    stopTelling?.();
    stopSending?.();
    command.lost.removeEventListener("abort", onLost);
  }
}

function notStarted({ interruption }: HeldCommand): HeldEnd {
  return { status: interruption.status ?? statusOf(0), isOverdue: false, leftovers: [] };
}

function started({ words, environment }: HeldCommand, mark: string): ChildProcess {
  const [program = "", ...args] = words;
  const marks = [environment[MARKS_VARIABLE], mark].filter((each) => each !== undefined).join(" ");
  const env = { ...environment, [MARKS_VARIABLE]: marks };
  return spawn(...inheritingNohup(program, args), { stdio: "inherit", env });
}

/** Sends the guard the lease's deadline, now and after each extension, until the returned function is called. */
function sendDeadlines(heldForMs: () => number, tell: (order: GuardOrder) => void): () => void {
  const ttlMs = heldForMs();
  const marginMs = Math.min(ttlMs * MARGIN_SHARE, MARGIN_MS_MAX);
  let toldMs = 0;
  const look = (): void => {
    const untilMs = bootMs() + heldForMs();
    // Ignore rounding noise. A lost lease is reported separately.
    if (untilMs < toldMs + marginMs / 10) return;
    toldMs = untilMs;
    tell({ kind: "held", untilMs, marginMs });
  };
  look();
  const looking = new SystemTimers().every(Math.min(ttlMs / LOOKS_PER_TTL, LOOK_MS_MAX), look);
  return () => looking.cancel();
}

function ended(child: ChildProcess, program: string): Promise<ShellStatus> {
  return new Promise((resolve, reject) => {
    child.once("error", (error: NodeJS.ErrnoException) => {
      const message = `cannot run '${program}': ${error.code ?? error.message}`;
      reject(localError("command", message, error));
    });
    child.once("exit", (status, signal) => {
      resolve(statusOf(signal ?? status ?? 0));
    });
  });
}
