import type { Diff } from "../../../client/past/diff.ts";
import { formatRevisions } from "../../../client/past/revisions.ts";
import type { Difference } from "../../../client/replies.ts";
import { usageError } from "../../../core/base/program-error.ts";
import { TIME_FORMS } from "../../../core/base/text/point-in-time.ts";
import { utf8Text } from "../../../core/base/text/utf8.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../shared/program/exit-codes.ts";
import { printForPeople, printResult, tableText } from "../../shared/program/output.ts";
import type { Result, Text } from "../../shared/program/result.ts";
import { ownPrefix } from "../../shared/session/session.ts";
import { timeLimited } from "../../shared/session/time-limit.ts";
import { KEY_OPTIONS, keyBoundOf } from "../../shared/syntax/key-options.ts";
import { authorText } from "../data/change-lines.ts";
import { withPrefixClient } from "../data/prefix-client.ts";
import { jsonMetadata, jsonRecord } from "../data/record-text.ts";
import { SECRETS_OPTION } from "../kube/options.ts";
import { differenceFields, differenceLine, indented, valueLines } from "../past/difference-lines.ts";
import { KeyReport } from "../past/key-report.ts";
import { pointOption, tellRevision } from "../past/points.ts";
import { restoreCommandLine } from "../past/restore-command.ts";

/** `kvcli diff [PREFIX] --from T`: lists changed keys with the author and time of their last change. */
export const diffCommand: Command = {
  usage: "diff [prefix]",
  data: ["prefix"],
  describe: "show what changed since a time, and who changed it",
  positionals: {
    prefix: { type: "string", describe: "only keys with this prefix; defaults to all readable keys" },
  },
  options: {
    ...KEY_OPTIONS,
    from: { type: "string", describe: `the earlier state: a revision, or a time such as ${TIME_FORMS}` },
    to: { type: "string", describe: "the later state, in the same formats [now]" },
    summary: { type: "boolean", describe: "only count the keys, by author and kind of change" },
    "keys-only": { type: "boolean", describe: "omit values" },
    full: { type: "boolean", describe: "also show long and binary values in full" },
    ...SECRETS_OPTION,
  },
  examples: [
    ["$0 diff app/ --from 10m", "show changes from the last ten minutes"],
    ["$0 diff app/ --from 30m --summary", "summarize changes by author"],
    ["$0 diff app/ --from 14:00 --to 14:05", "between two local times"],
    ["$0 diff app/ --from 41 -o json", "print changes since revision 41 as JSON lines"],
  ],
  run: timeLimited(diff),
};

/** Differences grouped by kind and by last author. */
interface Tally {
  readonly sample: Difference;
  keys: number;
  firstRevision: number;
  first: Date | undefined;
  last: Date | undefined;
}

async function diff(run: Run): Promise<ExitCode> {
  const { args } = run;
  const [from, to] = [await pointOption(run, "from"), await pointOption(run, "to")];
  if (from === undefined)
    throw usageError("--from is missing; specify a time or a revision, as in --from 10m");
  const text = args.optionalText("prefix");
  const named = text ? keyBoundOf(args, text) : undefined;
  const isSummary = args.flag("summary");
  const keysOnly = isSummary || args.flag("keys-only");
  const report = new KeyReport(run);
  const tallies = new Map<string, Tally>();
  const { objectLines } = await import("../kube/decoded.ts");
  const linesOf = (one: Difference): string => {
    const lines = objectLines(run, one.before, one.after);
    return lines ? indented(lines, args.flag("full")) : valueLines(one, args.flag("full"));
  };
  return withPrefixClient(run, async (client) => {
    const prefix = named ?? (await ownPrefix(run, client));
    const onProgress = (key: Uint8Array): void => report.onProgress(key);
    const found = await client.diff({ prefix, from, ...(to !== undefined && { to }), keysOnly, onProgress });
    tellRevision(run, from, found.from);
    tellRevision(run, to, found.to);
    await report.each(found, (one) => {
      count(tallies, one);
      return isSummary ? undefined : differenceResult(one, keysOnly, linesOf);
    });
    const largestFirst = [...tallies.values()].sort((left, right) => right.keys - left.keys);
    printResult(run, summaryResult(run, found, largestFirst));
    printForPeople(run, adviceOf(run, prefix, found, largestFirst));
    return EXIT_CODES.done;
  });
}

