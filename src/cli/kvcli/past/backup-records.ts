import type { Client } from "../../../client/client.ts";
import type { KeysOptions, RecordSource } from "../../../client/options.ts";
import { watchedInterval } from "../../../client/watches/watches.ts";
import { restorePointMsOf } from "../../../tools/backup/restore/restore-plan.ts";
import { isOtherCluster, withoutCountedLease } from "../../../tools/backup/run/other-cluster.ts";
import type { Run } from "../../shared/program/command.ts";
import { runJob } from "../../shared/program/job.ts";
import { print } from "../../shared/program/output.ts";
import { type Restoring, restoredBackup } from "../../shared/syntax/backup-options.ts";

/** Calls `use` with the keys of the `--from` backup as of `--at`, and with that point in time. */
export async function withBackupRecords<Result>(
  run: Run,
  {
    client,
    keys,
    ...backup
  }: { readonly client: Client; readonly keys: KeysOptions } & Pick<Restoring, "path" | "defaultMs">,
  use: (records: RecordSource, pointInTime: Date) => Promise<Result>,
): Promise<Result> {
  // Reading a backup is slow, so first check that the cluster is reachable.
  await client.revisions(keys);
  const { state, plan } = await runJob(run, "nothing was changed", (job) =>
    restoredBackup(run, {
      ...backup,
      job,
      clusterId: client.clusterId.toHex(),
      interval: watchedInterval(keys),
    }),
  );
  await using _ = state;
  const pointInTime = new Date(restorePointMsOf(plan));
  const isForeign = await isOtherCluster(client, await client.revisions(keys), plan);
  const whose = isForeign ? "the backup is from another cluster, and" : "the backup";
  print(run, {
    note: `kvcli: ${whose} has ${state.keyCount} of these keys at ${pointInTime.toISOString()}\n`,
  });
  async function* records(): ReturnType<RecordSource> {
    for (const item of state.keys()) yield isForeign ? withoutCountedLease(item) : item;
  }
  return await use(records, pointInTime);
}
