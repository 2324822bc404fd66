import { eventsOf, IN_FLIGHT, inLanes, times } from "./driver.ts";
import { type Data, keyAt, type Shape } from "./store.ts";
import { type Case, expectAmount, type Sample, type Trial, timed } from "./trial.ts";

const REQUESTS = 100;

/** Shared data, and the dimension in which it grows. */
export interface Dimension extends Pick<Case, "size"> {
  readonly shape: (size: number, scaled: Trial["scaled"]) => Shape;
}

const KEYS: Dimension = { size: [5000, "keys"], shape: (keys) => ({ keys, valueBytes: 100, updates: 1 }) };
const VALUES: Dimension = {
  size: [10_000, "bytes a value"],
  shape: (valueBytes, scaled) => ({ keys: scaled(100), valueBytes, updates: 1 }),
};
export const VERSIONS: Dimension = {
  size: [10, "versions of 2,000 keys"],
  shape: (updates, scaled) => ({ keys: scaled(2000), valueBytes: 200, updates }),
};
const ONE_KEY: Dimension = {
  size: [200, "versions of a key"],
  shape: (updates) => ({ keys: 1, valueBytes: 200, updates }),
};

/** A small request is repeated, unless each starts a process. */
export function requestsOf({ through, scaled }: Trial): number {
  return through === "kvcli" ? 1 : scaled(REQUESTS);
}

export function timedEach(trial: Trial, request: (index: number) => Promise<unknown>): Promise<Sample> {
  const requests = requestsOf(trial);
  return timed(trial, () => inLanes(times(requests, Number), IN_FLIGHT, request), requests);
}

function reading(
  [name, uses]: readonly [string, NonNullable<Case["uses"]>],
  dimension: Dimension,
  run: (trial: Trial, data: Data) => Promise<Sample>,
): Case {
  const dataOf = ({ store, size, scaled }: Trial) => store.sharedData(dimension.shape(size, scaled));
  return { name, uses, ...dimension, run: async (trial) => run(trial, await dataOf(trial)) };
}

const ofTime = (name: string, when: "past" | "present"): string =>
  when === "past" ? `${name} in the past` : name;

function gets(when: "past" | "present", dimension: Dimension): Case {
  return reading([ofTime("get", when), "get"], dimension, (trial, { prefix, [when]: state }) =>
    timedEach(trial, async (index) => {
      const bytes = await trial.driver.get(keyAt(prefix, index % state.keys), state.revision);
      expectAmount("bytes", bytes, state.valueBytes);
    }),
  );
}

function scans(
  uses: "list" | "stream" | "export" | "count",
  when: "past" | "present",
  dimension: Dimension,
): Case {
  const name = ofTime(uses === "stream" ? "RangeStream" : uses, when);
  return reading([name, uses], dimension, (trial, { prefix, [when]: { keys, valueBytes, revision } }) =>
    timed(trial, async () => {
      const amount = await trial.driver[uses](prefix, revision);
      if (uses === "count") expectAmount("keys", amount, keys);
      else expectAmount("bytes", amount, keys * valueBytes);
    }),
  );
}

function diffs(dimension: Dimension): Case {
  return reading(["diff", "diff"], dimension, (trial, { prefix, past, present }) =>
    timed(trial, async () =>
      expectAmount("keys", await trial.driver.diff(prefix, past.revision), present.keys),
    ),
  );
}

/** The data of the last cases is written last, because etcd's watches read all later history, whatever its keys. */
export const READ_CASES: readonly Case[] = [
  gets("present", KEYS),
  scans("list", "present", KEYS),
  scans("stream", "present", KEYS),
  scans("count", "present", KEYS),
  reading(["space usage", "usage"], KEYS, (trial, { prefix, present }) =>
    timed(trial, async () => expectAmount("keys", await trial.driver.usage(prefix), present.keys)),
  ),
  scans("list", "past", KEYS),
  scans("count", "past", KEYS),
  scans("export", "past", KEYS),
  diffs(KEYS),
  gets("present", VALUES),
  scans("list", "present", VALUES),
  { ...scans("list", "past", VERSIONS), roundsMin: 3 },
  scans("stream", "past", VERSIONS),
  scans("count", "past", VERSIONS),
  scans("export", "past", VERSIONS),
  diffs(VERSIONS),
  gets("past", ONE_KEY),
  reading(["history", "history"], ONE_KEY, (trial, { prefix, past }) =>
    timed(trial, async () => {
      const changes = trial.size + 1;
      expectAmount("changes", await trial.driver.history(keyAt(prefix, 0), past.revision, changes), changes);
    }),
  ),
  reading(["watch from the past", "watch"], ONE_KEY, (trial, { prefix, past, present }) =>
    timed(trial, async () => {
      const events = trial.size * present.keys;
      expectAmount("events", await eventsOf(trial.driver.watch(prefix, past.revision + 1), events), events);
    }),
  ),
];
