import { setFlagsFromString } from "node:v8";
import { setSignalDefaults } from "../system/processes/signals.ts";
import { labBlameCommand } from "./kvlab/commands/blame.ts";
import { labChiCommand } from "./kvlab/commands/chi.ts";
import { labExploreCommand } from "./kvlab/commands/explore.ts";
import { labReplayCommand } from "./kvlab/commands/replay.ts";
import { labRunCommand } from "./kvlab/commands/run.ts";
import { labTraceCommand } from "./kvlab/commands/trace.ts";
import { labViewCommand } from "./kvlab/commands/view.ts";
import { LAB_EXIT_TABLE } from "./shared/program/exit-codes.ts";
import type { Program } from "./shared/program/program.ts";
import { runProgram } from "./shared/program/program.ts";
import { processTerminal } from "./shared/terminal/terminal.ts";

/** The simulator CLI, which runs kvd's code under injected faults. */
export const KVLAB: Program = {
  name: "kvlab",
  describe: "run kvd in a deterministic simulator with fault injection",
  commands: [
    labRunCommand,
    labReplayCommand,
    labBlameCommand,
    labTraceCommand,
    labViewCommand,
    labExploreCommand,
    labChiCommand,
  ],
  options: {
    output: {
      alias: "o",
      type: "string",
      choices: ["table", "json"],
      describe: "output format; or KVD_OUTPUT",
    },
    quiet: { alias: "q", type: "boolean", describe: "print nothing, and only set the exit code" },
  },
  examples: [["$0 run --seeds 1..100", "run a hundred seeds; a failure prints its replay command"]],
  exitTable: LAB_EXIT_TABLE,
};

/** The entry point of bin/kvlab. */
export async function main(): Promise<void> {
  setSignalDefaults();
  // These apply to threads started later. Most objects of a simulation die young, so a large young generation saves a
  // few percent.
  setFlagsFromString("--max-semi-space-size=32");
  setFlagsFromString("--min-semi-space-size=32");
  process.exitCode = await runProgram(KVLAB, process.argv.slice(2), processTerminal(KVLAB.name));
}
