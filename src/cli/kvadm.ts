import { CLIENT_EXIT_TABLE } from "./program/exit-codes.ts";
import type { Program } from "./program/program.ts";
import { runProgram } from "./program/program.ts";
import { obeySignalsAsFirstProcess } from "./program/signals.ts";
import { GLOBAL_OPTIONS } from "./session/global-options.ts";
import { processTerminal } from "./terminal/terminal.ts";
import { bundleCommand } from "./verbs/kvadm/bundle.ts";
import { checkCommand } from "./verbs/kvadm/check.ts";
import { clusterCommand } from "./verbs/kvadm/cluster.ts";
import { compactCommand } from "./verbs/kvadm/compact.ts";
import { configCommand } from "./verbs/kvadm/config.ts";
import { contextCommand } from "./verbs/kvadm/context.ts";
import { devCommand } from "./verbs/kvadm/dev.ts";
import { failoverCommand } from "./verbs/kvadm/failover.ts";
import { groupCommand } from "./verbs/kvadm/group.ts";
import { doctorCommand, healthCommand, isHealthyCommand, isReadyCommand } from "./verbs/kvadm/health.ts";
import { inspectCommand } from "./verbs/kvadm/inspect.ts";
import { keyCommand } from "./verbs/kvadm/key.ts";
import { isLeaderCommand, leaderCommand } from "./verbs/kvadm/leader.ts";
import { logCommand } from "./verbs/kvadm/log.ts";
import { memberCommand } from "./verbs/kvadm/member.ts";
import { netCommand } from "./verbs/kvadm/net.ts";
import { recoverCommand } from "./verbs/kvadm/recover.ts";
import { refetchCommand } from "./verbs/kvadm/refetch.ts";
import { shardCommand } from "./verbs/kvadm/shard.ts";
import { snapshotCommand } from "./verbs/kvadm/snapshot.ts";
import { statusCommand } from "./verbs/kvadm/status.ts";
import { topCommand } from "./verbs/kvadm/top.ts";
import { traceCommand } from "./verbs/kvadm/trace.ts";

const TASKS = {
  "See how the cluster is": [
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
  ],
  "Control access": [keyCommand, contextCommand],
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
