import { createReadStream } from "node:fs";
import type { Job } from "../../../../core/base/job.ts";
import { ProgramError, usageError } from "../../../../core/base/program-error.ts";
import type { SnapshotManifest } from "../../../../node/storage/snapshot.ts";
import { openSnapshotSource } from "../../../../node/storage/snapshots/snapshot-source.ts";
import { withScratch } from "../../../../system/files/scratch.ts";
import { refuseExisting, WholeFile } from "../../../../system/files/whole-file.ts";
import { requireEngine } from "../../../../system/io/lmdb-engine.ts";
import { SystemCrypto } from "../../../../system/io/system-crypto.ts";
import { showScope } from "../../../../system/text/shard-text.ts";
import { titledText } from "../../../../system/text/table.ts";
import {
  contradictionOf,
  nothingLeft,
  type Recovering,
  type Recovery,
  recoveryOf,
  writeBestPath,
} from "../../../../tools/backup/recovery/best-path.ts";
import { LOG_LOSS } from "../../../../tools/backup/recovery/lost-log.ts";
import {
  haveMajorities,
  type RecoveredGroups,
  recoverGroups,
} from "../../../../tools/backup/recovery/recovered-groups.ts";
import { hasMap, planRecovery, type RecoveryPlan } from "../../../../tools/backup/recovery/recovery-plan.ts";
import { openStoppedNodes, type StoppedNode } from "../../../../tools/backup/recovery/stopped-nodes.ts";
import { joinedSnapshot } from "../../../../tools/backup/snapshot/joined-snapshot.ts";
import { writeSnapshot } from "../../../../tools/backup/snapshot/snapshot-job.ts";
import { countingKeys } from "../../../../tools/backup/snapshot/visible-keys.ts";
import { formatBytes } from "../../../../tools/monitor/status-table.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import type { ExitCode } from "../../../shared/program/exit-codes.ts";
import { EXIT_CODES } from "../../../shared/program/exit-codes.ts";
import { runJob } from "../../../shared/program/job.ts";
import { printResult, warn } from "../../../shared/program/output.ts";
import type { Result } from "../../../shared/program/result.ts";
import { refuseRemote } from "../../../shared/syntax/backup-options.ts";
import { groupFields, groupLines, recoveryFields, recoveryLines } from "../../recovery/recovery-lines.ts";

/** `kvadm recover`: salvages a snapshot from a cluster that has permanently lost its majority. */
export const recoverCommand: Command = {
  usage: "recover <data-dirs..>",
  describe: "recover from permanent loss of quorum",
  details:
    "Builds a snapshot from the data directories of stopped nodes, and reports what may be lost. " +
    "See docs/guides/lost-quorum.md, or on Kubernetes docs/guides/helm.md.",
  positionals: {
    "data-dirs": { type: "string", describe: "the data directories of all surviving members" },
  },
  options: {
    out: { type: "string", describe: "the snapshot file to write, for kvadm snapshot restore" },
    unsafe: { type: "boolean", describe: "accept that acknowledged writes may be lost; a last resort" },
    "dry-run": { type: "boolean", describe: "only show what would be recovered and what may be lost" },
    force: { type: "boolean", describe: "overwrite an existing file" },
  },
  examples: [
    ["$0 recover /var/lib/kvd/main --dry-run", "preview the recoverable data and possible losses"],
    ["$0 recover n1/ n2/ --out left.snap --unsafe", "additional directories may recover more data"],
    ["$0 snapshot restore left.snap --single --data-dir new/", "then create a new cluster from the snapshot"],
  ],
  run: recover,
};

async function recover(run: Run): Promise<Result | ExitCode> {
  const { args } = run;
  const file = args.optionalPath("out");
  const isDryRun = args.flag("dry-run");
  if (file === undefined && !isDryRun)
    throw usageError("specify --out FILE for the snapshot, or --dry-run to see what it would hold");
  if (file === "-") throw usageError("--out requires a file name: standard output is used for the plan");
  if (file !== undefined) refuseRemote(file, "--out");
  requireEngine();
  await using nodes = await openStoppedNodes(args.texts("data-dirs"), new SystemCrypto());
  const { survivors, replicas } = nodes;
  try {
    const plan = planRecovery(survivors);
    const [best] = plan.paths;
    if (best === undefined) throw nothingLeft(plan);
    for (const { name } of survivors.filter(({ log }) => log.loss === LOG_LOSS))
      warn(run, `${name} ${LOG_LOSS}, so writes that it had not yet flushed to its state may be missing`);
    if (replicas.length > 0 || hasMap(plan, best)) return await recoverSharded(run, plan, replicas);
    if (isDryRun || file === undefined) {
      printResult(run, resultOf(recoveryOf(plan, best), undefined));
      refuseMajority(plan);
      return EXIT_CODES.done;
    }
    refuseMajority(plan);
    refuseUnasked(run, file);
    const { recovery, manifest } = await runJob(run, "nothing was written", (job) =>
      writeBestPath(plan, file, recovering(run, job)),
    );
    return resultOf(recovery, await writtenOf(file, manifest));
  } catch (error) {
    throw contradictionOf(error, survivors);
  }
}

