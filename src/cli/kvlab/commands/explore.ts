import type { Progress, Slices } from "../../../lab/explore/breadth-first.ts";
import { untilInterrupted } from "../../../system/processes/signals.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import type { ExitCode } from "../../shared/program/exit-codes.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import { printForPeople, printResult } from "../../shared/program/output.ts";
import type { Result } from "../../shared/program/result.ts";
import { ProgressLine } from "../../shared/terminal/progress-line.ts";
import { type Explorable, type Exploration, KVD_EXPLORABLES, LESSON_EXPLORABLES } from "../explorables.ts";
import { type Explored, exploredResult, listResult, seconds } from "../explore-report.ts";
import { LESSON_NAMES, refuseOptions, scenarioNamed } from "../lesson.ts";
import { htmlOption, PageFile } from "../page-file.ts";

const STATES = 300_000;
const STATES_LIMIT = 100_000_000;
const DEPTH_LIMIT = 10_000;
/** The number of search slices between lines of --verbose output. */
const SLICES_PER_LINE = 8;

/** `kvlab explore`: exhaustively searches the event orderings of small instances. */
export const labExploreCommand: Command = {
  usage: "explore",
  describe: "model-check small groups",
  details: "Explores every ordering of messages, timeouts, crashes and duplicates.",
  options: {
    scenario: {
      alias: "S",
      type: "string",
      describe: `search only this scenario [all of --list], or a lesson: ${LESSON_NAMES}`,
    },
    list: { type: "boolean", describe: "describe the scenarios without searching" },
    depth: { alias: "d", type: "string", describe: "the maximum number of steps [set by the scenario]" },
    states: { type: "string", describe: `the maximum number of states for each scenario [${STATES}]` },
    timers: { type: "boolean", describe: "allow each voter one extra heartbeat or tick, at any time" },
    checks: {
      type: "boolean",
      describe: "verify disk recovery, and that equal states behave identically",
    },
    ...htmlOption("the first counter-example"),
    verbose: {
      alias: "v",
      type: "boolean",
      describe: "show search progress and statistics",
    },
  },
  examples: [
    ["$0 explore", "explore every scenario up to its bounds"],
    ["$0 explore --scenario rivals --states 10000000", "search one scenario exhaustively"],
    ["$0 explore --html broken.html", "step through any violation in a browser"],
    ["$0 explore --scenario ping-pong-flawed", "a counter-example of a small protocol"],
  ],
  run: explore,
};

async function explore(run: Run): Promise<Result | ExitCode> {
  const scenarios = scenariosOf(run);
  if (run.args.flag("list")) return listResult(scenarios);
  const page = await PageFile.wanted(run);

  const line = new ProgressLine(run.terminal, () => performance.now());
  let searched = 0;
  let broken = 0;
  let states = 0;
  const startMs = performance.now();
  const isInterrupted = await untilInterrupted(async (interrupt) => {
    let isOver = false;
    void interrupt.then(() => {
      isOver = true;
    });
    for (const scenario of scenarios) {
      const explored = await exploreOne(searchFor(run, scenario), {
        scenario,
        isOver: () => isOver,
        onSlice: reporterOf(run, line, { scenario, searched, count: scenarios.length }),
      });
      line.clear();
      printResult(run, exploredResult(run, explored));
      if (page !== undefined && broken === 0 && explored.shown !== undefined)
        await page.writeExecution(explored.shown.execution(`counter-example of ${scenario.name}`, page));
      states += explored.states;
      if (explored.end.kind === "broken") broken++;
      if (explored.end.kind === "interrupted") return;
      searched++;
    }
  });
  if (scenarios.length > 1) {
    const verdict = broken === 0 ? "no violations" : `${broken} of ${scenarios.length} scenarios BROKEN`;
    printForPeople(run, `all: ${states} states in ${seconds(performance.now() - startMs)}: ${verdict}\n`);
  }
  const isCut = isInterrupted && searched < scenarios.length;
  if (isCut)
    run.terminal.err(`kvlab: interrupted; ${searched} of ${scenarios.length} scenarios were searched\n`);
  if (broken > 0) return EXIT_CODES.negative;
  page?.say("no page was written, because there is no counter-example");
  return isCut ? EXIT_CODES.interrupted : EXIT_CODES.done;
}

function searchFor(run: Run, scenario: Explorable): Slices<Exploration> {
  const { args } = run;
  return scenario.search({
    hasTimers: args.flag("timers"),
    statesMax: statesMaxOf(run),
    depthMax: args.integer("depth", 1, DEPTH_LIMIT) ?? scenario.depth ?? DEPTH_LIMIT,
    isThorough: args.flag("checks"),
  });
}

function statesMaxOf({ args }: Run): number {
  return args.integer("states", 1, STATES_LIMIT) ?? STATES;
}

interface Watch {
  readonly scenario: Explorable;
  readonly isOver: () => boolean;
  readonly onSlice: (progress: Progress) => void;
}

/** Yields to the event loop before each slice, to notice signals and a closed output. */
async function exploreOne(
  slices: Slices<Exploration>,
  { scenario, isOver, onSlice }: Watch,
): Promise<Explored> {
  const startMs = performance.now();
  for (;;) {
    await new Promise<void>((resolve) => {
      setImmediate(resolve);
    });
    const slice = slices.next(isOver());
    if (slice.done === true) {
      return { ...slice.value, name: scenario.name, realMs: performance.now() - startMs };
    }
    onSlice(slice.value);
  }
}

interface SearchProgress {
  readonly scenario: Explorable;
  /** The number of scenarios searched so far, out of `count`. */
  readonly searched: number;
  readonly count: number;
}

/** Reports progress: in permanent lines with --verbose, else in the terminal's progress line. */
function reporterOf(run: Run, line: ProgressLine, search: SearchProgress): (progress: Progress) => void {
  const { scenario, searched, count } = search;
  const isVerbose = run.args.flag("verbose");
  const statesMax = statesMaxOf(run);
  let slices = 0;
  return ({ states, depth }) => {
    if (run.args.flag("quiet")) return;
    const text = `${scenario.name}: ${states} states, depth ${depth}`;
    if (!isVerbose) line.show((searched + states / statesMax) / count, text);
    else if (slices++ % SLICES_PER_LINE === 0) run.terminal.err(`${text}\n`);
  };
}

function scenariosOf(run: Run): readonly Explorable[] {
  const wanted = run.args.optionalText("scenario");
  if (wanted === undefined) return KVD_EXPLORABLES;
  const found = scenarioNamed(
    wanted,
    [...KVD_EXPLORABLES, ...LESSON_EXPLORABLES],
    "see kvlab explore --list",
  );
  if (found.voters === undefined) refuseOptions(run, ["timers", "checks"], wanted);
  return [found];
}
