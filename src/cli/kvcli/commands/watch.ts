import { bytesOf } from "../../../client/arguments/key-bytes.ts";
import type { Client } from "../../../client/client.ts";
import type { WatchOptions } from "../../../client/options.ts";
import type { WatchEvent } from "../../../client/replies.ts";
import type { CurrentWatch } from "../../../client/watches/current-watch.ts";
import type { Watch } from "../../../client/watches/watch.ts";
import { offsetOf } from "../../../client/watches/watch-cursor.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import type { Timer } from "../../../core/base/seams.ts";
import { TIME_FORMS } from "../../../core/base/text/point-in-time.ts";
import { SystemTimers } from "../../../system/io/system-timers.ts";
import { keepSigtermFatal, untilInterrupted } from "../../../system/processes/signals.ts";
import { parseDuration } from "../../../system/text/duration.ts";
import type { Arguments, Command, Run } from "../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../shared/program/exit-codes.ts";
import { print, printResult, warn } from "../../shared/program/output.ts";
import type { Result } from "../../shared/program/result.ts";
import { interrupted, timeLimitOf, timeoutOf } from "../../shared/session/session.ts";
import { KEY_OPTIONS, keyBoundOf } from "../../shared/syntax/key-options.ts";
import { FOLLOWER_OPTIONS } from "../config/follower.ts";
import { keepWritten, type Writing } from "../config/written-file.ts";
import { bursts } from "../data/bursts.ts";
import { eventResult } from "../data/change-lines.ts";
import { keyOf } from "../data/data-options.ts";
import { withPrefixClient } from "../data/prefix-client.ts";
import { modeOf, writeWatched } from "../data/watched-file.ts";
import { DECODE_OPTIONS, decoderOf } from "../kube/options.ts";
import { atOf, tellRevisionAt } from "../past/points.ts";
import {
  type Change,
  type ChangeJob,
  changeJobOf,
  endText,
  inputOf,
  runForChange,
  unchanged,
} from "./watch-command.ts";

/** These options are about single changes. */
const STREAM_OPTIONS = ["from", "at", "cursor", "prev", "progress"];

/** `kvcli watch KEY` or `--prefix P`: streams changes exactly once, in order, until Ctrl-C or a timeout. */
export const watchCommand: Command = {
  usage: "watch [key]",
  data: ["key"],
  describe: "stream changes to a key or prefix",
  positionals: { key: { type: "string", describe: "the key" } },
  options: {
    ...KEY_OPTIONS,
    prefix: { type: "string", describe: "watch all keys with this prefix; '' matches every key" },
    from: { type: "string", describe: "start at this revision [the next one]" },
    at: { type: "string", describe: `begin with the changes after this time: ${TIME_FORMS}` },
    cursor: {
      type: "string",
      describe: "resume after the change with this cursor, which -o json prints",
    },
    prev: { type: "boolean", describe: "also print the previous record" },
    now: { type: "boolean", describe: "print the current keys as puts first, then the changes" },
    once: { type: "boolean", describe: "exit after the first revision with a matching change" },
    progress: { type: "boolean", describe: "also print the current revision while the watch is idle" },
    write: {
      type: "string",
      describe: "keep this file equal to the key's last value, or to the prefix as a JSON object",
    },
    nested: { type: "boolean", describe: "write the prefix as a tree, like the file that was applied" },
    mode: { type: "string", describe: "the mode of the file, such as 640; by default 600 for a new one" },
    ...FOLLOWER_OPTIONS,
    exec: {
      type: "string",
      describe: "run this shell command for each change; if it fails, retry with --write, and exit without",
    },
    debounce: {
      type: "string",
      describe: "run the command once for a burst of changes, after a pause of this length",
    },
    ...DECODE_OPTIONS,
  },
  examples: [
    ["$0 watch app/cfg", "until Ctrl-C"],
    ["$0 watch --prefix app/ --from 42 -o json", "start at revision 42, one JSON object per line"],
    ["$0 watch --prefix app/ --at 10m", "replay the last ten minutes, then stream new changes"],
    ["$0 watch app/cfg --once && systemctl reload app", "wait for the next change"],
    ["$0 watch app/cfg --once --timeout 30s", "exit with code 1 if nothing changes within 30 seconds"],
    ["$0 watch --prefix app/ --timeout 10m", "watch for ten minutes, then exit with code 0"],
    [
      "$0 watch app/cfg --write /etc/app.cfg --exec 'systemctl reload app'",
      "write a configuration file now and after each change",
    ],
    [
      "$0 watch --prefix app/ --write app.json --nested --exec ./reload",
      "the same for all keys of a prefix, as JSON",
    ],
    [
      `$0 watch app/cfg --now --exec '[ $KVD_EVENT = delete ] || ./deploy'`,
      "pass the value on stdin; KVD_EVENT is put or delete",
    ],
    ["$0 watch --prefix app/ --debounce 200ms --exec ./reload", "reload once per burst of changes"],
    ["$0 watch --prefix '' --exec 'echo $KVD_EVENT $KVD_KEY $KVD_REVISION'", "variables describe the change"],
  ],
  run: watch,
};

