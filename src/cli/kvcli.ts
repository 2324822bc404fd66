import { CLIENT_EXIT_TABLE } from "./program/exit-codes.ts";
import type { Program } from "./program/program.ts";
import { runProgram } from "./program/program.ts";
import { obeySignalsAsFirstProcess } from "./program/signals.ts";
import { GLOBAL_OPTIONS } from "./session/global-options.ts";
import { processTerminal } from "./terminal/terminal.ts";
import { appendCommand } from "./verbs/kvcli/append.ts";
import { assertCommand } from "./verbs/kvcli/assert.ts";
import { casCommand } from "./verbs/kvcli/cas.ts";
import { countCommand } from "./verbs/kvcli/count.ts";
import { delCommand } from "./verbs/kvcli/del.ts";
import { electCommand } from "./verbs/kvcli/elect.ts";
import { exportCommand } from "./verbs/kvcli/export.ts";
import { getCommand } from "./verbs/kvcli/get.ts";
import { historyCommand } from "./verbs/kvcli/history.ts";
import { importCommand } from "./verbs/kvcli/import.ts";
import { incrCommand } from "./verbs/kvcli/incr.ts";
import { latencyCommand } from "./verbs/kvcli/latency.ts";
import { leaseCommand } from "./verbs/kvcli/lease.ts";
import { lockCommand } from "./verbs/kvcli/lock.ts";
import { lsCommand } from "./verbs/kvcli/ls.ts";
import { mgetCommand } from "./verbs/kvcli/mget.ts";
import { mputCommand } from "./verbs/kvcli/mput.ts";
import { pingCommand } from "./verbs/kvcli/ping.ts";
import { putCommand } from "./verbs/kvcli/put.ts";
import { rangeCommand } from "./verbs/kvcli/range.ts";
import { rmwCommand } from "./verbs/kvcli/rmw.ts";
import { runShell, SHELL_OPTIONS } from "./verbs/kvcli/shell.ts";
import { touchCommand } from "./verbs/kvcli/touch.ts";
import { ttlCommand } from "./verbs/kvcli/ttl.ts";
import { txnCommand } from "./verbs/kvcli/txn.ts";
import { waitCommand } from "./verbs/kvcli/wait.ts";
import { watchCommand } from "./verbs/kvcli/watch.ts";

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
