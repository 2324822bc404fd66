import type { Terminal } from "../../shared/terminal/terminal.ts";
import type { CaptureOptions } from "../../shared/words/captured-terminal.ts";
import { CapturedTerminal } from "../../shared/words/captured-terminal.ts";

/** The terminal for commands typed at the prompt. Their questions go through the prompt's line editor. */
export class PromptTerminal extends CapturedTerminal {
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
