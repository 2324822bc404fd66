import { readdirSync, readFileSync } from "node:fs";
import { type ProcessStat, readStat } from "./process-identity.ts";

/** Holds the space-separated marks of all held commands that a process descends from. */
export const MARKS_VARIABLE = "KVD_HELD_BY";

interface HeldProcess extends ProcessStat {
  readonly pid: number;
}

/**
 * Tracks all descendants of a command, by a mark in their environment or by their parent. A process group is not
 * enough: a job control shell creates a group per job, a daemon leaves its session, and a command in its own group
 * would lose the terminal.
 */
export class HeldProcesses {
  readonly #mark: string;
  /** Start times by pid of processes found earlier, which may have been orphaned since. */
  readonly #known = new Map<number, number>();

  constructor(mark: string) {
    this.#mark = mark;
  }

  /** Adds the command itself, whose environment is unreadable if it runs as another user. */
  add(pid: number): void {
    const stat = readStat(pid);
    if (stat !== undefined) this.#known.set(pid, stat.startTicks);
  }

  running(): readonly HeldProcess[] {
    const all = livingProcesses();
    const found = new Map<number, HeldProcess>();
    for (const each of all) {
      if (this.#known.get(each.pid) === each.startTicks || isMarked(each.pid, this.#mark))
        found.set(each.pid, each);
    }
    // A child may be listed before its parent.
    for (let before = -1; before < found.size;) {
      before = found.size;
      for (const each of all) if (found.has(each.parent)) found.set(each.pid, each);
    }
    for (const { pid, startTicks } of found.values()) this.#known.set(pid, startTicks);
    return [...found.values()];
  }
}

/** Signals a process that may be gone, or belong to another user. */
export function signalPid(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch {
    // The guard waits for a process that it cannot signal.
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