function differenceResult(
  found: Difference,
  keysOnly: boolean,
  linesOf: (one: Difference) => string,
): Result {
  const fields = (record: KeyRecord | undefined) =>
    record ? (keysOnly ? jsonMetadata : jsonRecord)(record) : null;
  return {
    kind: "difference",
    json: () => ({ ...differenceFields(found), before: fields(found.before), after: fields(found.after) }),
    text: () => `${differenceLine(found)}\n${keysOnly ? "" : linesOf(found)}`,
    value: [found.key, "\n"],
  };
}

function count(tallies: Map<string, Tally>, sample: Difference): void {
  const { kind, author, time, revision } = sample;
  const name = `${kind} ${author?.kind === "principal" ? `:${author.id}` : author?.kind}`;
  const tally = tallies.get(name) ?? { sample, keys: 0, firstRevision: revision, first: time, last: time };
  tallies.set(name, tally);
  tally.keys++;
  tally.firstRevision = Math.min(tally.firstRevision, revision);
  if (time === undefined) return;
  if (tally.first === undefined || time.getTime() < tally.first.getTime()) tally.first = time;
  if (tally.last === undefined || time.getTime() > tally.last.getTime()) tally.last = time;
}

function summaryResult(run: Run, found: Diff, tallies: readonly Tally[]): Result {
  const [from, to] = [found.from ?? 0, found.to].map(formatRevisions);
  const keys = tallies.reduce((sum, tally) => sum + tally.keys, 0);
  const authors = tallies.map(({ sample, keys, first, last }) => ({
    change: sample.kind,
    keys,
    author: sample.author ?? null,
    first: first?.toISOString() ?? null,
    last: last?.toISOString() ?? null,
  }));
  const rows = authors.map(({ change, keys, author, first, last }) => {
    return [`${keys}`, change, author === null ? "-" : authorText(author), first ?? "-", last ?? "-"];
  });
  const total = `${keys === 1 ? "1 key differs" : `${keys} keys differ`} between revisions ${from} and ${to}\n`;
  const table = keys === 0 ? "" : tableText(run, ["KEYS", "CHANGE", "BY", "FIRST", "LAST"], rows);
  const gap = keys === 0 || run.args.flag("summary") ? "" : "\n";
  return { kind: "diff", json: { from, to, count: keys, authors }, text: [gap, total, table], value: "" };
}

/** Suggests the command that undoes the largest delete. */
function adviceOf(run: Run, prefix: Uint8Array, { from, to }: Diff, largestFirst: readonly Tally[]): Text {
  if (largestFirst.length === 0)
    return {
      note: "kvcli: keys that were created and then deleted are not shown; kvcli watch --at lists every change\n",
    };
  const deleted = largestFirst.find(
    ({ sample: { kind, author } }) =>
      kind === "deleted" && author?.kind !== "expiry" && author?.kind !== "lease",
  );
  if (deleted === undefined) return "";
  // Just before its first key was deleted, a namespace was already terminating, so Kubernetes would delete it again.
  if (utf8Text(deleted.sample.key)?.startsWith("/registry/"))
    return {
      note: "kvcli: to restore Kubernetes objects: kvcli kube restore KIND/NAME; kvcli kube changes lists them\n",
    };
  // Revisions are not comparable across groups.
  const before =
    typeof from === "number" && typeof to === "number"
      ? deleted.firstRevision - 1
      : deleted.first && new Date(deleted.first.getTime() - 1);
  if (before === undefined) return "";
  return {
    note: `kvcli: to restore deleted keys: ${restoreCommandLine(run, { prefix }, before, "--if-absent")}\n`,
  };
}
