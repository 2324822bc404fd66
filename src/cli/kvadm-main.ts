import { setSignalDefaults } from "../system/processes/signals.ts";
import { isLeaderCommand, leaderCommand, statusCommand } from "./kvadm/commands/state/status.ts";
import { exitWhenDone } from "./shared/program/exit.ts";
import { runIfSimple, runProgram } from "./shared/program/program.ts";
import { GLOBAL_OPTIONS } from "./shared/session/global-options.ts";
import { processTerminal } from "./shared/terminal/terminal.ts";

/** Scripts call these commands in loops, so they run without loading the others. */
const COMMON = {
  name: "kvadm",
  commands: [statusCommand, leaderCommand, isLeaderCommand],
  options: GLOBAL_OPTIONS,
};

/** The entry point of bin/kvadm. */
export async function main(): Promise<void> {
  setSignalDefaults();
  const [argv, terminal] = [process.argv.slice(2), processTerminal(COMMON.name)];
  const code = await (runIfSimple(COMMON, argv, terminal) ??
    runProgram((await import("./kvadm.ts")).KVADM, argv, terminal));
  exitWhenDone(code);
}
