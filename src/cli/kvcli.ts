import { appendCommand } from "./kvcli/verbs/append.ts";
import { assertCommand } from "./kvcli/verbs/assert.ts";
import { casCommand } from "./kvcli/verbs/cas.ts";
import { countCommand } from "./kvcli/verbs/count.ts";
import { delCommand } from "./kvcli/verbs/del.ts";
import { electCommand } from "./kvcli/verbs/elect.ts";
import { exportCommand } from "./kvcli/verbs/export.ts";
import { getCommand } from "./kvcli/verbs/get.ts";
import { historyCommand } from "./kvcli/verbs/history.ts";
import { importCommand } from "./kvcli/verbs/import.ts";
import { incrCommand } from "./kvcli/verbs/incr.ts";
import { latencyCommand } from "./kvcli/verbs/latency.ts";
import { leaseCommand } from "./kvcli/verbs/lease.ts";
import { lockCommand } from "./kvcli/verbs/lock.ts";
import { lsCommand } from "./kvcli/verbs/ls.ts";
import { mgetCommand } from "./kvcli/verbs/mget.ts";
import { mputCommand } from "./kvcli/verbs/mput.ts";
import { pingCommand } from "./kvcli/verbs/ping.ts";
import { putCommand } from "./kvcli/verbs/put.ts";
import { rangeCommand } from "./kvcli/verbs/range.ts";
import { rmwCommand } from "./kvcli/verbs/rmw.ts";
import { runShell, SHELL_OPTIONS } from "./kvcli/verbs/shell.ts";
import { touchCommand } from "./kvcli/verbs/touch.ts";
import { ttlCommand } from "./kvcli/verbs/ttl.ts";
import { txnCommand } from "./kvcli/verbs/txn.ts";
import { waitCommand } from "./kvcli/verbs/wait.ts";
import { watchCommand } from "./kvcli/verbs/watch.ts";
import { CLIENT_EXIT_TABLE } from "./shared/program/exit-codes.ts";
import type { Program } from "./shared/program/program.ts";
import { runProgram } from "./shared/program/program.ts";
import { obeySignalsAsFirstProcess } from "./shared/program/signals.ts";
import { GLOBAL_OPTIONS } from "./shared/session/global-options.ts";
import { processTerminal } from "./shared/terminal/terminal.ts";

const TASKS = {
  Read: [getCommand, mgetCommand, lsCommand, rangeCommand, countCommand, historyCommand],
  Write: [
    putCommand,
    delCommand,
    mputCommand,
    incrCommand,
    appendCommand,
    casCommand,
    rmwCommand,
    txnCommand,
  ],
  "Follow and test keys": [watchCommand, waitCommand, assertCommand],
  "Let keys expire": [ttlCommand, touchCommand, leaseCommand],
  "Coordinate programs": [lockCommand, electCommand],
  "Copy data": [exportCommand, importCommand],
  "Test the connection": [pingCommand, latencyCommand],
};

/** The command-line client. */
export const KVCLI: Program = {
  name: "kvcli",
  describe: "read and change the data of a kvd cluster",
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

/** The entry point of bin/kvcli. */
export async function main(): Promise<void> {
  obeySignalsAsFirstProcess();
  process.exitCode = await runProgram(KVCLI, process.argv.slice(2), processTerminal(KVCLI.name));
}
