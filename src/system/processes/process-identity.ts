import { readFileSync } from "node:fs";

/** Uniquely identifies a process, even though pids are reused. `startTicks` is its start time in clock ticks since boot. */
export interface ProcessIdentity {
  readonly pid: number;
  readonly startTicks: number;
}

export type ProcessState = "running" | "paused" | "stopped";

/** Process information from /proc. */
export interface ProcessStat {
  readonly name: string;
  readonly letter: string;
  readonly parent: number;
  readonly group: number;
  /** The terminal's foreground process group; -1 without a terminal. */
  readonly foregroundGroup: number;
  readonly startTicks: number;
}

/** Identifies the process that currently has this PID. Undefined when there is none. */
export function identify(pid: number): ProcessIdentity | undefined {
  const stat = readStat(pid);
  return stat === undefined ? undefined : { pid, startTicks: stat.startTicks };
}

export function stateOf(identity: ProcessIdentity | undefined): ProcessState {
  const stat = identity === undefined ? undefined : readStat(identity.pid);
  if (stat === undefined || stat.startTicks !== identity?.startTicks) return "stopped";
  return stat.letter === "T" ? "paused" : "running";
}

/** Signals exactly this process. Returns false if it has exited, since its PID may have been reused. */
export function signalProcess(identity: ProcessIdentity | undefined, signal: NodeJS.Signals): boolean {
  if (identity === undefined || stateOf(identity) === "stopped") return false;
  try {
    return process.kill(identity.pid, signal);
  } catch {
    return false;
  }
}

/** Reads /proc/PID/stat. Undefined if the process has exited, even if it is still a zombie. */
export function readStat(pid: number): ProcessStat | undefined {
  let text: string;
  try {
    text = readFileSync(`/proc/${pid}/stat`, "utf8");
  } catch {
    return undefined;
  }
  // The command's name is in parentheses and may contain anything; the fields after it are numbered from 3.
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  const letter = fields[0] ?? "Z";
  // The state field reflects only the main thread. Files and locks are held until the last thread exits.
  if (letter === "X" || (letter === "Z" && Number(fields[17]) <= 1)) return undefined;
  return {
    name: text.slice(text.indexOf("(") + 1, text.lastIndexOf(")")),
    letter,
    parent: Number(fields[1]),
    group: Number(fields[2]),
    foregroundGroup: Number(fields[5]),
    startTicks: Number(fields[19]),
  };
}
