import { bundleCommand } from "./kvadm/verbs/bundle.ts";
import { certCommand } from "./kvadm/verbs/cert.ts";
import { checkCommand } from "./kvadm/verbs/check.ts";
import { clusterCommand } from "./kvadm/verbs/cluster.ts";
import { compactCommand } from "./kvadm/verbs/compact.ts";
import { configCommand } from "./kvadm/verbs/config.ts";
import { contextCommand } from "./kvadm/verbs/context.ts";
import { devCommand } from "./kvadm/verbs/dev.ts";
import { failoverCommand } from "./kvadm/verbs/failover.ts";
import { groupCommand } from "./kvadm/verbs/group.ts";
import { doctorCommand, healthCommand, isHealthyCommand, isReadyCommand } from "./kvadm/verbs/health.ts";
import { importEtcdCommand } from "./kvadm/verbs/import-etcd.ts";
import { inspectCommand } from "./kvadm/verbs/inspect.ts";
import { keyCommand } from "./kvadm/verbs/key.ts";
import { logCommand } from "./kvadm/verbs/log.ts";
import { memberCommand } from "./kvadm/verbs/member.ts";
import { netCommand } from "./kvadm/verbs/net.ts";
import { recoverCommand } from "./kvadm/verbs/recover.ts";
import { refetchCommand } from "./kvadm/verbs/refetch.ts";
import { shardCommand } from "./kvadm/verbs/shard.ts";
import { snapshotCommand } from "./kvadm/verbs/snapshot.ts";
import { isLeaderCommand, leaderCommand, statusCommand } from "./kvadm/verbs/status.ts";
import { topCommand } from "./kvadm/verbs/top.ts";
import { traceCommand } from "./kvadm/verbs/trace.ts";
import { CLIENT_EXIT_TABLE } from "./shared/program/exit-codes.ts";
import type { Program } from "./shared/program/program.ts";
import { runProgram } from "./shared/program/program.ts";
import { obeySignalsAsFirstProcess } from "./shared/program/signals.ts";
import { GLOBAL_OPTIONS } from "./shared/session/global-options.ts";
import { processTerminal } from "./shared/terminal/terminal.ts";

const TASKS = {
  "Check the state of the cluster": [
    statusCommand,
    topCommand,
    netCommand,
    healthCommand,
    isHealthyCommand,
    isReadyCommand,
    leaderCommand,
    isLeaderCommand,
  ],
  "Set it up and change it": [
    clusterCommand,
    memberCommand,
    failoverCommand,
    configCommand,
    shardCommand,
    groupCommand,
    importEtcdCommand,
  ],
  "Control access": [keyCommand, certCommand, contextCommand],
  "Back it up and free space": [snapshotCommand, compactCommand],
  "Find the cause of a problem": [
    doctorCommand,
    checkCommand,
    traceCommand,
    logCommand,
    inspectCommand,
    bundleCommand,
  ],
  "Repair it": [refetchCommand, recoverCommand],
  "Try it out": [devCommand],
};

/** The program for operators. */
export const KVADM: Program = {
  name: "kvadm",
  describe: "administer a kvd cluster",
  commands: Object.values(TASKS).flat(),
  tasks: TASKS,
  options: GLOBAL_OPTIONS,
  examples: [
    ["$0 status", "show the state of all members"],
    ["$0 top", "show their load"],
    ["$0 dev up", "three real nodes on this host, to try things out"],
  ],
  exitTable: CLIENT_EXIT_TABLE,
};

/** The entry point of bin/kvadm. */
export async function main(): Promise<void> {
  obeySignalsAsFirstProcess();
  process.exitCode = await runProgram(KVADM, process.argv.slice(2), processTerminal(KVADM.name));
}