async function watch(run: Run): Promise<ExitCode> {
  if ((await decoderOf(run)) && (run.args.has("exec") || run.args.has("write")))
    throw usageError("--decode cannot be used with --exec or --write, which pass on the stored bytes");
  const options = await watchOptionsOf(run);
  const quietMs = debounceOf(run.args);
  const job = await changeJobOf(run);
  const keys = options.key ? { key: bytesOf(options.key) } : { prefix: bytesOf(options.prefix ?? "") };
  const until = (signal: AbortSignal): Promise<void> =>
    withPrefixClient(run, async (client) => {
      await tellRevisionAt(run, client, options);
      void warnOfFutureStart(run, client, { options, signal });
      const release = job && keepSigtermFatal();
      await (keepsState(run.args)
        ? keepWritten(run, client, { keys, signal, job, quietMs })
        : reportChanges(run, client, { options, signal, job, quietMs })
      ).finally(release);
    });
  if (run.session !== undefined) {
    await until(run.session.interrupt);
    if (run.session.interrupt.aborted) throw interrupted();
    return EXIT_CODES.done;
  }
  const end = new AbortController();
  const isInterrupted = await untilInterrupted(async (interrupt) => {
    void interrupt.then(() => end.abort());
    await until(end.signal);
  });
  return isInterrupted ? EXIT_CODES.interrupted : EXIT_CODES.done;
}

async function watchOptionsOf(run: Run): Promise<WatchOptions> {
  const { args } = run;
  const key = args.optionalText("key");
  const prefix = args.optionalText("prefix");
  if (key !== undefined && prefix !== undefined)
    throw usageError("a key and --prefix are mutually exclusive");
  if (key === undefined && prefix === undefined)
    throw usageError("specify a key, or --prefix P; --prefix '' is every key");
  const from = args.integer("from", 1, Number.MAX_SAFE_INTEGER);
  if (from !== undefined && args.flag("now")) throw usageError("--now and --from are mutually exclusive");
  const cursor = args.optionalText("cursor");
  if (cursor !== undefined && (from !== undefined || args.flag("now")))
    throw usageError("--cursor cannot be used with --from or --now");
  checkWriteOptions(args);
  return {
    ...(key === undefined ? {} : { key: keyOf(args, key) }),
    ...(prefix === undefined ? {} : { prefix: keyBoundOf(args, prefix) }),
    ...(from === undefined ? {} : { from }),
    ...(cursor === undefined ? {} : { cursor }),
    ...(await atOf(run, "from", "cursor", "now")),
    previous: args.flag("prev") || args.flag("decode"),
    progress: true,
    timeoutMs: timeoutOf(run),
  };
}

/** Whether the file follows the latest state, rather than each change. */
function keepsState(args: Arguments): boolean {
  return args.has("write") && !STREAM_OPTIONS.some((name) => args.has(name));
}

