import { setSignalDefaults } from "../system/processes/signals.ts";
import { getCommand } from "./kvcli/commands/get.ts";
import { putCommand } from "./kvcli/commands/put.ts";
import { exitWhenDone } from "./shared/program/exit.ts";
import { runIfSimple, runProgram } from "./shared/program/program.ts";
import { GLOBAL_OPTIONS } from "./shared/session/global-options.ts";
import { processTerminal } from "./shared/terminal/terminal.ts";

/** Scripts call these commands in loops, so they run without loading the others. */
const COMMON = { name: "kvcli", commands: [getCommand, putCommand], options: GLOBAL_OPTIONS };

/** The entry point of bin/kvcli. */
export async function main(): Promise<void> {
  setSignalDefaults();
  const [argv, terminal] = [process.argv.slice(2), processTerminal(COMMON.name)];
  const code = await (runIfSimple(COMMON, argv, terminal) ??
    runProgram((await import("./kvcli.ts")).KVCLI, argv, terminal));
  exitWhenDone(code);
}
