import { emitKeypressEvents, type Interface, type Key } from "node:readline";
import { PassThrough, Writable } from "node:stream";

const TAB = 9;

/** Returns true to consume a key and hide it from the line editor. */
export type TakeKey = (text: string | undefined, key: Key) => boolean;

/** The line editor's input: the terminal's keys, minus those that were consumed first. */
export class TypedKeys extends PassThrough {
  readonly isTTY = true;
  readonly #source: NodeJS.ReadStream;
  /** Pending tabs that are pasted text. Only a tab at the end of a chunk counts as a key press. */
  #pastedTabs = 0;

  constructor(source: NodeJS.ReadStream) {
    super();
    this.#source = source;
    source.once("end", () => this.end());
  }

  /** Starts forwarding keys to `lines`, whose input is this stream, unless `isTaken` consumes them. */
  serve(lines: Interface, isTaken: TakeKey): void {
    this.#source.on("data", (typed: Uint8Array) => {
      this.#pastedTabs = typed.subarray(0, -1).filter((byte) => byte === TAB).length;
    });
    // If given `lines`, Node would append text pasted mid-line to the end of the line.
    emitKeypressEvents(this.#source);
    this.#source.on("keypress", (text: string | undefined, key: Key) => {
      if (isTaken(text, key)) return;
      if (key.name !== "tab" || this.#pastedTabs === 0) return void this.emit("keypress", text, key);
      this.#pastedTabs--;
      lines.write("\t");
    });
  }

  setRawMode(isRaw: boolean): this {
    this.#source.setRawMode(isRaw);
    return this;
  }

  override pause(): this {
    this.#source.pause();
    return super.pause();
  }

  override resume(): this {
    this.#source.resume();
    return super.resume();
  }
}

/** The line editor's output: stdout, muted while a command runs so that type-ahead appears only at the next prompt. */
export class LineOutput extends Writable {
  readonly isTTY = true;
  isMuted = false;

  constructor() {
    super({ decodeStrings: true });
    process.stdout.on("resize", () => this.emit("resize"));
  }

  get columns(): number {
    return process.stdout.columns || 80;
  }

  get rows(): number {
    return process.stdout.rows || 24;
  }

  override _write(chunk: Uint8Array, _encoding: BufferEncoding, done: () => void): void {
    if (!this.isMuted) process.stdout.write(chunk);
    done();
  }
}
