import { tmpdir } from "node:os";
import { newIncarnation } from "../../../../core/base/incarnation.ts";
import { ProgramError, usageError } from "../../../../core/base/program-error.ts";
import { formatEndpoint } from "../../../../core/base/text/endpoint-text.ts";
import { shownPrincipals } from "../../../../core/kv/state.ts";
import { formatNodeKeys } from "../../../../node/settings/node-keys-text.ts";
import { initDataDirectory } from "../../../../node/storage/data-directory.ts";
import type { SnapshotSource } from "../../../../node/storage/snapshots/snapshot-source.ts";
import {
  type InitialState,
  refusePartial,
  restoredClusterId,
  restoredState,
  type SnapshotOrigin,
} from "../../../../node/storage/state/initial-state.ts";
import { nearestDirectory } from "../../../../system/files/whole-file.ts";
import { SystemCrypto } from "../../../../system/io/system-crypto.ts";
import { SystemRandom } from "../../../../system/io/system-random.ts";
import { titledText } from "../../../../system/text/table.ts";
import { shardCommands } from "../../../../tools/backup/snapshot/joined-snapshot.ts";
import {
  collectUsers,
  type SnapshotUsers,
  usersOfEtcd,
} from "../../../../tools/backup/snapshot/restored-users.ts";
import { countingKeys } from "../../../../tools/backup/snapshot/visible-keys.ts";
import { formatFields, formatLine } from "../../../../tools/diagnosis/state-lines.ts";
import type { EtcdStore } from "../../../../tools/migration/snapshot/etcd-store.ts";
import { stateFromEtcd } from "../../../../tools/migration/snapshot/etcd-to-kvd.ts";
import { formatBytes } from "../../../../tools/monitor/status-table.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { print, warn } from "../../../shared/program/output.ts";
import type { Json, Result } from "../../../shared/program/result.ts";
import { timeLimited } from "../../../shared/session/time-limit.ts";
import { inNodeDirectory } from "../../../shared/settings/denied-file.ts";
import { isMissing, ownLog } from "../../../shared/settings/existing-node.ts";
import { type NewNode, NODE_OPTIONS, newNodeOf } from "../../../shared/settings/new-node.ts";
import { ifMissingOption } from "../../../shared/syntax/if-missing.ts";
import { demandIntact, ETCD_FILE_OPTIONS, readSnapshotFile } from "../../../shared/syntax/snapshot-input.ts";
import { ADMIN_KEY_OPTION, accessReport, installedAdmin } from "../../recovery/restored-access.ts";
import { etcdStoreResult, withEtcdStore } from "./etcd-snapshot.ts";
import { saveSnapshot } from "./snapshot-save.ts";

const FILE = {
  file: {
    type: "string",
    describe:
      "a kvd or etcd snapshot, or a stopped etcd's member/snap/db, optionally gzip or zip; - reads stdin",
  },
} as const;

export const AFTER_LOSS_OPTION = {
  "after-loss": {
    type: "boolean",
    default: true,
    describe:
      "skip the revisions used after the snapshot was saved; --no-after-loss keeps an etcd snapshot's revision and history, " +
      "which is safe only if nothing was written since",
  },
} as const;

const inspectSnapshot: Command = {
  usage: "inspect <file>",
  describe: "show a summary of a snapshot",
  details: "For a kvd snapshot, only the manifest is read.",
  positionals: FILE,
  examples: [["$0 snapshot inspect kvd.snap", "cluster, revision, keys, members"]],
  run: (run) =>
    reading(run, {
      doing: "reading",
      kvd: async (source) => resultOf("snapshot", source, {}),
      etcd: async (store) => etcdStoreResult("snapshot", store),
    }),
};

const verifySnapshot: Command = {
  usage: "verify <file>",
  describe: "verify the integrity of a snapshot",
  details: "Checks every chunk, every record and the overall hash.",
  positionals: FILE,
  options: ETCD_FILE_OPTIONS,
  examples: [
    ["$0 snapshot verify kvd.snap", "exit code 7 if it is damaged"],
    ["$0 snapshot verify etcd.db", "also report data that exceeds kvd's limits, with exit code 5"],
  ],
  run: timeLimited(verify),
};

const restoreSnapshot: Command = {
  usage: "restore <file>",
  describe: "create a data directory from a snapshot",
  details:
    "Run this for each node to form a new cluster. It has the users of the snapshot, plus the admin of the node files if its key is newer. " +
    "If that is unknown, it exits with code 8 and asks for --admin-key.",
  positionals: FILE,
  options: {
    ...NODE_OPTIONS,
    ...ADMIN_KEY_OPTION,
    ...ETCD_FILE_OPTIONS,
    ...ifMissingOption("the directory holds this node, restored from this snapshot"),
    "allow-wider-access": {
      type: "boolean",
      describe: "restore into an unencrypted cluster even if the etcd snapshot has authentication enabled",
    },
    ...AFTER_LOSS_OPTION,
  },
  examples: [
    [
      "$0 snapshot restore kvd.snap --cluster cluster.yaml --node n1 --data-dir /var/lib/kvd/main",
      "one node of several; restore the others from the same file",
    ],
    ["$0 snapshot restore kvd.snap --node-file n1.node --data-dir /var/lib/kvd/main", "the same, encrypted"],
    [
      "$0 snapshot restore etcd.db --node-file n1.node --data-dir /var/lib/kvd/main",
      "restore etcd's data, including leases and users",
    ],
    [
      "$0 snapshot restore kvd.snap --single --listen 127.0.0.1:7410 --data-dir /tmp/kvd",
      "a single-node cluster, to examine the data",
    ],
  ],
  run: timeLimited(restore),
};

