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

/** Some Node 20 releases warn on every run that the curve used for backup encryption is experimental. That is just noise. */
function hideCurveWarning(): void {
  const printers = process.listeners("warning");
  process.removeAllListeners("warning").on("warning", (warning) => {
    if (!warning.message.includes("X25519")) for (const print of printers) print(warning);
  });
}

/** The entry point of bin/kvadm. */
export async function main(): Promise<void> {
  setSignalDefaults();
  hideCurveWarning();
  const [argv, terminal] = [process.argv.slice(2), processTerminal(COMMON.name)];
  const code = await (runIfSimple(COMMON, argv, terminal) ??
    runProgram((await import("./kvadm.ts")).KVADM, argv, terminal));
  exitWhenDone(code);
}
