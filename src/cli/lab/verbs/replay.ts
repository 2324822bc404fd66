import { closeSync, openSync, writeSync } from "node:fs";
import { Transcript, type TranscriptOptions } from "../../../lab/report/transcript.ts";
import { WindowLines } from "../../../lab/report/window.ts";
import { encodeTraceLine, type TraceLine } from "../../../node/trace/trace-line.ts";
import type { Command, Run } from "../../program/command.ts";
import type { ExitCode } from "../../program/exit-codes.ts";
import { EXIT_CODES } from "../../program/exit-codes.ts";
import { formatOf, print, printJson } from "../../program/output.ts";
import { usageError } from "../../program/program-error.ts";
import { onSignals } from "../../program/signals.ts";
import { failureOf, failureText } from "../failure.ts";
import { labRecorder } from "../lab-recorder.ts";
import { SEED_MAX, WITHOUT_OPTION, withoutOf } from "../options.ts";
import { htmlOption, PageFile } from "../page-file.ts";
import { runSeed, type SeedOutcome } from "../seed.ts";
import { stretchOf, TRANSCRIPT_OPTIONS, WHOLE_RUN, widthOf } from "../transcript-options.ts";

/** The default length of the transcript. Most causes of a failure lie within it. */
const LAST_STRETCH_MS = 1000;

/** `kvlab replay SEED`: one seed again, as a transcript. */
export const labReplayCommand: Command = {
  usage: "replay <seed>",
  describe: "run one seed again and show what happened, a column for each node",
  positionals: { seed: { type: "string", describe: "as kvlab run has named it" } },
  options: {
    ...TRANSCRIPT_OPTIONS,
    ...WITHOUT_OPTION,
    ...htmlOption("the run"),
    trace: { type: "string", describe: "write every step to this file, as docs/TRACE.md describes" },
  },
  examples: [
    ["$0 replay 17", "its last second, and the report when it fails"],
    ["$0 replay 17 --from 2000 --to 2500 | less -S", "half a second of it"],
    ["$0 replay 17 --html run.html", "all of it, to step through in a browser"],
    ["$0 replay 17 --trace run.jsonl", "everything, for other programs"],
  ],
  run: replay,
};

async function replay(run: Run): Promise<ExitCode> {
  const seed = seedOf(run);
  const without = withoutOf(run);
  const stretch = stretchOf(run);
  const widthFor = widthOf(run);
  const format = formatOf(run, "table");
  const page = await PageFile.wanted(run);
  if (format === "json" && stretch !== undefined && page === undefined)
    throw usageError(
      "-o json tells what came of the seed, without the steps: --trace FILE writes those as JSON lines",
    );
  const window = new WindowLines(
    stretch === undefined ? { kind: "last", ms: LAST_STRETCH_MS } : { kind: "between", ...stretch },
  );
  let members: Readonly<Record<string, string>> = {};
  // Install the handler before the file is opened, so that an interrupt cannot leave it empty.
  const onInterrupt = (): void => {
    file.close();
    run.terminal.err("kvlab: interrupted\n");
    process.exit(EXIT_CODES.interrupted);
  };
  const stopListening = onSignals(["SIGINT"], onInterrupt);
  const file = openTrace(run.args.optionalText("trace"));
  const { fromMs, toMs } = stretch ?? WHOLE_RUN;
  const onLine = (line: TraceLine): void => {
    if (line.type === "trace") members = line.members;
    if (page === undefined) window.add(line);
    else if (line.type === "trace" || (line.at >= fromMs && line.at <= toMs)) page.recording.add(line);
    file.add(line);
  };
  const outcome = await runSeed({ seed, without }, labRecorder({ seed, onLine })).finally(() => {
    stopListening();
    file.close();
  });
  if (format === "json") {
    printJson(run, "lab_replay", jsonOf(outcome));
  } else {
    show(run, { members, width: widthFor(Object.keys(members).length) }, window.lines);
    if (window.lines.length === 0 && stretch !== undefined && page === undefined)
      print(run, emptyText(outcome));
    const failure = failureOf(outcome, false);
    print(
      run,
      failure === undefined
        ? cleanText(outcome, (stretch ?? page) !== undefined)
        : `\n${failureText(failure)}`,
    );
  }
  await page?.write(`seed ${seed}${without.length === 0 ? "" : ` without ${without.join(", ")}`}`);
  return outcome.failure === undefined ? EXIT_CODES.done : EXIT_CODES.negative;
}

function seedOf({ args }: Run): number {
  const text = args.text("seed");
  if (/^\d{1,10}$/.test(text) && Number(text) <= SEED_MAX) return Number(text);
  throw usageError(`'${text}' is no seed: a number from 0 to ${SEED_MAX}`);
}

function show(run: Run, options: TranscriptOptions, lines: readonly TraceLine[]): void {
  const transcript = new Transcript(options);
  for (const line of lines) for (const row of transcript.add(line)) print(run, `${row}\n`);
}

function emptyText({ virtualMs }: SeedOutcome): string {
  return `nothing was recorded there: the run goes from 0 to ${virtualMs.toFixed(0)} ms\n`;
}

function cleanText({ seed, virtualMs, events, operations }: SeedOutcome, isShown: boolean): string {
  const advice = isShown ? "" : "; above is its last second, --from MS --to MS shows another part";
  return `seed ${seed}: nothing was broken in ${virtualMs.toFixed(0)} ms, ${events} events, ${operations} operations${advice}\n`;
}

function jsonOf(outcome: SeedOutcome): Readonly<Record<string, unknown>> {
  const { seed, without, faults, events, virtualMs, operations, counts, failure } = outcome;
  return {
    seed,
    without,
    faults,
    events,
    virtual_ms: Math.round(virtualMs),
    operations,
    counts: Object.fromEntries(counts),
    violated: failure?.violated ?? null,
    report: failure?.report ?? null,
  };
}

interface TraceSink {
  add(line: TraceLine): void;
  close(): void;
}

const CHUNK_CHARACTERS = 1 << 20;

/** Writes every line to the file. Without a path it discards them. */
function openTrace(path: string | undefined): TraceSink {
  if (path === undefined) return { add: () => undefined, close: () => undefined };
  const file = openSync(path, "w");
  let chunk = "";
  const flush = (): void => {
    writeSync(file, chunk);
    chunk = "";
  };
  return {
    add: (line) => {
      chunk += encodeTraceLine(line);
      if (chunk.length >= CHUNK_CHARACTERS) flush();
    },
    close: () => {
      flush();
      closeSync(file);
    },
  };
}
