import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import { durationMs } from "../../../core/base/text/duration.ts";
import { unescapedBytes } from "../../../core/base/text/escaped-text.ts";
import { pause } from "../../../system/io/system-timers.ts";
import { parseDuration } from "../../../system/text/duration.ts";
import { showKey } from "../../../system/text/key-text.ts";
import type { Session } from "../../shared/program/command.ts";
import { reportError } from "../../shared/program/error-report.ts";
import type { ExitCode } from "../../shared/program/exit-codes.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import type { Program } from "../../shared/program/program.ts";
import { runProgram } from "../../shared/program/program.ts";
import { interrupted } from "../../shared/session/session.ts";
import type { SharedClients } from "../../shared/session/shared-clients.ts";
import type { CapturedTerminal } from "../../shared/words/captured-terminal.ts";
import { quoteBytes, withoutComment, wordsOf } from "../../shared/words/words.ts";
import { checkTxnLine, parseTxn } from "../data/txn-text.ts";

const REPEATS_MAX = 1_000_000;

type Mode =
  | { readonly kind: "commands" }
  /** `lines` is the text after `then`. */
  | { readonly kind: "txn"; readonly condition: string; readonly lines: string[] };

export interface InterpreterOptions {
  readonly program: Program;
  readonly terminal: CapturedTerminal;
  readonly clients: SharedClients;
  readonly timeout?: Session["timeout"];
}

/**
 * Runs the lines of a script or prompt: the program's commands, which share one client, and the script commands.
 * Errors are reported on stderr.
 */
export class Interpreter {
  readonly #options: InterpreterOptions;
  #mode: Mode = { kind: "commands" };
  #interrupt = new AbortController();
  #hasRefusedTxnLine = false;

  constructor(options: InterpreterOptions) {
    this.#options = options;
  }

  /** Whether a `multi` is open. */
  get isInTxn(): boolean {
    return this.#mode.kind === "txn";
  }

  /**
   * Whether the last line was a malformed part of a transaction. Lines that are already queued must not run then:
   * they would apply the transaction in part, or without its condition.
   */
  get hasRefusedTxnLine(): boolean {
    return this.#hasRefusedTxnLine;
  }

  /** Cancels the running line. A request that was already sent may still be executed, and the error says so. */
  interrupt(): void {
    this.#interrupt.abort();
    this.#options.clients.close();
  }

  /** Discards an open transaction. */
  discard(): void {
    this.#mode = { kind: "commands" };
  }

  async run(line: string): Promise<ExitCode> {
    const { program, terminal } = this.#options;
    this.#interrupt = new AbortController();
    this.#hasRefusedTxnLine = false;
    let words: readonly string[] = [];
    try {
      if (this.#mode.kind === "txn") return await this.#gather(this.#mode, line);
      words = wordsOf(line);
      return await this.#runWords(words, line);
    } catch (error) {
      this.#hasRefusedTxnLine = this.isInTxn || /^\s*multi\b/i.test(line);
      return reportError(program, error, { argv: words, terminal });
    }
  }

  async #runWords(words: readonly string[], line: string): Promise<ExitCode> {
    const [verb, ...rest] = words;
    if (verb === undefined) return EXIT_CODES.done;
    if (/^\d+$/.test(verb) && rest.length > 0) return this.#repeat(verb, rest, line);
    switch (verb.toLowerCase()) {
      case "expect":
        this.#expect(rest);
        return EXIT_CODES.done;
      case "multi":
        this.#begin(line);
        return EXIT_CODES.done;
      case "exec":
      case "discard":
        throw usageError(`${verb} without multi`);
      case "wait":
        if (rest.length === 1 && durationMs(rest[0] ?? "") !== undefined) return this.#pause(rest[0] ?? "");
    }
    return this.#runHandler(words);
  }

  #runHandler(words: readonly string[]): Promise<ExitCode> {
    const { program, terminal, clients, timeout } = this.#options;
    terminal.forget();
    return runProgram(program, words, terminal, { clients, timeout, interrupt: this.#interrupt.signal });
  }

  async #repeat(count: string, words: readonly string[], line: string): Promise<ExitCode> {
    const times = Number(count);
    if (times < 1 || times > REPEATS_MAX)
      throw usageError(`a command can be repeated 1 to ${REPEATS_MAX} times`);
    for (let done = 0; done < times; done++) {
      if (this.#interrupt.signal.aborted) throw interrupted();
      const status = await this.#runWords(words, line);
      if (status !== EXIT_CODES.done) return status;
    }
    return EXIT_CODES.done;
  }

  async #pause(text: string): Promise<ExitCode> {
    try {
      await pause(parseDuration(text, "wait"), this.#interrupt.signal);
    } catch (error) {
      throw this.#interrupt.signal.aborted ? interrupted(error) : error;
    }
    return EXIT_CODES.done;
  }

  #expect(words: readonly string[]): void {
    const [wanted] = words;
    if (wanted === undefined || words.length > 1)
      throw usageError("expect takes one value; quote it if it has spaces");
    const value = Buffer.from(unescapedBytes(wanted));
    const printed = this.#options.terminal.captured;
    const forms = [value, Buffer.concat([value, Buffer.from("\n")]), Buffer.from(`${quoteBytes(value)}\n`)];
    if (printed !== undefined && forms.some((form) => form.equals(printed))) return;
    const got = printed === undefined ? "too much to compare" : `'${showKey(printed)}'`;
    throw new ProgramError(`expected '${showKey(value)}', but the previous command printed ${got}`, {
      reason: "negative",
      code: "not_as_expected",
    });
  }

  #begin(line: string): void {
    const condition = withoutComment(line).trim().slice("multi".length).trim();
    const mode: Mode = { kind: "txn", condition, lines: [] };
    parseTxn(textOfTxn(mode));
    this.#mode = mode;
  }

  async #gather(mode: Extract<Mode, { kind: "txn" }>, typed: string): Promise<ExitCode> {
    const line = withoutComment(typed);
    const verb = line.trim().toLowerCase();
    if (verb === "discard") {
      this.discard();
      return EXIT_CODES.done;
    }
    if (verb === "exec") {
      this.discard();
      return this.#runHandler(["txn", "--", textOfTxn(mode)]);
    }
    // Reports a malformed line immediately, and keeps it out of the transaction.
    checkTxnLine(line);
    mode.lines.push(line);
    return EXIT_CODES.done;
  }
}

function textOfTxn({ condition, lines }: Extract<Mode, { kind: "txn" }>): string {
  const compares = condition === "" ? "" : `if ${condition.replace(/^if\s+/i, "")} `;
  return `${compares}then\n${lines.join("\n")}`;
}
