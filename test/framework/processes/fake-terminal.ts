import { setTimeout } from "node:timers/promises";
import type { Terminal } from "../../../src/cli/shared/terminal/terminal.ts";

interface FakeTerminalOptions {
  readonly isErrorTty?: boolean;
  readonly isLive?: boolean;
}

/** A terminal that records its output. */
export class FakeTerminal implements Terminal {
  readonly environment: Readonly<Record<string, string | undefined>>;
  isInputTty: boolean;
  readonly isOutputTty: boolean;
  readonly isShell = false;
  readonly isErrorTty: boolean;
  stdout = "";
  stderr = "";

  /** The content of stdin, and the answer to a question; undefined if there is no user. */
  stdin: string | Uint8Array = "";
  typed: string | undefined;
  /** The size of the screen. */
  size = { columns: 80, rows: 24 };
  #onKey: ((key: string) => void) | undefined;

  /** `isLive`: the terminal is interactive. */
  constructor(
    environment: Readonly<Record<string, string | undefined>> = {},
    { isErrorTty = false, isLive = false }: FakeTerminalOptions = {},
  ) {
    this.environment = environment;
    this.isErrorTty = isErrorTty;
    this.isInputTty = isLive;
    this.isOutputTty = isLive;
  }

  /** Whether keys are delivered one by one. */
  get isRaw(): boolean {
    return this.#onKey !== undefined;
  }

  /** Simulates a key press. */
  press(key: string): void {
    this.#onKey?.(key);
  }

  typedKeys(onKey: (key: string) => void): () => void {
    this.#onKey = onKey;
    return () => {
      this.#onKey = undefined;
    };
  }

  out(data: string | Uint8Array): void {
    this.stdout += typeof data === "string" ? data : Buffer.from(data).toString("latin1");
  }

  err(text: string): void {
    this.stderr += text;
  }

  outputColumns(): number {
    return this.size.columns;
  }

  outputRows(): number {
    return this.size.rows;
  }

  whenOutputLost(): void {
    // Output in memory cannot fail.
  }

  async *input(): AsyncGenerator<Uint8Array, void, undefined> {
    yield new Uint8Array(Buffer.from(this.stdin));
  }

  /** The user ends the input after reading the first output. */
  async whenInputEnds(signal: AbortSignal): Promise<void> {
    while (this.stdout === "" && !signal.aborted) await setTimeout(5);
  }

  async flushed(): Promise<void> {
    // Output in memory never has to wait.
  }

  get isInteractive(): boolean {
    return this.typed !== undefined;
  }

  async ask(question: string): Promise<string> {
    this.stderr += question;
    return this.typed ?? "";
  }
}
