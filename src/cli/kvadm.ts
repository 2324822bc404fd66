import { certCommand } from "./kvadm/commands/access/cert.ts";
import { contextCommand } from "./kvadm/commands/access/context.ts";
import { keyCommand } from "./kvadm/commands/access/key.ts";
import { backupCommand } from "./kvadm/commands/backup/backup.ts";
import { compactCommand } from "./kvadm/commands/backup/compact.ts";
import { snapshotCommand } from "./kvadm/commands/backup/snapshot.ts";
import { auditCommand } from "./kvadm/commands/problems/audit.ts";
import { bundleCommand } from "./kvadm/commands/problems/bundle.ts";
import { checkCommand } from "./kvadm/commands/problems/check.ts";
import { inspectCommand } from "./kvadm/commands/problems/inspect.ts";
import { logCommand } from "./kvadm/commands/problems/log.ts";
import { traceCommand } from "./kvadm/commands/problems/trace.ts";
import { recoverCommand } from "./kvadm/commands/repair/recover.ts";
import { refetchCommand } from "./kvadm/commands/repair/refetch.ts";
import { clusterCommand } from "./kvadm/commands/setup/cluster.ts";
import { configCommand } from "./kvadm/commands/setup/config.ts";
import { failoverCommand } from "./kvadm/commands/setup/failover.ts";
import { groupCommand } from "./kvadm/commands/setup/group.ts";
import { importEtcdCommand } from "./kvadm/commands/setup/import-etcd.ts";
import { memberCommand } from "./kvadm/commands/setup/member.ts";
import { migrateCommand } from "./kvadm/commands/setup/migrate.ts";
import { shardCommand } from "./kvadm/commands/setup/shard.ts";
import { upgradeCommand } from "./kvadm/commands/setup/upgrade.ts";
import {
  doctorCommand,
  healthCommand,
  isHealthyCommand,
  isReadyCommand,
} from "./kvadm/commands/state/health.ts";
import { netCommand } from "./kvadm/commands/state/net.ts";
import { okToStopCommand } from "./kvadm/commands/state/ok-to-stop.ts";
import { isLeaderCommand, leaderCommand, statusCommand } from "./kvadm/commands/state/status.ts";
import { topCommand } from "./kvadm/commands/state/top.ts";
import { devCommand } from "./kvadm/commands/trial/dev.ts";
import { CLIENT_EXIT_TABLE } from "./shared/program/exit-codes.ts";
import type { Program } from "./shared/program/program.ts";
import { GLOBAL_OPTIONS } from "./shared/session/global-options.ts";

const TASKS = {
  "Everyday use": [statusCommand, leaderCommand, failoverCommand, compactCommand, doctorCommand],
  "Monitor the cluster": [
    topCommand,
    netCommand,
    healthCommand,
    isHealthyCommand,
    isReadyCommand,
    okToStopCommand,
    isLeaderCommand,
  ],
  "Set up and configure": [
    clusterCommand,
    memberCommand,
    upgradeCommand,
    configCommand,
    shardCommand,
    groupCommand,
  ],
  "Migrate from etcd": [migrateCommand, importEtcdCommand],
  "Control access": [keyCommand, certCommand, contextCommand],
  "Back up and restore": [backupCommand, snapshotCommand],
  Troubleshoot: [auditCommand, checkCommand, traceCommand, logCommand, inspectCommand, bundleCommand],
  Repair: [refetchCommand, recoverCommand],
  "Local development": [devCommand],
};

/** The administration CLI. */
export const KVADM: Program = {
  name: "kvadm",
  describe: "administer a kvd cluster",
  commands: Object.values(TASKS).flat(),
  tasks: TASKS,
  options: GLOBAL_OPTIONS,
  examples: [
    ["$0 status", "show the state of all members"],
    ["$0 top", "show their load"],
    ["$0 dev up", "start a local three-node cluster"],
  ],
  exitTable: CLIENT_EXIT_TABLE,
};
