import { createReadStream, type ReadStream } from "node:fs";
import { localError, ProgramError } from "../../core/base/program-error.ts";
import { withLeaseLeft } from "../../lab/report/lease-left.ts";
import { type HeaderLine, parseTraceLine, type TraceLine } from "../../node/recorder/trace-line.ts";
import { type TextLine, textLines } from "../../system/files/text-lines.ts";

const LINE_LENGTH_MAX = 64 * 1024 * 1024;

/** A trace line whose `at` is on the shared timeline, in ms. */
export type AlignedLine = Exclude<TraceLine, { readonly type: "clock" }>;

export type LineSource = Pick<TraceReader, "open" | "next">;

/**
 * Reads one trace file line by line. It reports unreadable lines to `complain` and skips them. It silently
 * skips lines of unknown types, which a later version may write, and the unfinished last line of a killed
 * process.
 */
export class TraceReader {
  readonly #path: string;
  readonly #complain: (text: string) => void;
  #input: ReadStream | undefined;
  #lines: AsyncIterator<TextLine> | undefined;
  #number = 0;
  /** Adding this to `at` gives wall time, or virtual time. */
  #offsetMs = 0;
  /** Whether `at` uses the recording node's local clock. */
  #isNodeClock = false;
  #lastMs = Number.NEGATIVE_INFINITY;

  constructor(path: string, complain: (text: string) => void) {
    this.#path = path;
    this.#complain = complain;
  }

  /** The file's header. Throws a ProgramError if it is missing. */
  async open(): Promise<HeaderLine> {
    this.#input = createReadStream(this.#path, "utf8");
    this.#lines = textLines(this.#input, LINE_LENGTH_MAX);
    const text = await this.#nextText();
    if (text === undefined) throw this.#refusal("is not a trace: it is empty");
    const line = parseTraceLine(text);
    if ("reason" in line) throw this.#refusal(`is not a trace: ${line.reason}`);
    if (line.type !== "trace") throw this.#refusal("is not a trace: its first line is not a header");
    if (Object.values(line.members).some((name) => typeof name !== "string"))
      throw this.#refusal("is not a trace: its members have no names");
    const { wallMs = 0 } = line;
    if (typeof wallMs !== "number" || Number.isNaN(new Date(wallMs).getTime()))
      throw this.#refusal("is not a trace: its wallMs is not a date");
    return this.#align(line) as HeaderLine;
  }

  close(): void {
    this.#input?.destroy();
  }

  /** Returns the next line, or undefined at end of file. Timestamps never decrease. */
  async next(): Promise<AlignedLine | undefined> {
    let unread: string | undefined;
    for (;;) {
      const text = await this.#nextText();
      if (text === undefined) return undefined;
      const line = parseTraceLine(text);
      const isNewProcess = !("reason" in line) && line.type === "trace";
      if (unread !== undefined && !isNewProcess) this.#complain(unread);
      unread = undefined;
      if ("reason" in line) {
        const complaint = `${this.#path}:${this.#number}: ${line.reason}`;
        if (line.kind === "wrong") this.#complain(complaint);
        if (line.kind === "no-json") unread = complaint;
      } else if (line.type === "clock") this.#offsetMs = line.wallMs - line.at;
      else return this.#align(line);
    }
  }

  #align(line: AlignedLine): AlignedLine {
    if (line.type === "trace") {
      this.#offsetMs = line.wallMs === undefined ? 0 : line.wallMs - line.at;
      this.#isNodeClock = line.node !== undefined;
    }
    this.#lastMs = Math.max(this.#lastMs, line.at + this.#offsetMs);
    const whole = line.type === "step" && this.#isNodeClock ? withLeaseLeft(line, line.at) : line;
    return { ...whole, at: this.#lastMs };
  }

  async #nextText(): Promise<string | undefined> {
    this.#number++;
    try {
      const next = await this.#lines?.next();
      return next === undefined || next.done === true ? undefined : next.value.text;
    } catch (error) {
      throw this.#unreadable(error);
    }
  }

  #unreadable(error: unknown): ProgramError {
    if (error instanceof ProgramError) return this.#refusal(`is not a trace: ${error.message}`);
    return this.#refusal(`cannot be read: ${(error as NodeJS.ErrnoException).code ?? String(error)}`);
  }

  #refusal(what: string): ProgramError {
    return localError("trace", `'${this.#path}' ${what}`);
  }
}

/** Merges the lines of all readers by time. The earlier reader wins a tie. */
export async function* mergedLines(readers: readonly LineSource[]): AsyncGenerator<AlignedLine> {
  const heads = await Promise.all(readers.map((reader) => reader.next()));
  for (;;) {
    let earliest: number | undefined;
    for (const [index, head] of heads.entries()) {
      if (head === undefined) continue;
      const best = earliest === undefined ? undefined : heads[earliest];
      if (best === undefined || head.at < best.at) earliest = index;
    }
    if (earliest === undefined) return;
    yield heads[earliest] as AlignedLine;
    heads[earliest] = await readers[earliest]?.next();
  }
}
