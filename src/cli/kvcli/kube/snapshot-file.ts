import { tmpdir } from "node:os";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { SnapshotKeys } from "../../../tools/kube/files/snapshot-keys.ts";
import { ScratchFile } from "../../../tools/migration/snapshot/scratch-file.ts";
import type { Run } from "../../shared/program/command.ts";
import { runJob } from "../../shared/program/job.ts";
import { demandIntact, readSnapshotFile } from "../../shared/syntax/snapshot-input.ts";
import { inRegistry, type KubeRun, noKubernetes, rootOf, UNCHANGED } from "./registry-job.ts";

/**
 * Reads and checks an etcd or kvd snapshot, and keeps it open for the duration of `use`.
 * A file that may be corrupted can be viewed, but a restore takes it only on request.
 */
export function withSnapshot<T>(
  run: Run,
  path: string,
  use: (run: KubeRun<SnapshotKeys>) => Promise<T>,
  purpose: "view" | "restore" = "view",
): Promise<T> {
  const [root, directory] = [rootOf(run), tmpdir()];
  const useKeys = async (client: SnapshotKeys): Promise<T> => {
    const file = { ...run, client, root };
    const first = await inRegistry(file, ({ signal }) => client.scan({ prefix: root, signal }).next());
    if (first.done) throw noKubernetes(root, ` in ${path}`);
    return use(file);
  };
  return ScratchFile.during(directory, (scratch) =>
    readSnapshotFile(run, {
      path,
      directory,
      doing: "read",
      async etcd(file) {
        const keys = await runJob(run, UNCHANGED, (job) =>
          SnapshotKeys.ofEtcd(file, scratch, job).finally(file.demandUnchanged),
        );
        if (purpose === "restore") demandIntact(run, file);
        return useKeys(keys);
      },
      kvd: (source) =>
        runJob(run, UNCHANGED, ({ signal }) =>
          SnapshotKeys.ofKvd(source, new SystemCrypto(), scratch, signal),
        ).then(useKeys),
    }),
  );
}
