import { usageError } from "../../../core/base/program-error.ts";
import { knownDirectories } from "../../../tools/backup/known-directories.ts";
import { type AskIdentities, DirectoryBackup, findBackup } from "../../../tools/kube/past/backup.ts";
import { type Past, pastOf } from "../../../tools/kube/past/history.ts";
import { identitiesOf } from "../../shared/syntax/backup-options.ts";
import { inRegistry, type KubeRun } from "./registry-job.ts";

/** The history, extended by the `--from` backup or, by default, the local one. */
export function pastFor(run: KubeRun): Promise<Past> {
  const path = run.args.optionalPath("from");
  let identities: Promise<readonly string[]> | undefined;
  const ask: AskIdentities = (directory) => {
    identities ??= identitiesFor(run, directory);
    return identities;
  };
  return inRegistry(run, async (cluster) => {
    const backup =
      path === undefined
        ? await findBackup(cluster, knownDirectories(run.terminal.environment), ask)
        : new DirectoryBackup(path, ask);
    return pastOf(cluster, backup, Date.now());
  });
}

async function identitiesFor(run: KubeRun, directory: string): Promise<readonly string[]> {
  const { args, terminal } = run;
  const problem = `the backup in ${directory} is encrypted`;
  const typed = args.optionalText("identity");
  const path =
    typed ?? (terminal.isInteractive ? (await terminal.ask(`${problem}; identity file: `)).trim() : "");
  if (path === "") throw usageError(`${problem}: specify its private key file with --identity`);
  return identitiesOf(run, path);
}
