import { ProgramError } from "../../../../core/base/program-error.ts";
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

export const ETCD_FILE_OPTIONS = {
  "skip-hash-check": {
    type: "boolean",
    describe: "accept an etcd file that has no hash, such as a member's own member/snap/db",
  },
  "ignore-corrupt-alarm": {
    type: "boolean",
    describe: "accept an etcd file with a CORRUPT alarm, if it comes from a healthy member",
  },
} as const;

/** Throws a ProgramError if the file's values may be corrupted, unless ETCD_FILE_OPTIONS accept that. */
export function demandIntact({ args }: Run, { file, hasHash }: EtcdStore): void {
  if (!hasHash && !args.flag("skip-hash-check"))
    throw new ProgramError(
      "the file has no hash, so corrupted values cannot be detected. If etcdctl snapshot save wrote it, it is truncated: " +
        "use another copy. If it is a member's own file, add --skip-hash-check",
      { reason: "unhealthy", code: "no_hash" },
    );
  const alarms = args.flag("ignore-corrupt-alarm") ? [] : corruptionsIn(file);
  if (alarms.length > 0)
    throw new ProgramError(
      `${alarms.join("; ")}. Every member's file has the alarm: find a healthy member with etcdctl endpoint hashkv --cluster, ` +
        "and use its file with --ignore-corrupt-alarm",
      { reason: "unhealthy", code: "corrupt_alarm" },
    );
}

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
