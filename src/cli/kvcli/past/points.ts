import type { Client } from "../../../client/client.ts";
import type { KeysOptions, PastPoint, ReadOptions, Revisions } from "../../../client/options.ts";
import { formatRevisions, parsePoint } from "../../../client/past/revisions.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { usageError } from "../../../core/base/program-error.ts";
import { TIME_FORMS } from "../../../core/base/text/point-in-time.ts";
import type { Run } from "../../shared/program/command.ts";
import { print } from "../../shared/program/output.ts";
import { timeOption } from "../../shared/syntax/time-option.ts";

/** Looking up a time's revision needs a leader. A read that needs none waits only this long for it. */
const LOOKUP_MS = 1_000;

/** Parses an optional revision or time. */
export async function pointOption(run: Run, name: string): Promise<PastPoint | undefined> {
  const text = run.args.optionalText(name);
  if (text === undefined) return undefined;
  const point = parsePoint(text, new Date());
  if (point !== undefined) return point instanceof Date ? timeOption(run, name) : point;
  throw usageError(`--${name}: '${text}' is neither a revision nor a time such as ${TIME_FORMS}`);
}

/** Parses `--at`, which is mutually exclusive with the given options. */
export async function atOf(run: Run, ...excluded: readonly string[]): Promise<{ readonly at?: Date }> {
  const other = excluded.find((name) => run.args.has(name));
  if (run.args.has("at") && other !== undefined)
    throw usageError(`--at and --${other} are mutually exclusive; specify only one`);
  const at = await timeOption(run);
  return at === undefined ? {} : { at };
}

/** The revision of `--rev` or the time of `--at`, if one is given. */
export async function pastOf(run: Run): Promise<{ readonly revision?: number; readonly at?: Date }> {
  const revision = run.args.integer("rev", 1, Number.MAX_SAFE_INTEGER);
  return { ...(await atOf(run, "rev")), ...(revision !== undefined && { revision }) };
}

/** For a point-in-time read, prints the corresponding revision to stderr. */
export async function tellRevisionAt(
  run: Run,
  client: Client,
  read: KeysOptions & Pick<ReadOptions, "consistency"> & { readonly at?: Date },
): Promise<void> {
  const { key, prefix, start, end, at, consistency = "linearizable" } = read;
  if (at === undefined || run.args.flag("quiet")) return;
  const keys = {
    ...(key && { key }),
    ...(prefix && { prefix }),
    ...(start && { start }),
    ...(end && { end }),
  };
  const needsLeader = consistency === "linearizable";
  try {
    tellRevision(
      run,
      at,
      await client.revisions({ ...keys, at, ...(!needsLeader && { timeoutMs: LOOKUP_MS }) }),
    );
  } catch (error) {
    if (needsLeader || !(error instanceof KvdError && error.failure.retryable)) throw error;
  }
}

/** If the point is a time, prints the corresponding revision to stderr. */
export function tellRevision(run: Run, point: unknown, revisions: Revisions | undefined): void {
  if (point instanceof Date && revisions !== undefined)
    print(run, { note: `kvcli: ${point.toISOString()} is revision ${formatRevisions(revisions)}\n` });
}
