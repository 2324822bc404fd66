import { once } from "node:events";
import { createInterface } from "node:readline";
import { isatty } from "node:tty";
import { EXIT_CODES, type ExitCode } from "../program/exit-codes.ts";
import { isOutputNull, shareOutput } from "./shared-output.ts";
import { inputPieces } from "./standard-input.ts";

/** Names of control keys and escape sequences. */
const NAMED: Readonly<Record<string, string>> = {
  "\x03": "ctrl-c",
  "\x1a": "ctrl-z",
  "\x1b[C": "right",
  "\x1bOC": "right",
  "\x1b[D": "left",
  "\x1bOD": "left",
};

// A cursor or function key as terminals send them, or one character.
// biome-ignore lint/suspicious/noControlCharactersInRegex: keys send control characters
const KEY = /\x1b(?:\[[0-9;?]*[ -/]*[@-~]|O[@-~])|[\s\S]/gu;

/** A program's environment and standard streams. Tests supply their own. */
export interface Terminal {
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly isInputTty: boolean;
  readonly isOutputTty: boolean;
  readonly isErrorTty: boolean;
  /** The current width of stdout. Meaningful only for a terminal. */
  outputColumns(): number;
  /** The current height of stdout. */
  outputRows(): number;
  /**
   * Reports each key press by its name in `keys.ts` until the returned function is called. Keys are not echoed and
   * lose their usual effect, including Ctrl-C. Requires stdin to be a terminal.
   */
  typedKeys(onKey: (key: string) => void): () => void;
  /** Calls `act` when stdout fails, instead of exiting with `status`. */
  whenOutputLost(act: (status: ExitCode) => void): void;
  /** Only data goes to stdout. */
  out(data: string | Uint8Array): void;
  err(text: string): void;
  /** Resolves when stdout has drained. Awaiting it keeps memory bounded. */
  flushed(): Promise<void>;
  /** Standard input, in chunks as they arrive. */
  input(): AsyncIterable<Uint8Array>;
  isOutputNull?(): boolean;
  /** Discards stdin until it ends or `signal` aborts. It cannot be read afterwards. */
  whenInputEnds(signal: AbortSignal): Promise<void>;
  /** Whether this is the interactive prompt, which shows values as they would be typed. */
  readonly isShell: boolean;
  /** Whether interactive prompts are possible, which requires stdin and stderr to be terminals. */
  readonly isInteractive: boolean;
  /** Prompts on stderr and returns the typed line, or an empty string at the end of input. */
  ask(question: string): Promise<string>;
}

const COLUMNS = 80;
const ROWS = 24;

function typedKeys(onKey: (key: string) => void): () => void {
  const { stdin } = process;
  const tell = (typed: Uint8Array): void => {
    for (const key of keysOf(Buffer.from(typed).toString())) onKey(key);
  };
  stdin.setRawMode(true);
  stdin.on("data", tell);
  stdin.resume();
  return () => {
    stdin.off("data", tell);
    stdin.setRawMode(false);
    // Reading stdin keeps the process alive.
    stdin.pause();
  };
}

function whenInputEnds(signal: AbortSignal): Promise<void> {
  const { stdin } = process;
  return new Promise((resolve) => {
    const end = (): void => {
      // Reading stdin keeps the process alive.
      stdin.destroy();
      resolve();
    };
    for (const event of ["end", "error", "close"]) stdin.once(event, end);
    signal.addEventListener("abort", end, { once: true });
    if (signal.aborted || stdin.destroyed) end();
    else stdin.resume();
  });
}

/**
 * The terminal of this process. A closed pipe on stdout (`| head`) ends the program quietly; any other stdout error
 * ends it with exit code 9 and a message. Errors on stderr are ignored, so that a node keeps serving without its log.
 */
export function processTerminal(program: string, { mayBlock = true } = {}): Terminal {
  let onOutputLost = (status: ExitCode): void => process.exit(status);
  let isOutputLost = false;
  shareOutput("stdout", mayBlock, (error) => {
    // Report only the first failure: every later write fails too.
    if (isOutputLost) return;
    isOutputLost = true;
    if (error.code === "EPIPE") return onOutputLost(EXIT_CODES.done);
    process.stderr.write(`${program}: cannot write to standard output: ${error.code ?? error.message}\n`);
    onOutputLost(EXIT_CODES.local);
  });
  shareOutput("stderr", mayBlock, () => undefined);
  return {
    environment: process.env,
    isInputTty: isatty(0),
    isOutputTty: isatty(1),
    isErrorTty: isatty(2),
    outputColumns: () => Math.max(1, process.stdout.columns || Number(process.env["COLUMNS"]) || COLUMNS),
    outputRows: () => Math.max(1, process.stdout.rows || ROWS),
    typedKeys,
    whenOutputLost: (act) => {
      onOutputLost = act;
    },
    out: (data) => void process.stdout.write(data),
    err: (text) => void process.stderr.write(text),
    flushed: async () => {
      if (!isOutputLost && process.stdout.writableNeedDrain)
        await once(process.stdout, "drain").catch(() => undefined);
    },
    input: inputPieces,
    isOutputNull,
    whenInputEnds,
    isShell: false,
    isInteractive: isatty(0) && isatty(2),
    ask: (question) => {
      const lines = createInterface({ input: process.stdin, output: process.stderr });
      return new Promise((resolve) => {
        lines.on("close", () => resolve(""));
        lines.question(question, (line) => {
          resolve(line);
          lines.close();
        });
      });
    },
  };
}

/** Splits terminal input into keys: a single character, or `left`, `right`, `ctrl-c`, `ctrl-z`. */
export function keysOf(typed: string): readonly string[] {
  return (typed.match(KEY) ?? []).map((key) => NAMED[key] ?? key);
}
