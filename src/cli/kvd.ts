import { usageError } from "../core/base/program-error.ts";
import { setSignalDefaults } from "../system/processes/signals.ts";
import { initCommand } from "./kvd/init.ts";
import { moveCommand } from "./kvd/move.ts";
import { nodeKeyCommand } from "./kvd/node-key.ts";
import { startCommand } from "./kvd/start.ts";
import type { Run } from "./shared/program/command.ts";
import { exitWhenDone } from "./shared/program/exit.ts";
import { DAEMON_EXIT_TABLE, EXIT_CODES } from "./shared/program/exit-codes.ts";
import { tableText } from "./shared/program/output.ts";
import type { Program } from "./shared/program/program.ts";
import { runProgram } from "./shared/program/program.ts";
import type { Result } from "./shared/program/result.ts";
import { configOf, SETTING_OPTIONS } from "./shared/settings/config-options.ts";
import { processTerminal } from "./shared/terminal/terminal.ts";

/** The daemon. */
export const KVD: Program = {
  name: "kvd",
  describe: "one node of a replicated, strongly consistent key-value store",
  commands: [initCommand, startCommand, nodeKeyCommand, moveCommand],
  options: {
    ...SETTING_OPTIONS,
    // The default keeps KVD_OUTPUT, which is meant for the clients, from changing what scripts read here.
    output: {
      alias: "o",
      type: "string",
      choices: ["table", "json"],
      default: "table",
      describe: "the output format; does not affect the log",
    },
    "check-config": { type: "boolean", describe: "validate the settings and report any errors" },
    "print-config": { type: "boolean", describe: "show every setting and its source" },
  },
  examples: [
    ["$0 init --single --data-dir /tmp/kvd", "create a single-node cluster"],
    ["$0 start --data-dir /tmp/kvd --security plain", "start its node"],
    ["$0 --check-config --config /etc/kvd/kvd.yaml", "before a restart"],
  ],
  exitTable: DAEMON_EXIT_TABLE,
  bare: inspectConfig,
};

/** The entry point of bin/kvd. */
export async function main(): Promise<void> {
  setSignalDefaults();
  // A stalled reader of the log must not stall the node.
  const terminal = processTerminal(KVD.name, { mayBlock: false });
  const status = await runProgram(KVD, process.argv.slice(2), terminal);
  // A start that failed half-way may have left a lock or a socket open; neither must hold up the exit.
  if (status === EXIT_CODES.done) exitWhenDone(status);
  else process.exit(status);
}

async function inspectConfig(run: Run): Promise<Result> {
  const { args } = run;
  if (!args.flag("check-config") && !args.flag("print-config")) {
    throw usageError("a command is missing: use init, start, key or move; see kvd --help");
  }
  const { settings } = await configOf(run);
  if (!args.flag("print-config"))
    return { kind: "config", json: { valid: true }, text: "the configuration is valid\n" };
  const rows = settings.map(({ key, value, origin }) => [key, value ?? "-", origin]);
  return {
    kind: "settings",
    json: { settings: settings.map(({ key, value, origin }) => ({ key, value: value ?? null, origin })) },
    text: tableText(run, ["SETTING", "VALUE", "ORIGIN"], rows),
  };
}
