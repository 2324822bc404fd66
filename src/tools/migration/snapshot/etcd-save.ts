import { ROOT_GROUP } from "../../../core/base/ids.ts";
import { type Fetching, fetchSnapshot } from "../../backup/snapshot/snapshot-fetch.ts";
import type { Sink } from "../../backup/snapshot/snapshot-job.ts";
import type { Saved } from "../../backup/snapshot/whole-snapshot.ts";
import { awaitMembers, hasLeader, type PolledMember } from "../../monitor/poll.ts";
import { boltSnapshot } from "../bolt/bolt-writer.ts";
import type { EtcdAccess } from "./etcd-access.ts";
import { etcdBuckets, refuseSharded } from "./kvd-to-etcd.ts";
import { receivedStream } from "./row-pages.ts";
import { ScratchFile } from "./scratch-file.ts";
import { Stage } from "./stage.ts";

export type SavedForEtcd = Saved & { readonly access: EtcdAccess };

/**
 * Saves a cluster as an etcd snapshot. `directory` is for a temporary file. The result has the size and hash of etcd's file.
 * `check` can throw before anything is written.
 */
export async function saveForEtcd(
  sink: Sink,
  directory: string,
  fetching: Fetching,
  check?: (access: EtcdAccess, members: readonly PolledMember[]) => void,
): Promise<SavedForEtcd> {
  const { client, timeoutMs, job } = fetching;
  const members = await awaitMembers(client, timeoutMs, hasLeader);
  const home = await fetchSnapshot({ id: ROOT_GROUP, operator: client.operator, members }, fetching);
  refuseSharded(home.manifest);
  const manifest = { ...home.manifest, bytes: 0 };
  const access = await ScratchFile.during(directory, async (scratch) => {
    const stream = await receivedStream({ ...home, chunks: home.chunks() }, scratch, job);
    const converted = await etcdBuckets(stream, scratch, job);
    check?.(converted.access, members);
    let stage: Stage | undefined;
    for await (const { blob, remainingBytes } of boltSnapshot(converted.buckets)) {
      await sink.write(blob);
      stage ??= new Stage(job, "wrote", blob.length + remainingBytes);
      await stage.advance(blob.length);
      manifest.bytes += blob.length;
      // The last piece is the hash.
      manifest.hash = blob;
    }
    return converted.access;
  });
  await sink.finish();
  return { manifest, node: home.servedBy, groups: [], access };
}
