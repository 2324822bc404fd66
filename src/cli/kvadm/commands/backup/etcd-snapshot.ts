import { titledText } from "../../../../system/text/table.ts";
import type { EtcdFile } from "../../../../tools/migration/snapshot/etcd-file.ts";
import {
  corruptionsIn,
  type EtcdStore,
  readEtcdStore,
} from "../../../../tools/migration/snapshot/etcd-store.ts";
import { ScratchFile } from "../../../../tools/migration/snapshot/scratch-file.ts";
import { formatBytes } from "../../../../tools/monitor/status-table.ts";
import type { Run } from "../../../shared/program/command.ts";
import { runJob } from "../../../shared/program/job.ts";
import type { Result } from "../../../shared/program/result.ts";

/** Reads an etcd snapshot. Temporary files go in `directory`. */
export function withEtcdStore<Value>(
  run: Run,
  file: EtcdFile,
  directory: string,
  use: (store: EtcdStore) => Promise<Value>,
): Promise<Value> {
  return runJob(run, "nothing was created", (job) =>
    ScratchFile.during(directory, async (scratch) => {
      const store = await readEtcdStore(file, scratch, job).finally(file.demandUnchanged);
      return use(store);
    }),
  );
}

/** The output of `inspect` and `verify`. */
export function etcdStoreResult(kind: string, store: EtcdStore): Result {
  const { file, hash, hasHash, raftIndex, keys, leases, auth, census } = store;
  const json = {
    format: "etcd",
    raft_index: raftIndex,
    revision: keys.revision,
    compacted: keys.compacted,
    keys: census.keys,
    leases: leases.size,
    users: auth.users.length,
    roles: auth.roles.length,
    auth_enabled: auth.isEnabled,
    bytes: file.bytes,
    hash: hash.toString("hex"),
    hash_verified: hasHash,
  };
  const text = titledText([
    [
      "format",
      hasHash
        ? "an etcd snapshot"
        : "an etcd member's database or a truncated snapshot: it has no hash to check",
    ],
    ["raft index", `${raftIndex}`],
    ["revision", `${json.revision}, history retained after ${json.compacted}`],
    ["keys", `${json.keys}`],
    ["leases", `${json.leases}`],
    ["users", `${json.users}, with ${json.roles} roles; authentication is ${auth.isEnabled ? "on" : "off"}`],
    [
      "size",
      `${formatBytes(json.bytes)}, of which the current keys and values use ${formatBytes(census.bytes)}`,
    ],
    ["hash", json.hash],
    ...corruptionsIn(file).map((alarm) => ["alarm", alarm] as const),
  ]);
  return { kind, json, text };
}