/** `kvadm snapshot save|inspect|verify|restore`. */
export const snapshotCommand: Command = {
  usage: "snapshot",
  describe: "save, inspect, verify and restore snapshots",
  commands: [saveSnapshot, inspectSnapshot, verifySnapshot, restoreSnapshot],
};

function verify(run: Run): Promise<Result> {
  return reading(run, {
    doing: "verified",
    async kvd(source) {
      refusePartial(source.manifest);
      let rows = 0;
      const counted = countingKeys(source, new SystemCrypto());
      for await (const some of counted.rows()) rows += some.length;
      return resultOf("snapshot_verify", source, { rows }, counted.keyCount());
    },
    async etcd(store) {
      demandIntact(run, store.file);
      store.census.demandFit();
      return etcdStoreResult("snapshot_verify", store);
    },
  });
}

const TRUST_NOTE =
  "kvadm: etcd's authentication was off, so it served every certificate of its CA, such as kubeadm's server.crt; " +
  "kvd does that only with the settings etcd.client_cert: required and etcd.trust_authority: on\n";

async function restore(run: Run): Promise<Result> {
  const node = await newNodeOf(run);
  if (node.identity.joined !== undefined)
    throw usageError("--node-file: a node that joins a cluster receives its state from that cluster");
  if (run.args.flag("if-missing") && run.args.flag("single"))
    throw usageError("--if-missing cannot be used with --single, which creates a new cluster each time");
  return restoreNode(run, node);
}

type Restored = Result & { readonly json: Json; readonly text: string };

/** Creates the node's directory from the snapshot in the argument `file`. */
export function restoreNode(run: Run, node: NewNode): Promise<Restored> {
  return reading(run, {
    doing: "restored",
    // The system's temporary directory may be in memory, so a restore uses the disk that it writes to.
    directory: nearestDirectory(node.directory),
    kvd: (source) => createNode(run, node, contentOfKvd(node, source)),
    etcd: (store) => createNode(run, node, contentOfEtcd(run, node, store)),
  });
}

/** What a new node takes from a snapshot. */
interface Content {
  readonly state: InitialState;
  readonly snapshot: SnapshotOrigin;
  /** Complete once the state's rows have been read. */
  readonly users: () => SnapshotUsers;
  /** Complete at the same time. */
  readonly keyCount?: () => number;
  /** These would restore the snapshot's shards. */
  readonly commands?: readonly string[];
}

function contentOfKvd({ identity }: NewNode, source: SnapshotSource): Content {
  const [{ manifest }, crypto] = [source, new SystemCrypto()];
  const { keyCount, ...counted } = countingKeys(source, crypto);
  const state = restoredState(counted, identity.genesis, crypto);
  return {
    ...collectUsers(state, manifest, crypto),
    keyCount,
    snapshot: manifest,
    commands: shardCommands(manifest),
  };
}

function contentOfEtcd(run: Run, node: NewNode, store: EtcdStore): Content {
  demandIntact(run, store.file);
  if (store.auth.isEnabled && node.keys === undefined && mustCreate(run, node)) refuseWiderAccess(run);
  const [{ genesis }, crypto] = [node.identity, new SystemCrypto()];
  const users = () => usersOfEtcd(store.principals);
  const admin = mustCreate(run, node) ? installedAdmin(run, node, users()) : undefined;
  const state = stateFromEtcd(store, genesis, crypto, admin?.id);
  if (node.keys !== undefined && !store.auth.isEnabled) print(run, { note: TRUST_NOTE });
  if (!run.args.flag("after-loss")) return { state, snapshot: { hash: store.hash }, users };
  // Nodes restored with and without this option must not form one cluster.
  const hash = crypto.sha256(store.hash);
  const skipping = restoredState({ ...state, manifest: { ...state.mark, hash } }, genesis, crypto);
  return { state: skipping, snapshot: { hash }, users };
}

function refuseWiderAccess({ args }: Run): void {
  if (args.flag("allow-wider-access")) return;
  const message =
    "nothing was restored, because this etcd required authentication, and an unencrypted cluster serves every local user on its own port: " +
    "use --node-file with a file from kvadm cluster new --out, or add --allow-wider-access to protect only the etcd API";
  throw new ProgramError(message, { reason: "unsafe", code: "looser" });
}

