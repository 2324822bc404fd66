import { ProgramError } from "../../../../core/base/program-error.ts";
import { DEFRAGMENT_LIMITED, defragmentationOf, diskUseOf } from "../../../../core/wire/disk-metrics.ts";
import type { HistoryReport } from "../../../../core/wire/history-report.ts";
import type { NodeStatus } from "../../../../core/wire/status-messages.ts";
import { ticks } from "../../../../system/io/system-timers.ts";
import type { AskedGroup } from "../../../../tools/monitor/group-poll.ts";
import type { PolledMember } from "../../../../tools/monitor/poll.ts";
import { formatBytes } from "../../../../tools/monitor/status-table.ts";
import type { Run } from "../../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../../shared/program/exit-codes.ts";
import { print, printForPeople, printResult, tableText } from "../../../shared/program/output.ts";
import type { Result } from "../../../shared/program/result.ts";
import { timeoutOf } from "../../../shared/session/session.ts";
import { ProgressLine } from "../../../shared/terminal/progress-line.ts";
import { NOW } from "./compact-history.ts";
import { type NodeSpace, summaryOf } from "./compact-summary.ts";

/** Applied slots take a few seconds to become durable, and a single node writes a snapshot first. */
const TIMEOUT_MS = 30_000;
const POLL_MS = 100;

/** One group's log on one node. */
interface GroupLog {
  readonly operator: AskedGroup["operator"];
  readonly address: PolledMember["address"];
  readonly before: NodeStatus;
}

interface Shortened extends GroupLog {
  readonly after: NodeStatus;
  /** Slots below this one should be discarded. */
  readonly below: number;
}

/** `logs` is empty if the node does not respond. */
interface Compacted {
  readonly node: string;
  readonly logs: readonly Shortened[];
  readonly history: NodeSpace["history"] | undefined;
}

interface Limits {
  readonly keep: number;
  /** When `--timeout` ends, if it is set. */
  readonly endMs: number | undefined;
}

/** Truncates the groups' logs and defragments their nodes, which coordinate to run one at a time. */
export async function compactFiles(
  run: Run,
  groups: readonly AskedGroup[],
  limits: Limits,
): Promise<ExitCode> {
  const isDry = run.args.flag("dry-run");
  const progress = new Progress(run);
  const names = new Set(groups.flatMap(({ members }) => members.map(({ name }) => name)));
  const all = await Promise.all(
    [...names].map(async (node): Promise<Compacted> => {
      const found = logsOf(groups, node);
      const logs = isDry
        ? found.map((log) => wouldShorten(log, limits.keep))
        : await compactNode(run, found, limits, progress);
      return { node, logs, history: await historyOf(logs) };
    }),
  ).finally(() => progress.clear());
  printResult(run, resultOf(run, all, isDry));
  const isAllHistory = run.args.optionalText("history") === NOW;
  const spaces = all.flatMap((one) => spaceOf(one, isDry) ?? []);
  const summary = summaryOf(spaces, { isDry, isAllHistory });
  // Print only the table when output is piped.
  printForPeople(run, run.terminal.isOutputTty ? summary : { note: summary });
  const troubles = isDry ? [] : all.flatMap(troublesOf);
  for (const { text } of troubles) run.terminal.err(`kvadm: ${text}\n`);
  if (!isDry) for (const note of notesOf(all)) print(run, { note: `kvadm: ${note}\n` });
  const silent = all.filter(({ logs }) => logs.length === 0);
  for (const { node } of silent)
    printForPeople(run, {
      note: `kvadm: ${node} did not answer, and was skipped; see kvadm status, and repeat this once it is back\n`,
    });
  if (silent.length > 0) return EXIT_CODES.unhealthy;
  return troubles[0]?.code ?? EXIT_CODES.done;
}

function logsOf(groups: readonly AskedGroup[], node: string): readonly GroupLog[] {
  const found = groups.flatMap(({ operator, members }) =>
    members
      .filter(({ name }) => name === node)
      .map(({ address, status }) => status && { operator, address, before: status }),
  );
  return found.every((log) => log !== undefined) ? found : [];
}

