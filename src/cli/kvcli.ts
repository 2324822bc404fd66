import { benchCommand } from "./kvcli/verbs/bench.ts";
import { delCommand } from "./kvcli/verbs/del.ts";
import { diffCommand } from "./kvcli/verbs/diff.ts";
import { duCommand } from "./kvcli/verbs/du.ts";
import { exportCommand } from "./kvcli/verbs/export.ts";
import { getCommand, mgetCommand } from "./kvcli/verbs/get.ts";
import { historyCommand } from "./kvcli/verbs/history.ts";
import { importCommand } from "./kvcli/verbs/import.ts";
import { kubeCommand } from "./kvcli/verbs/kube.ts";
import { latencyCommand } from "./kvcli/verbs/latency.ts";
import { leaseCommand } from "./kvcli/verbs/lease.ts";
import { electCommand, lockCommand } from "./kvcli/verbs/lock.ts";
import { lsCommand } from "./kvcli/verbs/ls.ts";
import { appendCommand, casCommand, incrCommand, rmwCommand } from "./kvcli/verbs/modify.ts";
import { pingCommand } from "./kvcli/verbs/ping.ts";
import { mputCommand, putCommand } from "./kvcli/verbs/put.ts";
import { countCommand, rangeCommand } from "./kvcli/verbs/range.ts";
import { restoreCommand } from "./kvcli/verbs/restore.ts";
import { runShell, SHELL_OPTIONS } from "./kvcli/verbs/shell.ts";
import { touchCommand, ttlCommand } from "./kvcli/verbs/ttl.ts";
import { txnCommand } from "./kvcli/verbs/txn.ts";
import { assertCommand, waitCommand } from "./kvcli/verbs/wait.ts";
import { watchCommand } from "./kvcli/verbs/watch.ts";
import { CLIENT_EXIT_TABLE } from "./shared/program/exit-codes.ts";
import type { Program } from "./shared/program/program.ts";
import { GLOBAL_OPTIONS } from "./shared/session/global-options.ts";

const TASKS = {
  "Everyday use": [getCommand, putCommand, delCommand, lsCommand, watchCommand, benchCommand],
  "Read many keys": [mgetCommand, rangeCommand, countCommand, duCommand],
  "Change keys atomically": [mputCommand, incrCommand, appendCommand, casCommand, rmwCommand, txnCommand],
  "Look back and undo": [historyCommand, diffCommand, restoreCommand, kubeCommand],
  "Test keys in scripts": [waitCommand, assertCommand],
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
