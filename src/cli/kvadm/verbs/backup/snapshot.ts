import { shardCommands } from "../../../../backup/snapshot/joined-snapshot.ts";
import { toHex } from "../../../../base/bytes.ts";
import { usageError } from "../../../../base/program-error.ts";
import { formatEndpoint } from "../../../../client/endpoint-text.ts";
import { SystemCrypto } from "../../../../io/system-crypto.ts";
import { formatBytes } from "../../../../monitor/status-table.ts";
import { formatNodeKeys } from "../../../../settings/node-keys-text.ts";
import { initDataDirectory } from "../../../../storage/data-directory.ts";
import { dataDirectoryProblem } from "../../../../storage/directory/data-directory-problem.ts";
import { openSnapshotSource, type SnapshotSource } from "../../../../storage/snapshots/snapshot-source.ts";
import { refusePartial, restoredClusterId, restoredState } from "../../../../storage/state/founding-state.ts";
import { titledText } from "../../../../text/table.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import type { Result } from "../../../shared/program/result.ts";
import { NODE_OPTIONS, newNodeOf } from "../../../shared/settings/new-node.ts";
import { snapshotPieces, snapshotProblem } from "../../recovery/snapshot-input.ts";
import { saveSnapshot } from "./snapshot-save.ts";

const FILE = {
  file: { type: "string", describe: "a file that snapshot save wrote; - reads stdin" },
} as const;

const inspectSnapshot: Command = {
  usage: "inspect <file>",
  describe: "show a snapshot's manifest without reading the whole file",
  positionals: FILE,
  examples: [["$0 snapshot inspect kvd.snap", "cluster, revision, keys, members"]],
  run: async (run) => {
    const file = run.args.text("file");
    return resultOf("snapshot", await reading(run, file, "reading", async (source) => source), {});
  },
};

const verifySnapshot: Command = {
  usage: "verify <file>",
  describe: "read a whole snapshot and check every chunk, every record and the overall hash",
  positionals: FILE,
  examples: [["$0 snapshot verify kvd.snap", "status 7 if it is damaged"]],
  run: verify,
};

const restoreSnapshot: Command = {
  usage: "restore <file>",
  describe: "create a node's data directory from a snapshot; do so for each node to form a new cluster",
  positionals: FILE,
  options: NODE_OPTIONS,
  examples: [
    [
      "$0 snapshot restore kvd.snap --cluster cluster.yaml --node n1 --data-dir /var/lib/kvd",
      "one node of several; restore the others from the same file",
    ],
    ["$0 snapshot restore kvd.snap --node-file n1.node --data-dir /var/lib/kvd", "the same, encrypted"],
    [
      "$0 snapshot restore kvd.snap --single --listen 127.0.0.1:7410 --data-dir /tmp/kvd",
      "a single-node cluster, to examine the data",
    ],
  ],
  run: restore,
};

/** `kvadm snapshot save|inspect|verify|restore`. */
export const snapshotCommand: Command = {
  usage: "snapshot",
  describe: "save, inspect, verify and restore snapshots",
  commands: [saveSnapshot, inspectSnapshot, verifySnapshot, restoreSnapshot],
};

async function verify(run: Run): Promise<Result> {
  const file = run.args.text("file");
  let rows = 0;
  const verified = await reading(run, file, "verified", async (source) => {
    refusePartial(source.manifest);
    for await (const some of source.rows()) rows += some.length;
    return source;
  });
  return resultOf("snapshot_verify", verified, { rows });
}

async function restore(run: Run): Promise<Result> {
  const file = run.args.text("file");
  const crypto = new SystemCrypto();
  const { directory, name, identity, keys, tls } = await newNodeOf(run);
  if (identity.joined !== undefined)
    throw usageError("--node-file: a node that joins a cluster gets its state from there");
  const restored = await reading(run, file, "restored", async (source) => {
    const clusterId = restoredClusterId(crypto, identity.clusterId, source.manifest);
    const founding = restoredState(source, identity.genesis);
    try {
      const secrets = keys && formatNodeKeys(keys);
      await initDataDirectory(directory, { ...identity, clusterId }, crypto, { founding, secrets, tls });
    } catch (error) {
      throw dataDirectoryProblem(error);
    }
    return {
      clusterId: toHex(clusterId),
      machine: founding.mark.machine,
      commands: shardCommands(source.manifest),
    };
  });
  const { keyCount, revision } = restored.machine;
  const { commands } = restored;
  const advice = ["all keys are in home; once the cluster runs, spread them again:", ...commands].join(
    "\n  ",
  );
  const fields = {
    data_dir: directory,
    node: name,
    cluster_id: restored.clusterId,
    keys: keyCount,
    revision,
    ...(commands.length > 0 && { shard_commands: commands }),
  };
  return {
    kind: "snapshot_restore",
    json: fields,
    text:
      `${directory}: node ${name} of the new cluster ${restored.clusterId.slice(0, 16)}, ${keyCount} keys; ` +
      `revisions continue above ${revision}, and above all that the lost cluster has used\n` +
      (commands.length === 0 ? "" : `${advice}\n`),
  };
}

/** Opens the snapshot file for the duration of `use`. */
async function reading<Result>(
  run: Run,
  file: string,
  doing: string,
  use: (source: SnapshotSource) => Promise<Result>,
): Promise<Result> {
  const pieces = snapshotPieces(run, file, doing);
  try {
    return await use(await openSnapshotSource(new SystemCrypto(), pieces));
  } catch (error) {
    throw snapshotProblem(error, file);
  } finally {
    await pieces.return();
  }
}

function resultOf(kind: string, source: SnapshotSource, more: Readonly<Record<string, number>>): Result {
  const { manifest, savedMs } = source;
  const { machine, membership } = manifest;
  const members = membership.members.map(({ id, name, role, address }) => {
    return { id: Number(id), name, role, endpoint: formatEndpoint(address) };
  });
  const fields = {
    cluster_id: toHex(manifest.clusterId),
    watermark: Number(manifest.watermark),
    digest: manifest.digest,
    revision: machine.revision,
    compacted: machine.compacted,
    saved_at: savedMs === undefined ? null : new Date(savedMs).toISOString(),
    cluster_time: new Date(machine.timeMs).toISOString(),
    keys: machine.keyCount,
    leases: machine.leaseCount,
    principals: machine.principalCount,
    chunks: manifest.chunks,
    bytes: manifest.bytes,
    hash: toHex(manifest.hash),
    ...more,
  };
  const rows: readonly (readonly [string, string])[] = [
    ["cluster", fields.cluster_id],
    ["state", `of all slots below ${fields.watermark}, digest ${fields.digest}`],
    ["revision", `${fields.revision}, changes known above ${fields.compacted}`],
    [
      "time",
      fields.saved_at ?? `${fields.cluster_time} or later; the version that saved it did not record when`,
    ],
    ["keys", `${fields.keys}`],
    ["leases", `${fields.leases}`],
    ["principals", `${fields.principals}`],
    ["size", `${formatBytes(fields.bytes)} in ${fields.chunks} chunks`],
    ["hash", fields.hash],
    ...members.map((member) => ["member", `${member.name}  ${member.endpoint}  ${member.role}`] as const),
    ...shardCommands(manifest).map((command) => ["sharded by", command] as const),
    ...Object.entries(more).map(([title, count]) => [title, `${count} verified`] as const),
  ];
  return { kind, json: { ...fields, members }, text: titledText(rows) };
}