async function historyOf(logs: readonly GroupLog[]): Promise<Compacted["history"]> {
  const reports = await Promise.all(logs.map(({ operator, address }) => operator.historyReport(address)));
  if (reports.length === 0 || !reports.every((one): one is HistoryReport => one !== undefined))
    return undefined;
  return {
    bytes: reports.reduce((sum, { bytes }) => sum + bytes, 0),
    agedInMs: Math.max(...reports.map(({ agedInMs }) => agedInMs)),
    waitsForEtcd: reports.some(({ waitsForEtcd }) => waitsForEtcd),
  };
}

function spaceOf(compacted: Compacted, isDry: boolean): NodeSpace | undefined {
  const { node, history } = compacted;
  const row = nodeRow(compacted, isDry);
  if (!row.answered || history === undefined) return undefined;
  const [freedBytes, diskBytes, dataBytes] = [row.bytes ?? 0, row.disk_bytes ?? 0, row.data_bytes ?? 0];
  return { node, freedBytes, diskBytes, dataBytes, logBytes: row.log_bytes, history };
}

function wouldShorten(log: GroupLog, keep: number): Shortened {
  const { before } = log;
  return { ...log, after: before, below: Math.max(before.firstKept, before.chosen - keep) };
}

async function compactNode(
  run: Run,
  logs: readonly GroupLog[],
  { keep, endMs }: Limits,
  progress: Progress,
): Promise<readonly Shortened[]> {
  const [first, ...others] = logs;
  if (first === undefined) return [];
  const limits = { timeoutMs: timeoutOf(run) };
  const belows = await Promise.all(
    others.map(({ operator, address }) => operator.shortenLog(address, keep, limits)),
  );
  const onStatus = (status: NodeStatus): void => {
    progress.show(status);
    if (endMs === undefined || performance.now() < endMs) return;
    const message = `${status.name} is still compacting, and continues in the background; see kvadm status, or repeat this with a longer --timeout`;
    throw new ProgramError(message, { reason: "notApplied", code: "timeout" });
  };
  const { below, status } = await first.operator.shrink(first.address, { ...limits, keep, onStatus });
  progress.show(status);
  // A single node retains its log if there is no space for a snapshot.
  const untilMs = defragmentationOf(status).neededBytes > 0 ? 0 : (endMs ?? performance.now() + TIMEOUT_MS);
  return Promise.all(
    logs.map(async (log, index) => {
      const wanted = belows[index - 1] ?? below;
      let after = status;
      for await (const _ of ticks({ everyMs: POLL_MS, forMs: untilMs - performance.now() })) {
        after = await log.operator.status(log.address, limits);
        if (after.firstKept >= wanted) break;
      }
      return { ...log, after, below: wanted };
    }),
  );
}

/** Shows the node that is copying, or else one that is preparing to. */
class Progress {
  readonly #line: ProgressLine;
  readonly #statuses = new Map<string, NodeStatus>();

  constructor(run: Run) {
    this.#line = new ProgressLine(run.terminal, () => performance.now());
  }

  show(status: NodeStatus): void {
    const all = [...this.#statuses.set(status.name, status).values()];
    const busy = all.filter((one) => defragmentationOf(one).phase !== "idle");
    const shown = busy.find((one) => defragmentationOf(one).totalBytes > 0) ?? busy[0];
    if (shown === undefined) return;
    const { copiedBytes, totalBytes } = defragmentationOf(shown);
    const done = `${all.length - busy.length} of ${all.length} nodes done`;
    if (totalBytes === 0)
      this.#line.show(
        undefined,
        `${shown.name} is deleting old rows, ${formatBytes(shown.logBytes + shown.stateBytes)} in use; ${done}`,
      );
    else
      this.#line.show(
        copiedBytes / totalBytes,
        `${shown.name} has copied ${formatBytes(copiedBytes)}; ${done}`,
      );
  }

  clear(): void {
    this.#line.clear();
  }
}

