import { applyCommand } from "./kvcli/commands/apply.ts";
import { benchCommand } from "./kvcli/commands/bench.ts";
import { delCommand } from "./kvcli/commands/del.ts";
import { diffCommand } from "./kvcli/commands/diff.ts";
import { duCommand } from "./kvcli/commands/du.ts";
import { exportCommand } from "./kvcli/commands/export.ts";
import { getCommand, mgetCommand } from "./kvcli/commands/get.ts";
import { historyCommand } from "./kvcli/commands/history.ts";
import { importCommand } from "./kvcli/commands/import.ts";
import { kubeCommand } from "./kvcli/commands/kube.ts";
import { latencyCommand } from "./kvcli/commands/latency.ts";
import { leaseCommand } from "./kvcli/commands/lease.ts";
import { electCommand, lockCommand } from "./kvcli/commands/lock.ts";
import { lsCommand } from "./kvcli/commands/ls.ts";
import { appendCommand, casCommand, incrCommand, rmwCommand } from "./kvcli/commands/modify.ts";
import { pingCommand } from "./kvcli/commands/ping.ts";
import { mputCommand, putCommand } from "./kvcli/commands/put.ts";
import { countCommand, rangeCommand } from "./kvcli/commands/range.ts";
import { restoreCommand } from "./kvcli/commands/restore.ts";
import { runCommand } from "./kvcli/commands/run.ts";
import { runShell, SHELL_OPTIONS } from "./kvcli/commands/shell.ts";
import { touchCommand, ttlCommand } from "./kvcli/commands/ttl.ts";
import { txnCommand } from "./kvcli/commands/txn.ts";
import { assertCommand, waitCommand } from "./kvcli/commands/wait.ts";
import { watchCommand } from "./kvcli/commands/watch.ts";
import { CLIENT_EXIT_TABLE } from "./shared/program/exit-codes.ts";
import type { Program } from "./shared/program/program.ts";
import { GLOBAL_OPTIONS } from "./shared/session/global-options.ts";

const TASKS = {
  "Everyday use": [getCommand, putCommand, delCommand, lsCommand, watchCommand, benchCommand],
  "Read many keys": [mgetCommand, rangeCommand, countCommand, duCommand],
  "Change keys atomically": [mputCommand, incrCommand, appendCommand, casCommand, rmwCommand, txnCommand],
  "History and undo": [historyCommand, diffCommand, restoreCommand, kubeCommand],
  "Test keys in scripts": [waitCommand, assertCommand],
  "Expire keys": [ttlCommand, touchCommand, leaseCommand],
  "Coordinate programs": [lockCommand, electCommand],
  "Configure services": [applyCommand, runCommand],
  "Copy data": [exportCommand, importCommand],
  "Test the connection": [pingCommand, latencyCommand],
};

/** The command-line client. */
export const KVCLI: Program = {
  name: "kvcli",
  describe: "read and write data in a kvd cluster",
  commands: Object.values(TASKS).flat(),
  tasks: TASKS,
  options: GLOBAL_OPTIONS,
  examples: [
    ["$0 put greeting hello", "store a value"],
    ["$0 get greeting", "and read it back"],
  ],
  exitTable: CLIENT_EXIT_TABLE,
  bare: (run) => runShell(KVCLI, run),
  bareOptions: SHELL_OPTIONS,
};
