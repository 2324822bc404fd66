import { tmpdir } from "node:os";
import { dirname } from "node:path";
import { localError, ProgramError, usageError } from "../../../../core/base/program-error.ts";
import { isUrl } from "../../../../core/base/text/endpoint-text.ts";
import { WholeFile } from "../../../../system/files/whole-file.ts";
import { parseDuration } from "../../../../system/text/duration.ts";
import { refuseUrl } from "../../../../tools/backup/format/backup-directory.ts";
import type { Fetching, Source } from "../../../../tools/backup/snapshot/snapshot-fetch.ts";
import { CHUNK_TIMEOUT_MS } from "../../../../tools/backup/snapshot/snapshot-fetch.ts";
import type { Sink } from "../../../../tools/backup/snapshot/snapshot-job.ts";
import { type Saved, saveWhole } from "../../../../tools/backup/snapshot/whole-snapshot.ts";
import type { EtcdAccess } from "../../../../tools/migration/snapshot/etcd-access.ts";
import { saveForEtcd } from "../../../../tools/migration/snapshot/etcd-save.ts";
import type { PolledMember } from "../../../../tools/monitor/poll.ts";
import { formatBytes } from "../../../../tools/monitor/status-table.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { EXIT_CODES } from "../../../shared/program/exit-codes.ts";
import { runJob } from "../../../shared/program/job.ts";
import { print } from "../../../shared/program/output.ts";
import type { Result } from "../../../shared/program/result.ts";
import { isEncrypted } from "../../../shared/session/cluster-access.ts";
import { endpointsOf, timeoutOf, withClient } from "../../../shared/session/session.ts";
import { timeLimited } from "../../../shared/session/time-limit.ts";
import { refuseRemote } from "../../../shared/syntax/backup-options.ts";
import { snapshotProblem } from "../../../shared/syntax/snapshot-input.ts";

export const saveSnapshot: Command = {
  usage: "save <file>",
  describe: "save a snapshot of a running cluster",
  details: "The snapshot contains all keys, leases and principals. Each group is saved at a single revision.",
  positionals: { file: { type: "string", describe: "the file to write; - writes to stdout" } },
  options: {
    "max-age": {
      type: "string",
      describe: "reuse an existing snapshot if it includes all changes older than this duration",
    },
    "allow-stale": {
      type: "boolean",
      describe: "without a quorum, save one node's state, which may lack acknowledged writes",
    },
    format: {
      type: "string",
      choices: ["kvd", "etcd"],
      describe: "the file format; etcd's tools can also restore the etcd format [kvd]",
    },
    "allow-wider-access": {
      type: "boolean",
      describe: "with --format etcd: save even if etcd would admit clients that kvd rejects",
    },
    force: { type: "boolean", describe: "overwrite an existing file" },
  },
  examples: [
    ["$0 snapshot save kvd.snap", "save all acknowledged writes, from a follower"],
    ["$0 snapshot save -E 127.0.0.1:7402 kvd.snap", "from that node"],
    ["$0 snapshot save - --max-age 1h | gzip > kvd.snap.gz", "accept a snapshot up to an hour old"],
    ["$0 snapshot save etcd.db --format etcd", "save a snapshot that etcd can restore"],
  ],
  run: timeLimited(save),
};

async function save(run: Run): Promise<Result> {
  const file = run.args.text("file");
  refuseUrl(file);
  refuseRemote(file, "the file");
  const maxAge = run.args.optionalText("max-age");
  const maxAgeMs = maxAge === undefined ? 0 : parseDuration(maxAge, "--max-age");
  if (file === "-" && run.terminal.isOutputTty) {
    throw usageError("cannot write a snapshot to a terminal: specify a file, or redirect standard output");
  }
  const needsQuorum = !run.args.flag("allow-stale");
  // A save waits for a leader and then for a quorum. If both are missing, the rest of --timeout is for the stale state, or the advice.
  const timeoutMs = Math.ceil(timeoutOf(run) / (run.timeUp === undefined ? 1 : 4));
  const saving = runJob(run, "nothing was saved", (job) =>
    withSource(run, (source) => saveTo(run, file, { ...source, timeoutMs, job, maxAgeMs, needsQuorum })),
  );
  return resultOf(file, await saving.catch((error: unknown) => Promise.reject(snapshotProblem(error, file))));
}