function checkWriteOptions(args: Arguments): void {
  const stream = STREAM_OPTIONS.find((name) => args.has(name));
  const [needless] = ["nested", "mode", "allow-stale", "allow-empty"].filter((name) => args.has(name));
  if (!args.has("write") && needless !== undefined) throw usageError(`--${needless} requires --write`);
  if (args.has("write") && args.has("prefix") && stream !== undefined)
    throw usageError(`--${stream} cannot be used with --write for a prefix, which keeps its current state`);
  if (args.has("nested") && !args.has("prefix")) throw usageError("--nested requires --prefix");
  if (args.has("allow-stale") && stream !== undefined)
    throw usageError(`--allow-stale and --${stream} are mutually exclusive`);
  modeOf(args);
}

/** Warns when the watch loses its connection. Otherwise it would look as if the keys did not change. */
export function warnOfOutage(run: Run, { message }: KvdError): void {
  warn(run, `changes are delayed: ${message}; still trying`);
}

/** `--write` needs the current value and cannot wait for the next change. */
function beginsNow(args: Arguments): boolean {
  return (
    args.flag("now") || (args.has("write") && !args.has("from") && !args.has("at") && !args.has("cursor"))
  );
}

interface Present {
  readonly options: WatchOptions;
  readonly signal: AbortSignal;
}

/** Warns about a future start revision, which is probably a mistake. */
async function warnOfFutureStart(
  run: Run,
  client: Client,
  { options: { from, key, prefix = "" }, signal }: Present,
): Promise<void> {
  if (from === undefined) return;
  try {
    const { revision } = await (key === undefined
      ? client.range({ prefix, limit: 1, keysOnly: true, signal })
      : client.get(key, { signal }));
    if (from > revision + 1) warn(run, `waiting for revision ${from}; the store is at ${revision}`);
  } catch (error) {
    // The watch itself reports the error.
    if (!(error instanceof KvdError)) throw error;
  }
}

async function reportChanges(
  run: Run,
  client: Client,
  { options, signal, job, quietMs }: Present & Pick<Writing, "job" | "quietMs">,
): Promise<void> {
  const now = beginsNow(run.args);
  let isListing = now;
  const onOutage = (error: KvdError): void => {
    // The timer of --timeout starts after the listing, so it cannot end this wait.
    if (isListing && timeLimitOf(run) !== undefined) throw error;
    warnOfOutage(run, error);
  };
  const watch = client.watch({ ...options, signal, now, onOutage });
  const reports = reportsOf(run, watch, signal, () => {
    isListing = false;
  });
  try {
    for await (const report of quietMs === undefined
      ? reports
      : bursts(beginsNow(run.args) ? wholeRevisions(reports) : reports, quietMs, merged))
      if (!signal.aborted) await reportChange(run, report, signal, job);
  } finally {
    watch.close();
    await reports.return(undefined);
  }
}

/** Merges the events of a revision or listing so that they are never split across bursts. */
async function* wholeRevisions(reports: AsyncIterable<Report>): AsyncGenerator<Report> {
  let whole: Report | undefined;
  for await (const report of reports) {
    whole = whole === undefined ? report : merged(whole, report);
    if (report.event.kind !== "progress" && !report.event.endsRevision) continue;
    yield whole;
    whole = undefined;
  }
}

function debounceOf(args: Arguments): number | undefined {
  const text = args.optionalText("debounce");
  if (text === undefined) return undefined;
  if (!args.has("exec")) throw usageError("--debounce requires --exec");
  if (args.flag("progress")) throw usageError("--debounce and --progress are mutually exclusive");
  return parseDuration(text, "--debounce");
}