/** Shard ownership is known only after replay, so a dry run also replays the states. */
function recoverSharded(
  run: Run,
  plan: RecoveryPlan,
  replicas: readonly StoppedNode[],
): Promise<Result | ExitCode> {
  const out = run.args.optionalPath("out");
  const file = run.args.flag("dry-run") ? undefined : out;
  if (file !== undefined) refuseUnasked(run, file);
  return runJob(run, "nothing was written", (job) =>
    withScratch(out, async (scratch) => {
      const groups = await recoverGroups({ plan, replicas, scratch }, recovering(run, job));
      if (file === undefined) printResult(run, resultOf(groups.home, undefined, groups));
      if (haveMajorities(groups)) refuseMajority(plan);
      if (file === undefined) return EXIT_CODES.done;
      const joined = await joinedSnapshot(groups.parts, scratch, job);
      await writeSnapshot(joined, await WholeFile.create(file, run.args.flag("force")), job);
      for (const gap of groups.parts.cover.gaps)
        warn(run, `the snapshot lacks ${showScope(gap)}, which could not be found in these directories`);
      return resultOf(groups.home, await writtenOf(file, joined.manifest), groups);
    }),
  );
}

function recovering({ args, terminal }: Run, job: Job): Recovering {
  const fatal = (reason: string): never => {
    terminal.err(`kvadm: ${reason}\n`);
    return process.exit(EXIT_CODES.local);
  };
  return { ...job, mayReplace: args.flag("force"), fatal };
}

interface Written {
  readonly file: string;
  readonly manifest: SnapshotManifest;
  readonly keyCount: number;
}

async function writtenOf(file: string, manifest: SnapshotManifest): Promise<Written> {
  const { keyCount, clearings } = manifest.machine;
  if (clearings === undefined) return { file, manifest, keyCount };
  const crypto = new SystemCrypto();
  const counted = countingKeys(await openSnapshotSource(crypto, createReadStream(file)), crypto);
  for await (const _ of counted.rows());
  return { file, manifest, keyCount: counted.keyCount() };
}

function resultOf(recovery: Recovery, written: Written | undefined, groups?: RecoveredGroups): Result {
  const json = {
    dry_run: written === undefined,
    ...recoveryFields(recovery),
    ...(groups && groupFields(groups)),
  };
  const text = titledText([...recoveryLines(recovery), ...(groups === undefined ? [] : groupLines(groups))]);
  if (written === undefined) return { kind: "recovery", json, text };
  const { file, manifest, keyCount } = written;
  const { revision } = manifest.machine;
  const next =
    `${file}: ${formatBytes(manifest.bytes)}, ${keyCount} keys at revision ${revision}; create a new cluster from it ` +
    "with 'kvadm snapshot restore', and never start a node of the old one again\n";
  return {
    kind: "recovery",
    json: { ...json, file, keys: keyCount, revision, hash: manifest.hash.toHex() },
    text: [text, next],
  };
}

/** Recovery needlessly risks data loss if a quorum can still be started. */
function refuseMajority({ majority }: RecoveryPlan): void {
  if (majority === undefined) return;
  const message =
    `${majority.join(" and ")} are a majority of the voters, and their directories are intact: start these nodes, ` +
    "and nothing is lost";
  throw new ProgramError(message, { reason: "unsafe", code: "majority" });
}

function refuseUnasked({ args }: Run, file: string): void {
  if (!args.flag("unsafe")) throw unacknowledged();
  if (!args.flag("force")) refuseExisting(file);
}

function unacknowledged(): ProgramError {
  const message =
    "acknowledged writes may be lost: review them with --dry-run, and add --unsafe if quorum cannot be restored";
  return new ProgramError(message, { reason: "unsafe", code: "unsafe" });
}
