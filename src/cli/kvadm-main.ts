import { isLeaderCommand, leaderCommand, statusCommand } from "./kvadm/commands/state/status.ts";
import { type LazyProgram, runMain } from "./shared/program/main.ts";

export const LAZY_KVADM: LazyProgram = {
  name: "kvadm",
  commands: {
    status: async () => statusCommand,
    leader: async () => leaderCommand,
    "is-leader": async () => isLeaderCommand,
    failover: async () => (await import("./kvadm/commands/setup/failover.ts")).failoverCommand,
    compact: async () => (await import("./kvadm/commands/backup/compact.ts")).compactCommand,
    doctor: async () => (await import("./kvadm/commands/state/health.ts")).doctorCommand,
    health: async () => (await import("./kvadm/commands/state/health.ts")).healthCommand,
    "is-healthy": async () => (await import("./kvadm/commands/state/health.ts")).isHealthyCommand,
    "is-ready": async () => (await import("./kvadm/commands/state/health.ts")).isReadyCommand,
    "ok-to-stop": async () => (await import("./kvadm/commands/state/ok-to-stop.ts")).okToStopCommand,
    top: async () => (await import("./kvadm/commands/state/top.ts")).topCommand,
    member: async () => (await import("./kvadm/commands/setup/member.ts")).memberCommand,
    config: async () => (await import("./kvadm/commands/setup/config.ts")).configCommand,
    key: async () => (await import("./kvadm/commands/access/key.ts")).keyCommand,
    snapshot: async () => (await import("./kvadm/commands/backup/snapshot.ts")).snapshotCommand,
    backup: async () => (await import("./kvadm/commands/backup/backup.ts")).backupCommand,
  },
  whole: async () => (await import("./kvadm.ts")).KVADM,
};

/** The entry point of bin/kvadm. */
export function main(): Promise<void> {
  return runMain(LAZY_KVADM);
}