function mustCreate({ args }: Run, { directory }: NewNode): boolean {
  return !args.flag("if-missing") || isMissing(directory);
}

async function createNode(run: Run, node: NewNode, content: Content): Promise<Restored> {
  const { state: initialState, snapshot, users, commands = [] } = content;
  const { directory, name, identity, keys, tls } = node;
  const crypto = new SystemCrypto();
  const clusterId = restoredClusterId(crypto, identity.clusterId, snapshot);
  const restored = {
    ...identity,
    clusterId,
    incarnation: newIncarnation("restore", Date.now(), new SystemRandom()),
  };
  const changed = mustCreate(run, node);
  await inNodeDirectory(directory, async (path) => {
    const secrets = keys && (() => formatNodeKeys({ ...keys, founder: installedAdmin(run, node, users()) }));
    if (changed) await initDataDirectory(path, restored, crypto, { initialState, secrets, tls });
    else await ownLog({ ...node, directory: path, identity: restored });
  });
  const access = changed ? accessReport(run, node, users()) : undefined;
  if (access?.warning) warn(run, access.warning);
  const { revision, mustSkip } = initialState.mark.machine;
  const keyCount = content.keyCount?.() ?? initialState.mark.machine.keyCount;
  const advice = [
    "all keys are in the root group; once the cluster is running, shard them again:",
    ...commands,
  ].join("\n  ");
  const json = {
    data_dir: directory,
    node: name,
    cluster_id: clusterId.toHex(),
    keys: keyCount,
    revision,
    changed,
    ...access?.json,
    ...(commands.length > 0 && { shard_commands: commands }),
  };
  const why = mustSkip
    ? "skipping all revisions that the lost cluster used"
    : "the snapshot's revision; if clients have seen later ones, restore without --no-after-loss";
  const text =
    `${directory}: node ${name} of the new cluster ${json.cluster_id.slice(0, 16)}, ${keyCount} keys; ` +
    `revisions continue above ${revision}, ${why}\n` +
    (access?.text ?? "") +
    (commands.length === 0 ? "" : `${advice}\n`);
  return { kind: "snapshot_restore", json, text: changed ? text : `${directory}: unchanged\n` };
}

/** A command's handlers for both snapshot formats. */
interface Reading<Value> {
  readonly doing: string;
  /** For temporary files. */
  readonly directory?: string;
  kvd(source: SnapshotSource): Promise<Value>;
  etcd(store: EtcdStore): Promise<Value>;
}

function reading<Value>(
  run: Run,
  { doing, directory = tmpdir(), kvd, etcd }: Reading<Value>,
): Promise<Value> {
  const path = run.args.text("file");
  return readSnapshotFile(run, {
    path,
    doing,
    directory,
    kvd,
    etcd: (file) => withEtcdStore(run, file, directory, etcd),
  });
}

function resultOf(
  kind: string,
  source: SnapshotSource,
  more: Readonly<Record<string, number>>,
  keyCount = source.manifest.machine.keyCount,
): Result {
  const { manifest, format, savedMs } = source;
  const { machine, membership } = manifest;
  const members = membership.members.map(({ id, name, role, address }) => {
    return { id: Number(id), name, role, endpoint: formatEndpoint(address) };
  });
  const fields = {
    cluster_id: manifest.clusterId.toHex(),
    watermark: Number(manifest.watermark),
    digest: manifest.digest,
    revision: machine.revision,
    compacted: machine.compacted,
    saved_at: savedMs === undefined ? null : new Date(savedMs).toISOString(),
    cluster_time: new Date(machine.timeMs).toISOString(),
    keys: keyCount,
    leases: machine.leaseCount,
    principals: shownPrincipals(machine),
    chunks: manifest.chunks,
    bytes: manifest.bytes,
    hash: manifest.hash.toHex(),
    ...formatFields(format),
    ...more,
  };
  const rows: readonly (readonly [string, string])[] = [
    ["cluster", fields.cluster_id],
    ["state", `of all slots below ${fields.watermark}, digest ${fields.digest}`],
    ["revision", `${fields.revision}, history retained after ${fields.compacted}`],
    [
      "time",
      fields.saved_at ?? `${fields.cluster_time} or later; the version that saved it did not record when`,
    ],
    ["keys", `${fields.keys}`],
    ["leases", `${fields.leases}`],
    ["principals", `${fields.principals}`],
    ["size", `${formatBytes(fields.bytes)} in ${fields.chunks} chunks`],
    ["hash", fields.hash],
    formatLine(format),
    ...members.map((member) => ["member", `${member.name}  ${member.endpoint}  ${member.role}`] as const),
    ...shardCommands(manifest).map((command) => ["sharded by", command] as const),
    ...Object.entries(more).map(([title, count]) => [title, `${count} verified`] as const),
  ];
  return { kind, json: { ...fields, members }, text: titledText(rows) };
}
