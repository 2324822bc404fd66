import { chmodSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

export const HISTORY_LINES_MAX = 1_000;
/** A larger file is not loaded. */
const HISTORY_BYTES_MAX = 64 * 1024 * 1024;

/** The path of the history file; undefined if `KVCLI_HISTFILE` is empty. */
export function historyPath(environment: Readonly<Record<string, string | undefined>>): string | undefined {
  const named = environment["KVCLI_HISTFILE"];
  if (named === "") return undefined;
  return named ?? join(homedir(), ".kvcli_history");
}

/** The prompt's history, shared between processes. I/O errors only lose history. */
export class HistoryFile {
  readonly #path: string | undefined;

  constructor(path: string | undefined) {
    this.#path = path;
  }

  /** Returns the most recent lines, newest first, and trims a file that has grown too long. */
  load(): readonly string[] {
    if (this.#path === undefined) return [];
    try {
      if (statSync(this.#path).size > HISTORY_BYTES_MAX) return [];
      const all = readFileSync(this.#path, "utf8").split("\n").slice(0, -1);
      const lines = all.slice(-HISTORY_LINES_MAX);
      if (all.length > 2 * HISTORY_LINES_MAX)
        writeFileSync(this.#path, `${lines.join("\n")}\n`, { mode: 0o600 });
      return lines.reverse();
    } catch {
      return [];
    }
  }

  /** Appends a line. As in a shell, a leading space keeps it out of the history. */
  add(line: string): void {
    if (this.#path === undefined || line.trim() === "" || line.startsWith(" ")) return;
    try {
      writeFileSync(this.#path, `${line}\n`, { flag: "a", mode: 0o600 });
      chmodSync(this.#path, 0o600);
    } catch {
      // The prompt works without a history file.
    }
  }
}
