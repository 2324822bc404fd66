import { CLUSTER_0_4 } from "../../base/cluster-version.ts";
import { count, field } from "../arguments/fields.ts";
import { operation } from "./operation.ts";

/** Stores the time that a backup reaches. With 0 it sets a mark in the side log instead. It takes no revision. */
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
  },
  result: {},
  access: () => "backup",
  versionNeeded: () => CLUSTER_0_4,
  apply({ untilMs, ...progress }, draft) {
    const { sideLog, revision } = draft;
    if (untilMs === 0) {
      sideLog.mark();
      sideLog.holds.onMark(progress, draft);
    } else sideLog.noteBackup(untilMs);
    return { kind: "result", result: { kind: "note-backup", revision } };
  },
});
