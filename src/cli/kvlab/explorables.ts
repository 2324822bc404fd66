import type { Execution } from "../../lab/debugger/execution.ts";
import type { Bounds, Searched, Slices } from "../../lab/explore/breadth-first.ts";
import { replayObserved } from "../../lab/explore/observed-replay.ts";
import type { Scenario } from "../../lab/explore/scenario.ts";
import { SCENARIOS, withTimers } from "../../lab/explore/scenarios.ts";
import { Search } from "../../lab/explore/search.ts";
import { transcript } from "../../lab/explore/transcript.ts";
import { lessonModel } from "../../lab/lessons/lesson-model.ts";
import { LESSONS } from "../../lab/lessons/lessons.ts";
import type { ModelScenario } from "../../lab/model/model.ts";
import { type BrokenPath, searchModel } from "../../lab/model/search.ts";
import { storyExecution, storyText } from "../../lab/model/story.ts";
import { MoveModel } from "../../lab/shards/explore/move-model.ts";
import { MOVE_SCENARIOS } from "../../lab/shards/explore/scenarios.ts";
import { SystemCrypto } from "../../system/io/system-crypto.ts";
import type { Json } from "../shared/program/result.ts";
import { labRecorder } from "./lab-recorder.ts";
import type { PageFile } from "./page-file.ts";

/** A scenario of `kvlab explore`: a group of Paxos replicas, or a model. */
export interface Explorable extends Pick<Scenario, "name" | "about" | "depth"> {
  /** Set only for Paxos groups. */
  readonly voters?: number;
  readonly slots?: number;
  search(options: ExploreOptions): Slices<Exploration>;
}

export interface ExploreOptions extends Bounds {
  readonly hasTimers: boolean;
  readonly isThorough: boolean;
}

export interface Exploration extends Searched<BrokenPath<unknown>> {
  /** Search statistics, as JSON fields and as `--verbose` text. */
  readonly statistics: { readonly json: Json; readonly text: string };
  /** Renderers for the counterexample, if any. */
  readonly shown?: {
    transcript(columns: number): string;
    execution(title: string, page: PageFile): Execution;
  };
}

/** The default scenarios. */
export const KVD_EXPLORABLES: readonly Explorable[] = [
  ...SCENARIOS.map(
    (scenario): Explorable => ({ ...scenario, search: (options) => exploreGroup(scenario, options) }),
  ),
  ...MOVE_SCENARIOS.map(
    (scenario): Explorable => ({
      ...scenario,
      search: (bounds) => exploreModel(new MoveModel(scenario, new SystemCrypto()), bounds),
    }),
  ),
];

/** Half of the lessons deliberately violate an invariant, so they are searched only on request. */
export const LESSON_EXPLORABLES: readonly Explorable[] = LESSONS.map(lessonModel).map(explorableOf);

function explorableOf(model: ModelScenario): Explorable {
  return { name: model.name, about: model.about, search: (bounds) => exploreModel(model, bounds) };
}

function* exploreModel(model: ModelScenario, bounds: Bounds): Slices<Exploration> {
  const { transitions, ...searched } = yield* searchModel(model, bounds);
  const statistics = { json: { transitions }, text: `${transitions} transitions` };
  if (searched.end.kind !== "broken") return { ...searched, statistics };
  const { steps, broken } = searched.end.counterExample;
  const story = model.describe(steps);
  return {
    ...searched,
    statistics,
    shown: {
      transcript: (columns) => storyText(story, columns),
      execution: (title) => storyExecution(story, title, broken),
    },
  };
}

function* exploreGroup(scenario: Scenario, { hasTimers, ...options }: ExploreOptions): Slices<Exploration> {
  const search = new Search({
    ...options,
    crypto: new SystemCrypto(),
    scenario: hasTimers ? withTimers(scenario) : scenario,
    isReduced: true,
  });
  const { transitions, memberStates, messages, runs, countingRuns, beyond, ...searched } =
    yield* search.slices();
  const statistics = {
    json: {
      transitions,
      member_states: memberStates,
      messages,
      protocol_runs: runs,
      follower_counts: countingRuns,
      beyond_bounds: beyond,
    },
    text:
      `${transitions} transitions, ${memberStates} member states, ${messages} messages, ${runs} runs of the ` +
      `protocol, ${beyond} steps beyond the bounds, ${search.symmetryOrder} names for each state` +
      (countingRuns > 0 ? `, ${countingRuns} runs in which a follower counts votes` : ""),
  };
  if (searched.end.kind !== "broken") return { ...searched, statistics };
  const { counterExample } = searched.end;
  return {
    ...searched,
    statistics,
    shown: {
      transcript: (columns) => transcript(search.table, counterExample.steps, columns),
      execution(title, page) {
        replayObserved(search.table, counterExample, labRecorder({ onLine: page.recording.add }));
        return page.recorded(title, "step");
      },
    },
  };
}
