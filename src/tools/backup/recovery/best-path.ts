import type { Job } from "../../../core/base/job.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import type { Fatal } from "../../../core/base/seams.ts";
import { UnequalValuesError } from "../../../core/paxos/log/salvage.ts";
import { UnsoundBaseError } from "../../../node/storage/offline/offline-base.ts";
import type { SnapshotManifest } from "../../../node/storage/snapshot.ts";
import { SnapshotFileError } from "../../../node/storage/snapshots/snapshot-file.ts";
import { withScratch } from "../../../system/files/scratch.ts";
import { WholeFile } from "../../../system/files/whole-file.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { WrongDigestError, writeRecovered } from "./recovered-snapshot.ts";
import { type LastWrite, lastWriteOf, type RecoveryPath, type RecoveryPlan } from "./recovery-plan.ts";
import type { StoppedNode } from "./stopped-nodes.ts";

const BACKUP_ADVICE = "restore the last backup with 'kvadm snapshot restore'";

/** A plan, the selected path, and the time of its last batch. */
export interface Recovery {
  readonly plan: RecoveryPlan;
  readonly path: RecoveryPath;
  readonly lastWrite: LastWrite | undefined;
}

export interface Recovering extends Job {
  /** Whether the snapshot may replace an existing file. */
  readonly mayReplace: boolean;
  /** Reports a temporary file error and exits. */
  readonly fatal: Fatal;
}

export function recoveryOf(plan: RecoveryPlan, path: RecoveryPath): Recovery {
  return { plan, path, lastWrite: lastWriteOf(plan, path) };
}

/** Writes the best recovery path whose base is intact. Rejects paths that recover less than planned. */
export async function writeBestPath(
  plan: RecoveryPlan,
  file: string,
  job: Recovering,
): Promise<{ readonly recovery: Recovery; readonly manifest: SnapshotManifest }> {
  const reasons: string[] = [];
  const [best] = plan.paths;
  for (const path of plan.paths) {
    if (path.end < (best?.end ?? path.end)) throw shortened(reasons, path, best?.end ?? path.end);
    try {
      return { recovery: recoveryOf(plan, path), manifest: await write({ plan, path, file }, job) };
    } catch (error) {
      const isUnsound =
        error instanceof UnsoundBaseError ||
        error instanceof SnapshotFileError ||
        error instanceof WrongDigestError;
      if (!isUnsound) throw error;
      const reason = `cannot recover from ${path.base.title}: ${error.message}`;
      job.onNote(reason);
      reasons.push(reason);
    }
  }
  throw damaged(`${reasons.join("; ")}: ${BACKUP_ADVICE}`);
}

function write(
  { plan, path, file }: { readonly plan: RecoveryPlan; readonly path: RecoveryPath; readonly file: string },
  job: Recovering,
): Promise<SnapshotManifest> {
  const deps = {
    ...job,
    crypto: new SystemCrypto(),
    createFile: () => WholeFile.create(file, job.mayReplace),
    fatal: (reason: string) =>
      job.fatal(`${reason}; nothing was written: check the free disk space for '${file}'`),
  };
  return withScratch(file, (scratch) => writeRecovered({ ...plan, path }, { ...deps, scratch }));
}

export function nothingLeft({ survivors }: RecoveryPlan): ProgramError {
  const faults = survivors.flatMap(({ name, faults: own }) => own.map((fault) => `${name}: ${fault}`));
  return damaged(`no usable state to recover from (${faults.join("; ")}): ${BACKUP_ADVICE}`);
}

function shortened(reasons: readonly string[], { base, end }: RecoveryPath, planned: number): ProgramError {
  return damaged(
    `${reasons.join("; ")}; the next best recovery begins with ${base.title} and ends at slot ${end}, not ${planned}: ` +
      `${BACKUP_ADVICE}, or recover from a copy of the directory with the damaged parts removed`,
  );
}

function damaged(message: string): ProgramError {
  return new ProgramError(message, { reason: "unhealthy", code: "damaged" });
}

/** Identifies the nodes with conflicting logs. Returns any other error unchanged. */
export function contradictionOf(error: unknown, survivors: readonly StoppedNode[]): unknown {
  if (!(error instanceof UnequalValuesError)) return error;
  const [one, other] = error.holders.map((holder) => survivors[holder]?.name);
  const message =
    `${one} and ${other} hold different values for slot ${error.slot}, which must never happen: one of the two is ` +
    "corrupt; recover from only one of them";
  return new ProgramError(message, { reason: "unhealthy", code: "contradiction", cause: error });
}
