import t from "tap";
import { testLeadingTrials } from "./leading-trials.ts";

const BURSTS_SEED = 7;
/** Each other scenario with five members. */
const SEEDS = [12, 24, 36, 4, 16, 28, 8, 20, 32, 44];

testLeadingTrials(t, [BURSTS_SEED, ...SEEDS], 60_000);
