import { certCommand } from "./kvadm/verbs/access/cert.ts";
import { contextCommand } from "./kvadm/verbs/access/context.ts";
import { keyCommand } from "./kvadm/verbs/access/key.ts";
import { backupCommand } from "./kvadm/verbs/backup/backup.ts";
import { compactCommand } from "./kvadm/verbs/backup/compact.ts";
import { snapshotCommand } from "./kvadm/verbs/backup/snapshot.ts";
import { auditCommand } from "./kvadm/verbs/problems/audit.ts";
import { bundleCommand } from "./kvadm/verbs/problems/bundle.ts";
import { checkCommand } from "./kvadm/verbs/problems/check.ts";
import { inspectCommand } from "./kvadm/verbs/problems/inspect.ts";
import { logCommand } from "./kvadm/verbs/problems/log.ts";
import { traceCommand } from "./kvadm/verbs/problems/trace.ts";
import { recoverCommand } from "./kvadm/verbs/repair/recover.ts";
import { refetchCommand } from "./kvadm/verbs/repair/refetch.ts";
import { clusterCommand } from "./kvadm/verbs/setup/cluster.ts";
import { configCommand } from "./kvadm/verbs/setup/config.ts";
import { failoverCommand } from "./kvadm/verbs/setup/failover.ts";
import { groupCommand } from "./kvadm/verbs/setup/group.ts";
import { importEtcdCommand } from "./kvadm/verbs/setup/import-etcd.ts";
import { memberCommand } from "./kvadm/verbs/setup/member.ts";
import { moveCommand } from "./kvadm/verbs/setup/move.ts";
import { shardCommand } from "./kvadm/verbs/setup/shard.ts";
import { upgradeCommand } from "./kvadm/verbs/setup/upgrade.ts";
import {
  doctorCommand,
  healthCommand,
  isHealthyCommand,
  isReadyCommand,
} from "./kvadm/verbs/state/health.ts";
import { netCommand } from "./kvadm/verbs/state/net.ts";
import { isLeaderCommand, leaderCommand, statusCommand } from "./kvadm/verbs/state/status.ts";
import { topCommand } from "./kvadm/verbs/state/top.ts";
import { devCommand } from "./kvadm/verbs/trial/dev.ts";
import { CLIENT_EXIT_TABLE } from "./shared/program/exit-codes.ts";
import type { Program } from "./shared/program/program.ts";
import { GLOBAL_OPTIONS } from "./shared/session/global-options.ts";

const TASKS = {
  "Everyday use": [statusCommand, leaderCommand, failoverCommand, compactCommand, doctorCommand],
  "Check the state of the cluster": [
    topCommand,
    netCommand,
    healthCommand,
    isHealthyCommand,
    isReadyCommand,
    isLeaderCommand,
  ],
  "Set it up and change it": [
    clusterCommand,
    memberCommand,
    upgradeCommand,
    configCommand,
    shardCommand,
    groupCommand,
  ],
  "Move from etcd": [moveCommand, importEtcdCommand],
  "Control access": [keyCommand, certCommand, contextCommand],
  "Back it up": [backupCommand, snapshotCommand],
  "Find the cause of a problem": [
    auditCommand,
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
