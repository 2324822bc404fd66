import t from "tap";
import { testLeadingTrials } from "./leading-trials.ts";

/** `SEEDS=from..to`, both included, observes each for five minutes. */
const { SEEDS } = process.env;
const [FROM = 1, TO = FROM] = SEEDS?.split("..").map(Number) ?? [];
/** Each scenario with three members, except the costly bursts. */
const QUICK_SEEDS = [1, 2, 3, 15, 5, 6, 19, 9, 10, 11];

if (SEEDS === undefined) testLeadingTrials(t, QUICK_SEEDS, 30_000);
else
  testLeadingTrials(
    t,
    Array.from({ length: TO - FROM + 1 }, (_, at) => FROM + at),
    300_000,
  );
