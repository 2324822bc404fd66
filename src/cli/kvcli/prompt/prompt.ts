import { createInterface, type Interface, type Key } from "node:readline";
import { usageError } from "../../../core/base/program-error.ts";
import { choiceOf } from "../../../core/base/text/choice.ts";
import { yesOrNo } from "../../../core/base/text/yes-no.ts";
import { Arguments } from "../../shared/program/command.ts";
import { reportError } from "../../shared/program/error-report.ts";
import { EXIT_CODES, type ExitCode } from "../../shared/program/exit-codes.ts";
import type { Program } from "../../shared/program/program.ts";
import { OUTPUT_FORMATS } from "../../shared/program/result.ts";
import { NO_CONTEXT } from "../../shared/session/cluster-access.ts";
import type { SharedClients } from "../../shared/session/shared-clients.ts";
import { typedEndpoint } from "../../shared/syntax/member-address.ts";
import type { Terminal } from "../../shared/terminal/terminal.ts";
import { PROMPT_WORDS, SCRIPT_WORDS } from "../../shared/words/built-in-words.ts";
import { CapturedTerminal, type CaptureOptions } from "../../shared/words/captured-terminal.ts";
import { complete } from "../../shared/words/completer.ts";
import { Connection, promptText } from "../../shared/words/connection.ts";
import { wordsOf } from "../../shared/words/words.ts";
import { LineOutput, TypedKeys } from "./editor-streams.ts";
import { HintLine, hintOf } from "./hint.ts";
import { HISTORY_LINES_MAX, HistoryFile, HistorySearch, historyPath } from "./history.ts";
import { Interpreter } from "./interpreter.ts";

const RETRY_MS = 1_000;
const USAGE_COLUMNS = 29;
const CLEAR_SCREEN = "\x1b[H\x1b[2J";

export interface PromptOptions {
  readonly program: Program;
  readonly terminal: Terminal;
  readonly clients: SharedClients;
  readonly timeout?: string | undefined;
  /** Overrides the process's environment. */
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/** Runs the interactive prompt until the user quits. */
export function runPrompt(options: PromptOptions): Promise<ExitCode> {
  return new Promise((resolve) => new Prompt(options, () => resolve(EXIT_CODES.done)).start());
}

type Activity =
  | { readonly kind: "awaiting"; readonly isLeaving: boolean }
  | { readonly kind: "running" }
  | { readonly kind: "left" };

/** Connects the line editor to the interpreter. */
class Prompt {
  readonly #program: Program;
  readonly #terminal: PromptTerminal;
  readonly #clients: SharedClients;
  readonly #leave: () => void;
  readonly #output = new LineOutput();
  readonly #history: HistoryFile;
  readonly #interpreter: Interpreter;
  readonly #connection: Connection;
  readonly #keys = new TypedKeys(process.stdin);
  readonly #lines: Interface;
  readonly #search: HistorySearch;
  readonly #hints: HintLine;
  readonly #retry: NodeJS.Timeout;
  /** Lines typed or pasted while a command was running. */
  #queue: string[] = [];
  /** Starts as `running`, so that type-ahead waits for the first prompt. */
  #activity: Activity = { kind: "running" };
  #isTimed = false;

