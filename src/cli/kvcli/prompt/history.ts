import { chmodSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import type { Interface, Key } from "node:readline";
import { targetOf } from "../../../system/files/output-file.ts";

export const HISTORY_LINES_MAX = 1_000;
/** A larger file is not loaded. */
const HISTORY_BYTES_MAX = 64 * 1024 * 1024;

export interface HistorySearchOptions {
  readonly lines: Interface & { readonly history?: readonly string[] };
  /** The normal prompt, restored after a search. */
  readonly promptText: () => string;
}

interface Search {
  /** The line before the search began. */
  readonly original: string;
  readonly query: string;
  /** Index of the displayed history entry: 0 is the newest, and -1 means no match yet. */
  readonly at: number;
  readonly hasFailed: boolean;
}

/**
 * Reverse incremental search, as in bash. Ctrl-R goes to an older match, Ctrl-S to a newer one, and Ctrl-G
 * cancels. Any other control key ends the search and acts on the match.
 */
export class HistorySearch {
  readonly #options: HistorySearchOptions;
  #search: Search | undefined;
  #lastQuery = "";

  constructor(options: HistorySearchOptions) {
    this.#options = options;
  }

  /** Starts a search for the current line. */
  begin(): void {
    const { line } = this.#options.lines;
    this.#search = { original: line, query: line, at: -1, hasFailed: false };
    if (line === "") this.#show(line);
    else this.#look(line, 0, 1);
  }

  /** Returns true if a running search consumed the key. */
  takes(text: string | undefined, key: Key): boolean {
    const search = this.#search;
    if (search === undefined) return false;
    const { query, at, original } = search;
    if (key.ctrl === true && key.name === "r") this.#look(query || this.#lastQuery, at + 1, 1);
    else if (key.ctrl === true && key.name === "s") this.#look(query || this.#lastQuery, at - 1, -1);
    else if (key.ctrl === true && key.name === "g") this.#end(original);
    else if (key.name === "backspace") this.#look([...query].slice(0, -1).join(""), 0, 1);
    else if (isCharacter(text, key)) this.#look(`${query}${text}`, Math.max(0, at), 1);
    else {
      this.#end(this.#options.lines.line);
      return false;
    }
    return true;
  }

  /**
   * Shows the first match at or beyond `from`; a `step` of 1 searches older lines. No match leaves the line
   * as it is.
   */
  #look(query: string, from: number, step: 1 | -1): void {
    const { lines } = this.#options;
    const history = lines.history ?? [];
    let at = from;
    while (at >= 0 && at < history.length && history[at]?.includes(query) !== true) at += step;
    const before = this.#search as Search;
    const found = query === "" ? undefined : history[at];
    if (query === "") this.#search = { ...before, query, at: -1, hasFailed: false };
    else if (found === undefined) this.#search = { ...before, query, hasFailed: true };
    else this.#search = { ...before, query, at, hasFailed: false };
    this.#show(found ?? lines.line);
  }

  #show(line: string): void {
    const { query, hasFailed } = this.#search as Search;
    this.#write(`(${hasFailed ? "failed " : ""}reverse-i-search)\`${query}': `, line);
  }

  #end(line: string): void {
    this.#lastQuery = this.#search?.query ?? "";
    this.#search = undefined;
    this.#write(this.#options.promptText(), line);
  }

  #write(prompt: string, line: string): void {
    const { lines } = this.#options;
    lines.write(null, { ctrl: true, name: "e" });
    lines.write(null, { ctrl: true, name: "u" });
    lines.write(line);
    // Redraw prompt and line together, or the line would seem to vanish.
    lines.setPrompt(prompt);
    lines.prompt(true);
  }
}

function isCharacter(text: string | undefined, key: Key): text is string {
  return key.ctrl !== true && key.meta !== true && text !== undefined && /^[^\p{Cc}]+$/u.test(text);
}

/** The path of the history file; undefined if `KVCLI_HISTFILE` is empty. */
export function historyPath(environment: Readonly<Record<string, string | undefined>>): string | undefined {
  const named = environment["KVCLI_HISTFILE"];
  if (named === "") return undefined;
  return named ?? join(homedir(), ".kvcli_history");
}

/** The prompt's history, shared between processes. I/O errors are not fatal. */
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
        writeFileSync(targetOf(this.#path), `${lines.join("\n")}\n`, { mode: 0o600 });
      return lines.reverse();
    } catch {
      return [];
    }
  }

  /** Appends a line. As in a shell, a leading space keeps it out of the history. */
  add(line: string): void {
    if (this.#path === undefined || line.trim() === "" || line.startsWith(" ")) return;
    try {
      writeFileSync(targetOf(this.#path), `${line}\n`, { flag: "a", mode: 0o600 });
      chmodSync(this.#path, 0o600);
    } catch {
      // The prompt works without a history file.
    }
  }
}
