import {
  closeSync,
  lstatSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { ProgramError } from "../../core/base/program-error.ts";
import type { ProcessIdentity } from "../../system/processes/process-identity.ts";

const FORMAT = 2;

/** The per-node state that persists between commands. */
export interface NodeEntry {
  readonly id: string;
  /** `HOST:PORT`. */
  readonly endpoint: string;
  /** `HOST:PORT` of its HTTP interface. */
  readonly http: string;
  /** `HOST:PORT` of its etcd listener, if it has one. */
  readonly etcd?: string;
  readonly dir: string;
  readonly log: string;
  /** Undefined before the first start. */
  readonly process: ProcessIdentity | undefined;
}

/** Reads the nodes of the cluster in `dir`, if any. Throws if the file is foreign, or its format is unrecognized. */
export function readState(dir: string): readonly NodeEntry[] | undefined {
  let text: string;
  try {
    for (const path of [dir, pathOf(dir)]) refuseForeign(path);
    text = readFileSync(pathOf(dir), "utf8");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
  const state = JSON.parse(text) as { readonly format?: number; readonly nodes?: readonly NodeEntry[] };
  if (state.format !== FORMAT || state.nodes === undefined) {
    throw new Error(`${pathOf(dir)} is not a cluster of this version: remove the directory`);
  }
  return state.nodes;
}

/**
 * Throws if the path, or the target of a link there, belongs to another user than this one or root. Anyone can create the default
 * directory, and its owner decides which processes get signals and which files are written.
 */
export function refuseForeign(path: string): void {
  for (const stat of [lstatSync, statSync]) {
    const { uid } = stat(path);
    if (uid === 0 || uid === process.geteuid?.()) continue;
    const message = `${path} belongs to another user (uid ${uid}): specify a directory of your own, or run this as that user`;
    throw new ProgramError(message, { reason: "unsafe", code: "unsafe" });
  }
}

/** Replaces the file atomically, so that a reader never sees a partial write. */
export function writeState(dir: string, nodes: readonly NodeEntry[]): void {
  const next = `${pathOf(dir)}.${process.pid}`;
  writeFileSync(next, `${JSON.stringify({ format: FORMAT, nodes }, null, 2)}\n`);
  renameSync(next, pathOf(dir));
}

const LOCK_MS_MAX = 5_000;
const LOOK_MS = 10;

/** Runs `act` under the directory lock. It should finish within milliseconds. */
export function whileLocked<T>(dir: string, act: () => T): T {
  const lock = `${pathOf(dir)}.lock`;
  const pause = new Int32Array(new SharedArrayBuffer(4));
  for (let waitedMs = 0; ; waitedMs += LOOK_MS) {
    try {
      // A killed command leaves its lock behind, so after LOCK_MS_MAX the lock is taken over.
      closeSync(openSync(lock, waitedMs < LOCK_MS_MAX ? "wx" : "w"));
      break;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
      Atomics.wait(pause, 0, 0, LOOK_MS);
    }
  }
  try {
    return act();
  } finally {
    rmSync(lock, { force: true });
  }
}

function pathOf(dir: string): string {
  return join(dir, "dev.json");
}