  constructor({ program, terminal, clients, timeout, environment }: PromptOptions, leave: () => void) {
    this.#program = program;
    this.#clients = clients;
    this.#leave = leave;
    const capture = { environment, isInputTaken: true, isQuiet: false };
    this.#terminal = new PromptTerminal(terminal, capture, (question) => this.#ask(question));
    this.#interpreter = new Interpreter({ program, clients, timeout, terminal: this.#terminal });
    const session = { clients, interrupt: new AbortController().signal };
    this.#connection = new Connection({
      args: new Arguments({}),
      terminal: this.#terminal,
      argv: [],
      session,
    });
    this.#history = new HistoryFile(historyPath(terminal.environment));
    this.#lines = createInterface({
      input: this.#keys,
      output: this.#output,
      terminal: true,
      history: [...this.#history.load()],
      historySize: HISTORY_LINES_MAX,
      removeHistoryDuplicates: true,
      completer: (line: string, done: (error: null, found: [string[], string]) => void) => {
        void complete(program, line, this.#connection).then(({ candidates, typed }) =>
          done(null, [[...candidates], typed]),
        );
      },
    });
    this.#search = new HistorySearch({ lines: this.#lines, promptText: () => this.#promptText });
    this.#hints = new HintLine({
      input: this.#keys,
      lines: this.#lines,
      hintOf: (line) => (this.#interpreter.isInTxn ? "" : hintOf(program, line)),
      isAwaited: () => this.#activity.kind === "awaiting",
    });
    this.#hints.isOn =
      terminal.environment["NO_COLOR"] === undefined && terminal.environment["TERM"] !== "dumb";
    this.#retry = setInterval(() => void this.#reconnect(), RETRY_MS);
    this.#retry.unref();
  }

  start(): void {
    this.#lines.on("line", (line) => void this.#onLine(line));
    this.#lines.on("SIGINT", () => this.#onInterrupt());
    this.#lines.on("close", () => this.#onClose());
    this.#keys.serve(this.#lines, (text, key) => this.#isSearching(text, key));
    void this.#await();
  }

  async #onLine(line: string): Promise<void> {
    this.#history.add(line);
    this.#output.isMuted = true;
    this.#queue.push(line);
    if (this.#activity.kind === "awaiting") await this.#runQueue(true);
  }

  /** Runs the queued lines in order. `isShown` means that the first one is already on the screen. */
  async #runQueue(isShown: boolean): Promise<void> {
    this.#activity = { kind: "running" };
    for (let shown = isShown; this.#queue.length > 0 && this.#isRunning; shown = false) {
      const next = this.#queue.shift() ?? "";
      if (!shown) this.#terminal.err(`${this.#promptText}${next}\n`);
      await this.#run(next);
    }
    if (this.#isRunning) await this.#await();
  }

  get #isRunning(): boolean {
    return this.#activity.kind === "running";
  }

  /** Shows the prompt, followed by any type-ahead. */
  async #await(): Promise<void> {
    await this.#connection.look();
    if (this.#activity.kind === "left") return;
    // More lines arrived during that request.
    if (this.#queue.length > 0) return this.#runQueue(false);
    this.#activity = { kind: "awaiting", isLeaving: false };
    this.#output.isMuted = false;
    this.#showPrompt();
  }

  get #promptText(): string {
    return promptText(this.#connection.state, this.#interpreter.isInTxn);
  }

  #isSearching(text: string | undefined, key: Key): boolean {
    if (this.#search.takes(text, key)) return true;
    if (key.ctrl !== true || key.name !== "r" || this.#activity.kind !== "awaiting") return false;
    this.#search.begin();
    return true;
  }

  #clearLine(): void {
    this.#lines.write(null, { ctrl: true, name: "e" });
    this.#lines.write(null, { ctrl: true, name: "u" });
  }

  #showPrompt(): void {
    this.#lines.setPrompt(this.#promptText);
    this.#lines.prompt(true);
  }

  /** Retries while disconnected, and updates the prompt once a node responds. */
  async #reconnect(): Promise<void> {
    if (this.#activity.kind !== "awaiting" || this.#connection.state.kind === "connected") return;
    const { kind } = await this.#connection.look();
    if (kind === "connected" && this.#activity.kind === "awaiting") this.#showPrompt();
  }

  async #run(typed: string): Promise<void> {
    const line = typed.replace(/^\s*\?(?=\s|$)/, "help");
    const startMs = performance.now();
    try {
      if (this.#interpreter.isInTxn || !this.#runPromptWord(line)) await this.#interpret(line);
    } catch (error) {
      reportError(this.#program, error, { argv: [], terminal: this.#terminal });
    }
    const printed = this.#terminal.captured;
    this.#terminal.forget();
    if (printed !== undefined && printed.length > 0 && printed.at(-1) !== 10) this.#terminal.err("\n");
    if (this.#isTimed) this.#terminal.err(`${(performance.now() - startMs).toFixed(1)} ms\n`);
  }

  async #interpret(line: string): Promise<void> {
    await this.#interpreter.run(line);
    if (!this.#interpreter.hasRefusedTxnLine || (this.#queue.length === 0 && this.#lines.line === "")) return;
    this.#queue = [];
    this.#clearLine();
    this.#terminal.err("discarded the remaining pasted input to avoid running a partial transaction\n");
  }

  /** Runs a prompt-only command. Returns false for any other line, and throws for a malformed one. */
  #runPromptWord(line: string): boolean {
    // The interpreter has to see a `multi` line even when it is malformed.
    if (/^\s*multi\b/i.test(line)) return false;
    const [word = "", argument, ...others] = wordsOf(line);
    if (others.length > 0) return false;
    switch (word.toLowerCase()) {
      case "quit":
      case "exit":
        this.#lines.close();
        return true;
      case "clear":
        process.stdout.write(CLEAR_SCREEN);
        return true;
      case "help":
        return this.#help(argument);
      case "connect":
        this.#connect(argument);
        return true;
      case ":set":
        this.#hints.isOn = chosen(argument, ["hints", "nohints"]) === "hints";
        return true;
      case ".timer":
        this.#isTimed = yesOrNo(argument ?? "") ?? chosen(argument, ["on", "off"]) === "on";
        return true;
      case ".consistency":
        this.#terminal.environment["KVD_CONSISTENCY"] = chosen(argument, LEVELS);
        return true;
      case ".output":
        this.#terminal.environment["KVD_OUTPUT"] = chosen(argument, OUTPUT_FORMATS);
        return true;
      default:
        return false;
    }
  }

  /** Returns false for a command, whose help the program prints. */
  #help(word: string | undefined): boolean {
    const own = [...SCRIPT_WORDS, ...PROMPT_WORDS];
    const found = own.find(([usage]) => usage.split(" ")[0] === word);
    if (found !== undefined && word !== "wait") {
      this.#terminal.out(`${found[0]}\n    ${found[1]}\n`);
      return true;
    }
    if (word !== undefined) return false;
    const verbs = this.#program.commands.map(({ usage, describe }) => [usage, describe] as const);
    const rows = [...verbs, ...own].map(([usage, describe]) =>
      helpRow(usage, describe, this.#terminal.outputColumns()),
    );
    this.#terminal.out(
      `${rows.join("")}help COMMAND shows details. Tab completes, Ctrl-C cancels, Ctrl-R searches history.\n`,
    );
    return true;
  }

  #connect(endpoints: string | undefined): void {
    if (endpoints === undefined) throw usageError("connect HOST:PORT[,HOST:PORT...]");
    for (const endpoint of endpoints.split(",")) if (endpoint !== "") typedEndpoint(endpoint);
    Object.assign(this.#terminal.environment, { KVD_ENDPOINTS: endpoints, KVD_CONTEXT: NO_CONTEXT });
    this.#clients.close();
  }

  #ask(question: string): Promise<string> {
    this.#output.isMuted = false;
    return new Promise((resolve) => {
      const onClose = (): void => resolve("");
      this.#lines.once("close", onClose);
      this.#lines.question(question, (line) => {
        this.#lines.off("close", onClose);
        this.#output.isMuted = true;
        resolve(line);
      });
    });
  }

  /** Ctrl-C cancels the running command or clears the line. Twice on an empty line, it quits. */
  #onInterrupt(): void {
    switch (this.#activity.kind) {
      case "running":
        this.#queue = [];
        // Raw mode raises no SIGINT, so emit it for commands that wait for one.
        if (process.listenerCount("SIGINT") > 0) process.emit("SIGINT");
        this.#interpreter.interrupt();
        break;
      case "awaiting": {
        const isIdle = this.#lines.line === "" && !this.#interpreter.isInTxn;
        if (isIdle && this.#activity.isLeaving) {
          this.#lines.close();
          return;
        }
        this.#clearLine();
        this.#interpreter.discard();
        this.#terminal.err(isIdle ? "\n(press Ctrl-C again to exit)\n" : "^C\n");
        this.#activity = { kind: "awaiting", isLeaving: isIdle };
        this.#showPrompt();
        break;
      }
      case "left":
        break;
    }
  }

  #onClose(): void {
    if (this.#activity.kind === "left") return;
    if (this.#activity.kind === "running") this.#interpreter.interrupt();
    this.#activity = { kind: "left" };
    clearInterval(this.#retry);
    if (!this.#output.isMuted) process.stdout.write("\n");
    this.#leave();
  }
}

/** Formats a usage line and its description, word-wrapped to fit the terminal. */
function helpRow(usage: string, describe: string, columns: number): string {
  const width = Math.max(USAGE_COLUMNS, columns - USAGE_COLUMNS);
  const lines = describe.match(new RegExp(`\\S.{0,${width - 1}}(?= |$)|\\S+`, "g")) ?? [];
  const head = `  ${usage} `.padEnd(USAGE_COLUMNS);
  const rows = head.length > USAGE_COLUMNS ? ["", ...lines] : lines;
  return `${head}${rows.join(`\n${" ".repeat(USAGE_COLUMNS)}`)}\n`;
}

const LEVELS = ["linearizable", "sequential", "stale"] as const;

function chosen<Choice extends string>(word: string | undefined, choices: readonly Choice[]): Choice {
  const choice = choiceOf(word ?? "", choices);
  if (choice === undefined) throw usageError(`expected one of ${choices.join(", ")}`);
  return choice;
}

/** The terminal for commands typed at the prompt. Confirmation prompts use the same line editor. */
class PromptTerminal extends CapturedTerminal {
  override readonly isInteractive = true;
  override readonly isShell = true;
  readonly #ask: (question: string) => Promise<string>;

  constructor(base: Terminal, options: CaptureOptions, ask: (question: string) => Promise<string>) {
    super(base, options);
    this.#ask = ask;
  }

  override ask(question: string): Promise<string> {
    return this.#ask(question);
  }
}
