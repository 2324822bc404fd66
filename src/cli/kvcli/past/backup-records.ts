import { momentMsOf } from "../../../backup/restore/restore-plan.ts";
import { toHex } from "../../../base/bytes.ts";
import type { Client } from "../../../client/client.ts";
import type { KeysOptions, RecordSource } from "../../../client/options.ts";
import { watchedInterval } from "../../../client/watches/watches.ts";
import type { Run } from "../../shared/program/command.ts";
import { runJob } from "../../shared/program/job.ts";
import { print } from "../../shared/program/output.ts";
import { type Restoring, restoredBackup } from "../../shared/syntax/backup-options.ts";

/** Stands for a lease of another cluster, whose id may belong to an unrelated lease here. */
const ENDED_LEASE = Number.MAX_SAFE_INTEGER;

/** Gives `use` the keys as the backup in `--from` has them at `--at`, and that moment. */
export async function withBackupRecords<Result>(
  run: Run,
  {
    client,
    keys,
    ...backup
  }: { readonly client: Client; readonly keys: KeysOptions } & Pick<Restoring, "path" | "defaultMs">,
  use: (records: RecordSource, moment: Date) => Promise<Result>,
): Promise<Result> {
  // Reading a backup takes long, so the cluster must answer first.
  await client.revisions(keys);
  const { state, plan } = await runJob(run, "nothing was changed", (job) =>
    restoredBackup(run, { ...backup, job, interval: watchedInterval(keys) }),
  );
  const moment = new Date(momentMsOf(plan));
  const isForeign = plan.full.cluster_id !== toHex(client.clusterId);
  const whose = isForeign ? "the backup is of another cluster, and" : "the backup";
  print(run, { note: `kvcli: ${whose} has ${state.keyCount} of these keys at ${moment.toISOString()}\n` });
  async function* records(): ReturnType<RecordSource> {
    for (const item of state.keys()) {
      const isEnded = isForeign && item.record.leaseId !== 0;
      yield isEnded ? { ...item, record: { ...item.record, leaseId: ENDED_LEASE } } : item;
    }
  }
  try {
    return await use(records, moment);
  } finally {
    await state.close();
  }
}
