import { toHex } from "../../../base/bytes.ts";
import { SystemCrypto } from "../../../io/system-crypto.ts";
import { UnequalValuesError } from "../../../paxos/salvage.ts";
import { UnsoundBaseError } from "../../../storage/offline-base.ts";
import type { SnapshotManifest } from "../../../storage/snapshot.ts";
import { SnapshotFileError } from "../../../storage/snapshot-file.ts";
import { refuseExisting, WholeFile } from "../../files/whole-file.ts";
import { formatBytes } from "../../monitor/status-table.ts";
import type { Command, Run } from "../../program/command.ts";
import type { ExitCode } from "../../program/exit-codes.ts";
import { EXIT_CODES } from "../../program/exit-codes.ts";
import { printResult } from "../../program/output.ts";
import { ProgramError, usageError } from "../../program/program-error.ts";
import type { Result } from "../../program/result.ts";
import { EndSignals } from "../../program/signals.ts";
import { type RecoveryDeps, WrongDigestError, writeRecovered } from "../../recovery/recovered-snapshot.ts";
import { type Recovery, recoveryFields, recoveryLines } from "../../recovery/recovery-lines.ts";
import { type Course, lastWriteOf, planRecovery, type RecoveryPlan } from "../../recovery/recovery-plan.ts";
import { openStoppedNodes } from "../../recovery/stopped-nodes.ts";
import { ProgressLine } from "../../terminal/progress-line.ts";
import { titledText } from "../../terminal/table.ts";

const BACKUP_ADVICE = "restore the last backup with 'kvadm snapshot restore'";

/** `kvadm recover`: salvages a snapshot from a cluster that has permanently lost its majority. */
export const recoverCommand: Command = {
  usage: "recover <data-dirs..>",
  describe:
    "after the permanent loss of a majority: build a snapshot from the data directories of stopped nodes, and report what may be lost",
  positionals: {
    "data-dirs": { type: "string", describe: "the data directories of all surviving members" },
  },
  options: {
    out: { type: "string", describe: "the snapshot's file, for kvadm snapshot restore" },
    unsafe: { type: "boolean", describe: "accept that acknowledged writes may be lost; a last resort" },
    "dry-run": { type: "boolean", describe: "only show what would be recovered and what may be lost" },
    force: { type: "boolean", describe: "overwrite an existing file" },
  },
  examples: [
    ["$0 recover /var/lib/kvd --dry-run", "what the directory holds, and what may be lost"],
    ["$0 recover n1/ n2/ --out left.snap --unsafe", "several directories may recover more than one"],
    ["$0 snapshot restore left.snap --single --data-dir new/", "then create a new cluster from the snapshot"],
  ],
  run: recover,
};

async function recover(run: Run): Promise<Result | ExitCode> {
  const { args } = run;
  const file = args.optionalPath("out");
  const isDryRun = args.flag("dry-run");
  if (file === undefined && !isDryRun)
    throw usageError("give --out FILE for the snapshot, or --dry-run to see what it would hold");
  if (file === "-") throw usageError("--out needs the name of a file: standard output is used for the plan");
  const { survivors, close } = await openStoppedNodes(args.texts("data-dirs"), new SystemCrypto());
  try {
    const plan = planRecovery(survivors);
    const [best] = plan.courses;
    if (best === undefined) throw nothingLeft(plan);
    if (isDryRun || file === undefined) {
      printResult(run, resultOf(recoveryOf(plan, best), undefined));
      refuseMajority(plan);
      return EXIT_CODES.done;
    }
    refuseMajority(plan);
    if (!args.flag("unsafe")) throw unacknowledged();
    if (!args.flag("force")) refuseExisting(file);
    const { course, manifest } = await writeFirst(run, plan, file);
    return resultOf(recoveryOf(plan, course), { file, manifest });
  } catch (error) {
    throw contradictionOf(
      error,
      survivors.map(({ name }) => name),
    );
  } finally {
    await close();
  }
}

function recoveryOf(plan: RecoveryPlan, course: Course): Recovery {
  return { plan, course, lastWrite: lastWriteOf(plan, course) };
}