async function* reportsOf(
  run: Run,
  watch: Watch | CurrentWatch,
  signal: AbortSignal,
  onReady: () => void,
): AsyncGenerator<Report> {
  // When current keys are listed, the timer starts after the listing, at the first progress event.
  let timer = beginsNow(run.args) ? undefined : closeInTime(watch, timeLimitOf(run));
  let before = await watch.started.then(
    () => watch.cursor,
    () => undefined,
  );
  let awaitsValue = run.args.has("write");
  try {
    for await (const event of watch) {
      const { cursor } = watch;
      const value = event.kind === "put" ? event.record.value : undefined;
      if (event.kind === "progress" && event.ready) {
        onReady();
        if (awaitsValue)
          print(run, { note: "kvcli: the key does not exist; the file will be written once it does\n" });
      }
      awaitsValue &&= event.kind === "progress" && !event.ready;
      if (event.kind === "progress") timer ??= closeInTime(watch, timeLimitOf(run));
      if (event.kind !== "progress" || run.args.flag("progress"))
        yield { event, value, from: isListed(run, event) ? 0 : event.revision, cursor, before };
      before = cursor;
      if (event.kind !== "progress" && event.endsRevision && !event.initial && run.args.flag("once")) return;
    }
  } finally {
    timer?.cancel();
  }
  if (!signal.aborted && run.args.flag("once")) throw unchanged();
}

/** Closes the watch after the timeout. A watch that has not started by then fails with its own timeout error. */
function closeInTime(watch: Watch | CurrentWatch, timeoutMs: number | undefined): Timer | undefined {
  if (timeoutMs === undefined) return undefined;
  const close = (): void => watch.close();
  return new SystemTimers().after(timeoutMs, () => void watch.started.then(close, () => undefined));
}

/** Listed keys have no timestamp. They come in key order, so a watch cannot resume from their revisions. */
function isListed(run: Run, event: WatchEvent): boolean {
  return event.kind !== "progress" && event.time === undefined && beginsNow(run.args);
}

/** An event, or the last one of a burst. */
interface Report {
  readonly event: WatchEvent;
  /** The value of the last put, if there was one. */
  readonly value: Uint8Array | undefined;
  /** The lowest revision that it covers; 0 for a listing. */
  readonly from: number;
  /** The cursors after and before it, except for listed keys. */
  readonly cursor: string | undefined;
  readonly before: string | undefined;
}

function merged({ value, from, before }: Report, later: Report): Report {
  return { ...later, value: later.value ?? value, from: Math.min(from, later.from), before };
}

async function reportChange(run: Run, report: Report, signal: AbortSignal, job?: ChangeJob): Promise<void> {
  const { event, value, cursor } = report;
  const file = run.args.optionalPath("write");
  if (file !== undefined && value !== undefined) await writeWatched(file, value, modeOf(run.args));
  const decoder = await decoderOf(run);
  if (decoder && event.kind !== "progress")
    printEvent(run, event, decoder.decodedChange(run, event, event.previous, cursor));
  else if (job === undefined || event.kind === "progress")
    printEvent(run, event, eventResult(run, event, cursor));
  else await execute(run, job, { ...report, signal, change: event });
  // Apply backpressure, so that a slow reader does not exhaust memory.
  await run.terminal.flushed();
}

/** When current keys are listed, JSON output also marks the points at which a copy is safe to publish. */
function printEvent(run: Run, event: WatchEvent, result: Result): void {
  if (event.kind === "progress" || !beginsNow(run.args)) return printResult(run, result);
  const { json } = result;
  const marked = () => ({
    ...(typeof json === "function" ? json() : json),
    ends_revision: event.endsRevision,
  });
  printResult(run, { ...result, json: marked });
}

interface Reported extends Report {
  readonly change: Change;
  readonly signal: AbortSignal;
}

async function execute(run: Run, job: ChangeJob, { change, signal, from, before }: Reported): Promise<void> {
  const end = await runForChange(job, inputOf(change), run.terminal);
  // Interruption by Ctrl-C does not count as a command failure.
  if (signal.aborted || (end.kind === "status" && end.status === 0)) return;
  const needsCursor = before !== undefined && offsetOf(before)?.skip !== 0;
  const resume = from === 0 ? "--now" : needsCursor ? `--cursor ${before}` : `--from ${from}`;
  const message = `the command ${endText(end)} at revision ${change.revision}; resume with ${resume}`;
  const details = { revision: change.revision };
  throw new ProgramError(message, { reason: "local", code: "command_failed", details });
}
