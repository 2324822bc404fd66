import { readdirSync, readFileSync } from "node:fs";
import { type ProcessStat, readStat } from "../../dev/process-identity.ts";

/** The marks of all held commands that a process runs below, separated by blanks. */
export const MARKS_VARIABLE = "KVD_HELD_BY";

interface HeldProcess extends ProcessStat {
  readonly pid: number;
}

/**
 * All processes that a command has started, however far down. A process group would not do: a shell with job control
 * makes a group for each job, a daemon leaves its session, and a command in a group of its own would lose the terminal.
 * Each process is known by the mark in the environment that it was started with, or by its parent.
 */
export class HeldProcesses {
  readonly #mark: string;
  /** Start times by pid, of processes that were found before: they may have lost their parent since. */
  readonly #known = new Map<number, number>();

  constructor(mark: string) {
    this.#mark = mark;
  }

  /** Counts the command itself in: one that runs as another user does not show its environment. */
  add(pid: number): void {
    const stat = readStat(pid);
    if (stat !== undefined) this.#known.set(pid, stat.startTicks);
  }

  /** Those that live now. */
  running(): readonly HeldProcess[] {
    const all = livingProcesses();
    const found = new Map<number, HeldProcess>();
    for (const each of all) {
      if (this.#known.get(each.pid) === each.startTicks || isMarked(each.pid, this.#mark))
        found.set(each.pid, each);
    }
    // A process below a found one may come before it in the list.
    for (let before = -1; before < found.size; ) {
      before = found.size;
      for (const each of all) if (found.has(each.parent)) found.set(each.pid, each);
    }
    for (const { pid, startTicks } of found.values()) this.#known.set(pid, startTicks);
    return [...found.values()];
  }

  /** Passes a signal on to all of them. Ctrl-C at a terminal has reached the group in its foreground already. */
  signal(name: NodeJS.Signals): void {
    for (const { pid, group, foregroundGroup } of this.running()) {
      if (name !== "SIGINT" || group !== foregroundGroup) signalPid(pid, name);
    }
  }
}

/** Signals a process that may be gone, or belong to another user. */
export function signalPid(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch {
    // What cannot be signalled is waited for.
  }
}

function livingProcesses(): readonly HeldProcess[] {
  const pids = readdirSync("/proc").map(Number).filter(Number.isInteger);
  return pids.flatMap((pid) => {
    const stat = readStat(pid);
    return stat === undefined ? [] : [{ pid, ...stat }];
  });
}

function isMarked(pid: number, mark: string): boolean {
  try {
    return readFileSync(`/proc/${pid}/environ`).includes(mark);
  } catch {
    return false;
  }
}
