import { CLUSTER_0_4 } from "../../base/cluster-version.ts";
import { count } from "../arguments/fields.ts";
import { operation } from "./operation.ts";

/** Stores the time that a backup reaches. With 0 it sets a mark in the side log instead. It takes no revision. */
export const noteBackup = operation({
  kind: "note-backup",
  type: 30,
  fields: { untilMs: count(1, "time") },
  result: {},
  access: () => "backup",
  versionNeeded: () => CLUSTER_0_4,
  apply({ untilMs }, { sideLog, revision }) {
    if (untilMs === 0) sideLog.mark();
    else sideLog.noteBackup(untilMs);
    return { kind: "result", result: { kind: "note-backup", revision } };
  },
});
