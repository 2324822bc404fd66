import { BackupDirectory } from "../../../tools/backup/format/backup-directory.ts";
import { knownDirectories } from "../../../tools/backup/known-directories.ts";
import { DirectoryBackup, findBackup } from "../../../tools/history/backup.ts";
import { type Past, pastOf } from "../../../tools/kube/past/history.ts";
import { clusterTime } from "../../shared/syntax/time-option.ts";
import { identityAsker } from "../past/backup-identities.ts";
import { inRegistry, type KubeRun } from "./registry-job.ts";

/** The history, extended by the `--from` backup or, by default, the local one. */
export function pastFor(run: KubeRun): Promise<Past> {
  const path = run.args.optionalPath("from");
  const ask = identityAsker(run);
  return inRegistry(run, async (cluster) => {
    const backup =
      path === undefined
        ? await findBackup(cluster, knownDirectories(run.terminal.environment), ask)
        : new DirectoryBackup(BackupDirectory.existing(path), ask);
    return pastOf(cluster, backup, +(await clusterTime(run)));
  });
}
