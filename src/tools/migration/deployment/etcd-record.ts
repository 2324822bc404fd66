import { existsSync, readdirSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { z } from "zod";
import { localError } from "../../../core/base/program-error.ts";
import { readText } from "../../../system/files/text-file.ts";
import { WholeFile } from "../../../system/files/whole-file.ts";
import { entriesAbove, segmentsIn } from "../snapshot/etcd-log.ts";
import type { Configuration } from "./etcd-flags.ts";
import type { Observed } from "./etcd-process.ts";
import { demandNone, type Migration, type Obstacle } from "./machine.ts";
import { lastStartOf, logPath, ownerOfSegment } from "./member-file.ts";
import { PLAN, type Plan, type PlannedMember } from "./plan-file.ts";
import { isSecret } from "./verdicts.ts";

// The plan directory records each machine's last observed etcd state and dry run result. Once etcd stops, the migration
// relies on this record, and fails if there is evidence of a later process, which may have used different flags or
// data. It also fails unless the last process has passed a dry run. Restarts are not always detectable, so it warns
// unless it monitored etcd until shutdown.

const pairs = z.array(z.tuple([z.string(), z.string()])).transform((entries) => new Map(entries));
const RECORD = z.object({
  process: z.object({ pid: z.number(), startTicks: z.number() }),
  timeMs: z.number(),
  /** From `lastStartOf`. */
  startMs: z.number().optional(),
  unit: z.string().optional(),
  /** The problems that the operator chose to ignore at the time. */
  ignored: z.array(z.string()).default([]),
  given: pairs,
  flags: pairs,
  hasPassed: z.boolean().default(false),
  /** Retained until a dry run passes. */
  obstacles: z.array(z.object({ name: z.string().optional(), text: z.string() })).default([]),
});
export type EtcdRecord = Configuration & z.infer<typeof RECORD>;

/** The result of a dry run. */
type Outcome = "passed" | readonly Obstacle[];

export const recordName = ({ name }: PlannedMember): string => `${name}.etcd.json`;

export function formatRecord(
  { process, timeMs, startMs, unit, given, flags }: Observed,
  ignored: readonly string[],
  outcome: Outcome = [],
): string {
  const [one, other] = [given, flags].map((all) => [...all].filter(([flag]) => !isSecret(flag)));
  const ending = outcome === "passed" ? { hasPassed: true } : { obstacles: outcome };
  const seen = { process: process.identity, timeMs, startMs, unit, given: one, flags: other };
  return `${JSON.stringify({ ...seen, ignored, ...ending })}\n`;
}

/** Rejects with a ProgramError. */
export async function readRecord(
  { directory }: Pick<Plan, "directory">,
  member: PlannedMember,
): Promise<EtcdRecord | undefined> {
  const path = join(directory, recordName(member));
  if (!existsSync(path)) return undefined;
  const text = await readText(path, PLAN);
  try {
    return { ...RECORD.parse(JSON.parse(text)), source: path, remarks: [], unclear: [] };
  } catch (cause) {
    throw localError(
      "file",
      `'${path}' is damaged: remove it, and repeat the dry run while etcd is running`,
      cause,
    );
  }
}

/** Keeps the previous `outcome` if none is given. A pass is valid only for the process that was tested. */
export async function keepRecord(
  { plan, job }: Migration,
  { member, running }: { readonly member: PlannedMember; readonly running: Observed | undefined },
  outcome?: Outcome,
): Promise<void> {
  if (running === undefined) return;
  const before = await readRecord(plan, member);
  const last = before?.hasPassed && before.startMs === running.startMs ? "passed" : before?.obstacles;
  const text = formatRecord(running, plan.ignored_flags, outcome ?? last);
  await WholeFile.save(join(plan.directory, recordName(member)), Buffer.from(text), "afresh").catch(
    (error: Error) =>
      job.onNote(`once etcd has stopped, its flags must come from its files: ${error.message}`),
  );
}

/**
 * For a stopped etcd. `saved` is its file or unit, which may explain a restart. `wasWatched` is whether this command
 * passed a dry run, and ran until etcd stopped. Rejects with a ProgramError.
 */
export async function demandLastProcess(
  { plan, job }: Migration,
  { member, saved }: { readonly member: PlannedMember; readonly saved: string | undefined },
  wasWatched: boolean,
): Promise<void> {
  const record = await readRecord(plan, member);
  const seen = record && `kvd last saw it at ${new Date(record.timeMs).toISOString()}`;
  const hasRestarted = record?.startMs !== undefined && record.startMs !== lastStartOf(member);
  const restart = `etcd has restarted since ${seen}`;
  const obstacles = [
    ...(record?.obstacles ?? []).map(({ name, text }) => ({ name, text: `in the last dry run: ${text}` })),
    ...laterCopies(member).map((path) => ({
      name: "copy",
      text: `this member ran more recently in '${path}', so writes may be missing from '${member.data_dir}'`,
    })),
  ];
  if (hasRestarted && saved === undefined)
    obstacles.push({
      name: "restart",
      text: `${restart}, so a new client authentication setting may be missing`,
    });
  const hasPassed = wasWatched || record?.hasPassed === true;
  if (!hasPassed || (hasRestarted && saved !== undefined))
    obstacles.push({
      name: "dry-run",
      text: "no dry run has passed here since etcd last started, so kvd may admit other clients than etcd did",
    });
  const remedy = `start etcd, and use kvadm migrate run ${plan.directory} --wait`;
  const isAccepted = ({ name }: Obstacle) => name !== undefined && plan.ignored_flags.includes(name);
  demandNone(
    obstacles.filter((one) => !isAccepted(one)),
    plan,
    remedy,
  );
  if (wasWatched && !hasRestarted) return;
  const facts = [
    hasPassed
      ? "this command was not running when etcd stopped"
      : "this machine has not completed a dry run of the migration",
    hasRestarted ? restart : seen && `etcd may have changed since ${seen}`,
  ];
  const origin =
    record === undefined ? (saved ?? "the plan") : "that time, or of a file that has changed since";
  job.onNote(
    `${facts.filter(Boolean).join(", and ")}\n` +
      `kvd uses the data in '${member.data_dir}', and the flags of ${origin}; ` +
      `if etcd last ran with different ones, writes or client authentication settings are lost: in that case, run kvadm migrate abort, ${remedy}`,
  );
}

/** Sibling directories in which the member started after its last write here, and made further progress. */
function laterCopies(member: PlannedMember): readonly string[] {
  const [parent, segment] = [dirname(member.data_dir), segmentsIn(logPath(member)).at(-1)];
  if (segment === undefined) return [];
  const isLater = (data_dir: string): boolean => {
    try {
      const [log, writtenMs] = [logPath({ data_dir }), statSync(segment).mtimeMs];
      if (data_dir === member.data_dir || (lastStartOf({ data_dir }) ?? 0) <= writtenMs) return false;
      if (ownerOfSegment(segmentsIn(log).at(-1) ?? "").member !== ownerOfSegment(segment).member)
        return false;
      return entriesAbove(entriesAbove(0, logPath(member)).at(-1)?.index ?? 0, log).length > 0;
    } catch {
      // Most sibling directories are unrelated to etcd and may be unreadable.
      return false;
    }
  };
  return readdirSync(parent)
    .map((name) => join(parent, name))
    .filter(isLater);
}