/** Writes the first course whose base is intact. Refuses a course that recovers less than the plan promised. */
async function writeFirst(
  run: Run,
  plan: RecoveryPlan,
  file: string,
): Promise<{ readonly course: Course; readonly manifest: SnapshotManifest }> {
  const reasons: string[] = [];
  const [best] = plan.courses;
  for (const course of plan.courses) {
    if (course.end < (best?.end ?? course.end)) throw shortened(reasons, course, best?.end ?? course.end);
    try {
      return { course, manifest: await write(run, { plan, course, file }) };
    } catch (error) {
      const isUnsound =
        error instanceof UnsoundBaseError ||
        error instanceof SnapshotFileError ||
        error instanceof WrongDigestError;
      if (!isUnsound) throw error;
      const reason = `cannot begin with ${course.base.title}: ${error.message}`;
      run.terminal.err(`kvadm: ${reason}\n`);
      reasons.push(reason);
    }
  }
  throw damaged(`${reasons.join("; ")}: ${BACKUP_ADVICE}`);
}

async function write(
  run: Run,
  { plan, course, file }: { readonly plan: RecoveryPlan; readonly course: Course; readonly file: string },
): Promise<SnapshotManifest> {
  const interruption = new EndSignals();
  const progress = new ProgressLine(run.terminal, () => performance.now());
  const isQuiet = run.args.flag("quiet");
  const mayReplace = run.args.flag("force");
  const deps: RecoveryDeps = {
    crypto: new SystemCrypto(),
    scratch: `${file}.${process.pid}.scratch`,
    createFile: () => WholeFile.create(file, mayReplace),
    onProgress: (fraction, what) => {
      if (!isQuiet) progress.show(fraction, what);
    },
    signal: interruption.signal,
    fatal: (reason) => {
      run.terminal.err(`kvadm: ${reason}; nothing was written: is there room beside '${file}'?\n`);
      return process.exit(EXIT_CODES.local);
    },
  };
  try {
    return await writeRecovered({ ...plan, course }, deps);
  } catch (error) {
    const exitCode = interruption.status;
    if (exitCode === undefined) throw error;
    throw new ProgramError("interrupted; nothing was written", {
      exitCode,
      code: "interrupted",
      cause: error,
    });
  } finally {
    progress.clear();
    interruption.release();
  }
}

function resultOf(
  recovery: Recovery,
  written: { readonly file: string; readonly manifest: SnapshotManifest } | undefined,
): Result {
  const json = { dry_run: written === undefined, ...recoveryFields(recovery) };
  const text = titledText(recoveryLines(recovery));
  if (written === undefined) return { kind: "recovery", json, text };
  const { file, manifest } = written;
  const { keyCount, revision } = manifest.machine;
  const next =
    `${file}: ${formatBytes(manifest.bytes)}, ${keyCount} keys at revision ${revision}; create a new cluster from it ` +
    "with 'kvadm snapshot restore', and never start a node of the old one again\n";
  return {
    kind: "recovery",
    json: { ...json, file, keys: keyCount, revision, hash: toHex(manifest.hash) },
    text: [text, next],
  };
}

/** Recovery risks data needlessly if a majority can be started. */
function refuseMajority({ majority }: RecoveryPlan): void {
  if (majority === undefined) return;
  const message =
    `${majority.join(" and ")} are a majority of the voters, and their directories are sound: start these nodes, ` +
    "and nothing is lost";
  throw new ProgramError(message, { exitCode: EXIT_CODES.unsafe, code: "majority" });
}

function unacknowledged(): ProgramError {
  const message =
    "acknowledged writes may be lost: see which with --dry-run, and add --unsafe when no majority can be brought back";
  return new ProgramError(message, { exitCode: EXIT_CODES.unsafe, code: "unsafe" });
}

function nothingLeft({ survivors }: RecoveryPlan): ProgramError {
  const faults = survivors.flatMap(({ name, faults: own }) => own.map((fault) => `${name}: ${fault}`));
  return damaged(`no state is left to recover from (${faults.join("; ")}): ${BACKUP_ADVICE}`);
}

function shortened(reasons: readonly string[], { base, end }: Course, planned: number): ProgramError {
  return damaged(
    `${reasons.join("; ")}; the next best recovery begins with ${base.title} and ends at slot ${end}, not ${planned}: ` +
      `${BACKUP_ADVICE}, or recover from a copy of the directory with the damaged parts removed`,
  );
}

function damaged(message: string): ProgramError {
  return new ProgramError(message, { exitCode: EXIT_CODES.unhealthy, code: "damaged" });
}

function contradictionOf(error: unknown, names: readonly string[]): unknown {
  if (!(error instanceof UnequalValuesError)) return error;
  const [one, other] = error.holders.map((holder) => names[holder]);
  const message =
    `${one} and ${other} hold different values for slot ${error.slot}, which must never happen: one of the two is ` +
    "corrupt; recover from only one of them";
  return new ProgramError(message, { exitCode: EXIT_CODES.unhealthy, code: "contradiction", cause: error });
}
