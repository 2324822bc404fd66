import { CLUSTER_0_14, CLUSTER_FLOOR, hasRule } from "../../base/cluster-version.ts";
import { count, field } from "../arguments/fields.ts";
import { badRequest } from "../arguments/invalid-reasons.ts";
import { invalidBackupNameReason, reachOf, standInName, withReport } from "../watched-backups.ts";
import { operation } from "./operation.ts";
import { READS_NO_VALUE } from "./value-cost.ts";

/**
 * Records the time up to which a backup is complete. With 0 and no problem, it sets a mark in the side log instead. It does not
 * increment the revision.
 */
export const noteBackup = operation({
  kind: "note-backup",
  type: 30,
  admission: "exempt",
  fields: { untilMs: count(1, "time") },
  // A mark's `BackupProgress`. It changes no row, so releases that ignore it reach the same state.
  options: {
    backup: field("positiveIfAny", 2, "backup's id"),
    needsFrom: field("positiveIfAny", 3, "revision"),
    mapEpoch: field("positiveIfAny", 4, "epoch"),
    // Used only at cluster versions that those releases never run.
    name: field("backupName", 5, "backup's name", invalidBackupNameReason),
    problem: field("positiveIfAny", 6, "problem"),
  },
  result: {},
  access: () => "backup",
  versionNeeded: ({ problem }) => (problem === undefined ? CLUSTER_FLOOR : CLUSTER_0_14),
  valueCost: READS_NO_VALUE,
  apply({ untilMs, name, problem, ...progress }, draft) {
    const { sideLog, revision, author } = draft;
    if (untilMs === 0 && problem === undefined) {
      sideLog.mark();
      sideLog.holds.onMark(progress, draft);
    } else {
      const principal = author.kind === "principal" ? author.id : "";
      const report = { name: name ?? standInName(principal), principal, ...reachOf(untilMs, problem) };
      const isWatched = hasRule(draft.clusterVersion, "watched-backups");
      const exists = (id: string): boolean => draft.principals.get(id) !== undefined;
      sideLog.noteBackups(
        draft.clusterVersion,
        isWatched ? withReport(sideLog.watched, report, exists) : [],
        untilMs,
      );
    }
    return { kind: "result", result: { kind: "note-backup", revision } };
  },
});

/** Stops watching a backup, until it reports again. */
export const retireBackup = operation({
  kind: "retire-backup",
  type: 26,
  admission: "exempt",
  fields: { name: field("backupName", 1, "backup's name", invalidBackupNameReason) },
  result: {},
  access: () => "admin",
  acts: ({ name }) => [{ what: "setting", detail: `retired the backup ${name}` }],
  valueCost: READS_NO_VALUE,
  apply({ name }, { sideLog, revision, clusterVersion }) {
    const others = sideLog.watched.filter((one) => one.name !== name);
    if (others.length === sideLog.watched.length)
      return {
        kind: "failure",
        failure: badRequest(`no backup is called '${name}'; kvadm backup status lists them`),
      };
    const expectsNone = others.length === 0 && hasRule(clusterVersion, "expected-backups");
    sideLog.noteBackups(clusterVersion, others, expectsNone ? 0 : undefined);
    return { kind: "result", result: { kind: "retire-backup", revision } };
  },
});