/** Calls `use` with the selected cluster. If only one UDP endpoint is given, snapshots are fetched from it. */
export async function withSource<Value>(run: Run, use: (source: Source) => Promise<Value>): Promise<Value> {
  const named = run.args.has("endpoints") ? await endpointsOf(run) : [];
  // A URL may lead to another node after each reconnection.
  const sender = named.length === 1 ? named.find(({ host }) => !isUrl(host)) : undefined;
  const timeouts = { timeoutMs: timeoutOf(run), chunkTimeoutMs: timeoutOf(run, CHUNK_TIMEOUT_MS) };
  return withClient(run, (client) => use({ client, sender, ...timeouts }));
}

async function saveTo(run: Run, file: string, fetching: Fetching): Promise<Saved> {
  await using sink =
    file === "-" ? standardOutput(run) : await WholeFile.create(file, run.args.flag("force"));
  if (run.args.optionalText("format") !== "etcd")
    return await saveWhole(sink, file === "-" ? undefined : file, fetching);
  const hasKeys = await isEncrypted(run);
  const saved = await saveForEtcd(
    sink,
    file === "-" ? tmpdir() : dirname(file),
    fetching,
    (access, members) => {
      if (!run.args.flag("allow-wider-access"))
        refuseWiderAccess(access, hasKeys && !members.some(trustsAuthority));
    },
  );
  for (const { kind, text } of saved.access.findings)
    if (kind === "advice") print(run, { note: `kvadm: ${text}\n` });
    else fetching.job.onNote(text);
  return saved;
}

function trustsAuthority({ status }: PolledMember): boolean {
  return status?.measures?.settings.get("etcd.trust_authority") === "on";
}

/** `isChecking` is whether kvd checks permissions even if etcd's authentication is disabled. */
function refuseWiderAccess({ findings }: EtcdAccess, isChecking: boolean): void {
  const wider = findings.filter(({ kind }) => kind === "withdrawn" || (kind === "unchecked" && isChecking));
  if (wider.length === 0) return;
  const lines = [
    "nothing was saved, because an etcd that is restored from this file would admit more clients than kvd:",
    ...wider.map(({ text }) => `  ${text}`),
    "use kvd's own format, or add --allow-wider-access",
  ];
  throw new ProgramError(lines.join("\n"), { reason: "unsafe", code: "looser" });
}

function standardOutput({ terminal }: Run): Sink {
  let isLost = false;
  // A truncated snapshot must not look like a success.
  terminal.whenOutputLost(() => {
    isLost = true;
    // The error may arrive after the last write.
    process.exitCode = EXIT_CODES.local;
  });
  const write = async (bytes: Uint8Array): Promise<void> => {
    terminal.out(bytes);
    await terminal.flushed().catch(() => undefined);
    if (!isLost) return;
    const message = "standard output was closed before the snapshot was complete";
    throw localError("output", message);
  };
  return { write, finish: () => write(new Uint8Array(0)), [Symbol.asyncDispose]: async () => undefined };
}

/** The result goes to stderr if stdout carries the snapshot. */
function resultOf(file: string, { manifest, node, groups }: Saved): Result {
  const { machine } = manifest;
  const fields = {
    file,
    node,
    cluster_id: manifest.clusterId.toHex(),
    watermark: Number(manifest.watermark),
    revision: machine.revision,
    cluster_time: new Date(machine.timeMs).toISOString(),
    keys: machine.keyCount,
    chunks: manifest.chunks,
    bytes: manifest.bytes,
    hash: manifest.hash.toHex(),
    ...(groups.length > 0 && { groups }),
  };
  const name = file === "-" ? "kvadm: saved" : file;
  const more =
    groups.length === 0 ? "" : ` and ${groups.length === 1 ? "1 group" : `${groups.length} groups`}`;
  const text = `${name}: ${formatBytes(fields.bytes)}, ${fields.keys} keys at revision ${fields.revision}, from ${node}${more}\n`;
  return { kind: "snapshot_saved", json: fields, text, toStderr: file === "-" };
}
