import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import { type Past, reachText } from "../../../tools/kube/past/history.ts";
import { selectorOf } from "../../../tools/kube/past/registry.ts";
import {
  summaryOf,
  type TimedChange,
  type TimelineEntry,
  visitTimeline,
} from "../../../tools/kube/past/timeline.ts";
import type { Run } from "../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../shared/program/exit-codes.ts";
import { printForPeople, printResult } from "../../shared/program/output.ts";
import type { Json, Result } from "../../shared/program/result.ts";
import { timeOption } from "../../shared/syntax/time-option.ts";
import { wrapped } from "../../shared/terminal/physical-lines.ts";
import { authorText, stampFields } from "../data/change-lines.ts";
import { changeJson, changeText, tellingOf } from "./change-lines.ts";
import { pastFor } from "./past.ts";
import { inRegistry, type KubeRun, snapshotPathOf, tell, typedOf, withKubernetes } from "./registry-job.ts";

const KIND = "kube-change";
const SINCE_MS = 7 * 24 * 3_600_000;
const SUMMARY_COLUMNS = 100;

export async function changes(run: Run): Promise<ExitCode> {
  const since = (await timeOption(run, "since")) ?? new Date(Date.now() - SINCE_MS);
  if (snapshotPathOf(run) !== undefined)
    throw usageError("--from: specify a backup directory; kvcli kube diff compares two snapshot files");
  return withKubernetes(run, async (kube) => {
    const past = await pastFor(kube);
    const { count, hidden, reach } = await printTimeline(kube, past, since.getTime());
    const hint = run.args.flag("all") ? "" : "; --all adds leases, events, status and controller activity";
    const note =
      count === 0
        ? `no matching changes since ${since.toISOString()}${hint}`
        : `--all shows ${hidden} more ${hidden === 1 ? "change" : "changes"} by controllers`;
    if (count === 0 || hidden > 0) printForPeople(run, { note: `kvcli: ${note}\n` });
    tell(run, reachText(reach));
    return EXIT_CODES.done;
  });
}

async function printTimeline(run: KubeRun, past: Past, sinceMs: number) {
  let count = 0;
  const printFrom = (reach: Past) =>
    inRegistry(run, async (cluster, beforeOutput) => {
      const query = { ...(await selectorOf(cluster, typedOf(run))), ...tellingOf(run), sinceMs };
      const hidden = await visitTimeline(cluster, reach, query, async (entries) => {
        if (entries.length > 0) beforeOutput();
        for (const entry of entries) {
          printResult(run, resultOf(run, entry));
          for (const other of entry.others)
            printResult(run, { kind: KIND, json: () => jsonOf(other), text: "" });
        }
        count += entries.length;
        await run.terminal.flushed();
      });
      return { count, hidden, reach };
    });
  return printFrom(past).catch((error: unknown) => {
    // Unless the user requested the backup, a failure to read it must not prevent showing the history.
    const isAskedFor = run.args.has("from") || run.args.has("identity");
    if (!(error instanceof ProgramError) || !["usage", "damaged", "file"].includes(error.code) || isAskedFor)
      throw error;
    return printFrom({ ...past, backup: error.message });
  });
}

function resultOf(run: Run, entry: TimelineEntry): Result {
  const { time, revision, author, restore, consequences } = entry;
  const summary = summaryOf(entry);
  const text = (): string => {
    const by = author?.kind === "principal" ? [`by=${authorText(author)}`] : [];
    const lines = changeText(run, entry, restore === undefined ? [] : [`restore=${restore}`, ...by]);
    const columns = run.terminal.isOutputTty ? run.terminal.outputColumns() : SUMMARY_COLUMNS;
    return `${time?.toISOString() ?? `rev=${revision}`}  ${lines}${summary ? `${wrapped(`    ${summary}`, columns)}\n` : ""}`;
  };
  const counts = [...consequences].flatMap(([change, kinds]) =>
    [...kinds].map(([kind, count]) => ({ change, kind, count })),
  );
  const json = () => ({ ...jsonOf(entry), summary: summary ?? null, consequences: counts });
  return { kind: KIND, json, text };
}

function jsonOf(change: TimedChange): Json {
  return {
    ...changeJson(change),
    revision: change.revision,
    ...stampFields(change),
    restore: change.restore ?? null,
  };
}