function troublesOf({ node, logs: [log] }: Compacted): readonly { text: string; code: ExitCode }[] {
  if (log === undefined) return [];
  const { neededBytes, isDamaged, isLimited } = defragmentationOf(log.after);
  const full = `${node} cannot reclaim all unused space: copying a file needs ${formatBytes(neededBytes)} of free disk space. Free up or add disk space and retry`;
  const damaged = `${node} skipped a file because it is damaged; run kvadm check`;
  return [
    ...(isDamaged ? [{ text: damaged, code: EXIT_CODES.unhealthy }] : []),
    ...(isLimited
      ? [{ text: `${node} cannot reclaim all unused space: ${DEFRAGMENT_LIMITED}`, code: EXIT_CODES.refused }]
      : []),
    ...(neededBytes > 0 ? [{ text: full, code: EXIT_CODES.refused }] : []),
  ];
}

function* notesOf(all: readonly Compacted[]): Generator<string> {
  for (const { node, logs } of all) {
    const kept = logs.reduce((sum, { after, below }) => sum + Math.max(0, below - after.firstKept), 0);
    if (kept > 0)
      yield `${node} retains ${kept} more log entries: its state has not been flushed yet, or a snapshot transfer still needs them`;
    if (logs[0] !== undefined && diskUseOf(logs[0].after) === undefined)
      yield `${node} runs ${logs[0].after.version}, which cannot defragment its files; it reuses their space`;
  }
}

/** Sums the slots of a node's groups. They share one directory, so each reports the same bytes. */
function nodeRow({ node, logs, history }: Compacted, isDry: boolean) {
  const [first] = logs;
  if (first === undefined) return { node, answered: false } as const;
  let [slots, kept] = [0, 0];
  for (const { before, after, below } of logs) {
    const firstKept = isDry ? below : after.firstKept;
    slots += firstKept - before.firstKept;
    kept += after.chosen - firstKept;
  }
  const [before, after] = [diskUseOf(first.before), diskUseOf(first.after)];
  const bytes = isDry
    ? (before?.unusedBytes ?? null)
    : Math.max(0, (before?.filesBytes ?? 0) - (after?.filesBytes ?? 0));
  const sizes = {
    log_bytes: first.after.logBytes,
    disk_bytes: after?.filesBytes ?? null,
    data_bytes: history ? Math.max(0, first.after.stateBytes - history.bytes) : null,
    history_bytes: history?.bytes ?? null,
    history_aged_in_ms: history?.agedInMs ?? null,
    history_waits_for_etcd: history?.waitsForEtcd ?? null,
  };
  return { node, answered: true, slots, bytes, kept, ...sizes } as const;
}

function resultOf(run: Run, all: readonly Compacted[], isDry: boolean): Result {
  const rows = all.map((one) => nodeRow(one, isDry));
  const freed = isDry ? "WOULD FREE" : "FREED";
  // Scripts split the piped table at spaces, and rely on the order of its columns.
  const counts = run.terminal.isOutputTty
    ? ["LOG ENTRIES DROPPED", freed, "ENTRIES KEPT"]
    : [isDry ? "ENTRIES_TO_FREE" : "ENTRIES_FREED", "BYTES", "KEPT"];
  const header = ["NODE", ...counts, "LOG", "DISK"];
  const shown = (bytes: number | null): string => (bytes === null ? "-" : formatBytes(bytes));
  const cells = rows.map((row) =>
    row.answered
      ? [
          row.node,
          `${row.slots}`,
          shown(row.bytes),
          `${row.kept}`,
          shown(row.log_bytes),
          shown(row.disk_bytes),
        ]
      : [row.node, "no answer"],
  );
  return { kind: "compact_log", json: { dry_run: isDry, nodes: rows }, text: tableText(run, header, cells) };
}
