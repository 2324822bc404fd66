import { closeSync, openSync, writeFileSync } from "node:fs";
import { usageError } from "../../../core/base/program-error.ts";
import type { Lesson } from "../../../lab/lessons/lesson.ts";
import { storyOf } from "../../../lab/lessons/lesson-story.ts";
import { storyExecution, storyText } from "../../../lab/model/story.ts";
import { Transcript, type TranscriptOptions } from "../../../lab/report/transcript.ts";
import { WindowLines } from "../../../lab/report/window.ts";
import { encodeTraceLine, type TraceLine } from "../../../node/recorder/trace-line.ts";
import { onSignals } from "../../../system/processes/signals.ts";
import { GROUP_OPTION, groupOf } from "../../shared/capture/group-option.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../shared/program/exit-codes.ts";
import { formatOf, printResult } from "../../shared/program/output.ts";
import type { Result, Text } from "../../shared/program/result.ts";
import { namesFile, replayCapture } from "../capture-replay.ts";
import { failureOf, failureText } from "../failure.ts";
import { labRecorder } from "../lab-recorder.ts";
import { LESSON_OPTION, lessonOf, runLessonSeed } from "../lesson.ts";
import { SEED_POSITIONAL, SHARDS_OPTION, seedOf, WITHOUT_OPTION, withoutOf } from "../options.ts";
import { htmlOption, PageFile } from "../page-file.ts";
import { runSeed, type SeedOutcome, titleOf } from "../seed.ts";
import { stretchOf, TRANSCRIPT_OPTIONS, WHOLE_RUN, widthOf } from "../transcript-options.ts";

/** The default length of the transcript. Most causes of a failure lie within it. */
const LAST_STRETCH_MS = 1000;

/** `kvlab replay SEED`: reruns one seed and prints a transcript. */
export const labReplayCommand: Command = {
  usage: "replay <seed>",
  describe: "replay a seed or verify a capture",
  details: "Shows what happened, with a column for each node.",
  positionals: SEED_POSITIONAL,
  options: {
    ...TRANSCRIPT_OPTIONS,
    ...WITHOUT_OPTION,
    ...SHARDS_OPTION,
    ...LESSON_OPTION,
    ...GROUP_OPTION,
    ...htmlOption("the run"),
    trace: {
      type: "string",
      describe: "write every step to this file, in the format described in docs/internals/FORMATS.md",
    },
  },
  examples: [
    ["$0 replay 17", "show the last second of the run and any failure report"],
    ["$0 replay 17 --from 2000 --to 2500 | less -S", "half a second of it"],
    ["$0 replay 17 --html run.html", "step through the entire run in a browser"],
    ["$0 replay 17 --trace run.jsonl", "everything, for other programs"],
    ["$0 replay 17 --shards --group 2 --from 9000", "replay a sharded run and show one group's steps"],
    ["$0 replay 17 --scenario ping-pong", "show every step of a small protocol"],
    ["$0 replay incident.capture", "verify that a capture replays deterministically"],
  ],
  run(run) {
    if (namesFile(run.args.text("seed"))) return replayCapture(run, run.args.text("seed"));
    if (run.args.has("group") && !run.args.flag("shards"))
      throw usageError("--group needs --shards or a capture: other runs have only the root group");
    const lesson = lessonOf(run);
    return lesson === undefined ? replay(run) : replayLesson(run, lesson);
  },
};

async function replay(run: Run): Promise<ExitCode> {
  const seed = seedOf(run);
  const task = { seed, without: withoutOf(run), hasShards: run.args.flag("shards") };
  const group = groupOf(run);
  const stretch = stretchOf(run);
  const widthFor = widthOf(run);
  const page = await PageFile.wanted(run);
  if (formatOf(run, "table") === "json" && stretch !== undefined && page === undefined)
    throw usageError(
      "-o json prints only the result of the seed: --trace FILE writes the steps as JSON lines",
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
  const outcome = await runSeed(task, labRecorder({ seed, group, onLine })).finally(() => {
    stopListening();
    file.close();
  });
  const failure = failureOf(outcome, false);
  printResult(run, {
    kind: "lab_replay",
    json: jsonOf(outcome),
    text: () => [
      transcriptText({ members, width: widthFor(Object.keys(members).length) }, window.lines),
      window.lines.length === 0 && stretch !== undefined && page === undefined ? emptyText(outcome) : "",
      failure === undefined
        ? cleanText(outcome, (stretch ?? page) === undefined ? adviceFor(window.lines) : "")
        : `\n${failureText(failure)}`,
    ],
  });
  await page?.write(titleOf(outcome));
  return outcome.failure === undefined ? EXIT_CODES.done : EXIT_CODES.negative;
}

async function replayLesson(run: Run, lesson: Lesson): Promise<Result> {
  const seed = seedOf(run);
  const widthFor = widthOf(run);
  const page = await PageFile.wanted(run);
  const { events, answered, broken, outcome } = runLessonSeed(lesson, seed);
  const story = storyOf(lesson, events);
  await page?.writeExecution(storyExecution(story, `seed ${seed} of ${lesson.name}`, broken));
  const verdict =
    broken === undefined
      ? `no violations in ${events.length} steps, ${answered} operations`
      : `BROKEN ${broken.message}`;
  return {
    kind: "lab_replay",
    json: jsonOf(outcome),
    text: [
      page === undefined ? `${storyText(story, widthFor(Object.keys(story.processes).length))}\n` : "",
      `seed ${seed}: ${verdict}\n`,
    ],
    status: broken === undefined ? EXIT_CODES.done : EXIT_CODES.negative,
  };
}

function transcriptText(options: TranscriptOptions, lines: readonly TraceLine[]): Text {
  const transcript = new Transcript(options);
  return lines.flatMap((line) => transcript.add(line)).map((row) => `${row}\n`);
}

function emptyText({ virtualMs }: SeedOutcome): string {
  return `nothing was recorded in that range: the run spans 0 to ${virtualMs.toFixed(0)} ms\n`;
}

function adviceFor(lastSecond: readonly TraceLine[]): string {
  const shown =
    lastSecond.length === 0 ? "nothing happened in its last second" : "the last second is shown above";
  return `; ${shown}, --from MS --to MS shows another part`;
}

function cleanText({ seed, virtualMs, events, operations }: SeedOutcome, advice: string): string {
  return `seed ${seed}: no violations in ${virtualMs.toFixed(0)} ms, ${events} events, ${operations} operations${advice}\n`;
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
    writeFileSync(file, chunk);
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
