import { setSignalDefaults } from "../../../system/processes/signals.ts";
import { GLOBAL_OPTIONS } from "../session/global-options.ts";
import { processTerminal } from "../terminal/terminal.ts";
import type { Command } from "./command.ts";
import { exitWhenDone } from "./exit.ts";
import { withCommandFirst } from "./fast-call.ts";
import { type Program, runIfSimple, runProgram } from "./program.ts";

/** A program whose commands are loaded on demand. */
export interface LazyProgram {
  readonly name: string;
  /** The commands that run without loading the others, by name or alias. */
  readonly commands: Readonly<Record<string, () => Promise<Command>>>;
  /** Everything else needs the whole program: help, mistakes, and the less common syntax. */
  whole(): Promise<Program>;
}

/** Runs this process's command line. */
export async function runMain({ name, commands, whole }: LazyProgram): Promise<void> {
  setSignalDefaults();
  const [argv, terminal] = [process.argv.slice(2), processTerminal(name)];
  const word = withCommandFirst(GLOBAL_OPTIONS, argv)[0]?.toLowerCase() ?? "";
  const command = Object.hasOwn(commands, word) ? await commands[word]?.() : undefined;
  const simple =
    command && runIfSimple({ name, commands: [command], options: GLOBAL_OPTIONS }, argv, terminal);
  exitWhenDone(await (simple ?? runProgram(await whole(), argv, terminal)));
}
