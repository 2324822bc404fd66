import type { InferredOptionTypes } from "yargs";
import { VALUE_BYTES_MAX } from "../../src/core/base/limits.ts";
import { choices, positive, whole, wholes } from "../command-line.ts";
import { KEYS_MAX } from "../load/keys.ts";
import { DEFAULT_LOAD, DISTRIBUTIONS, keysFor, type Load, OPS } from "../load/load.ts";
import type { Schedule } from "./rounds.ts";

export const OUTSTANDING_MAX = 65_536;
export const CONNECTIONS_MAX = 1024;
export const NODES_MAX = 9;
const MTU = { min: 1280, max: 65_535 } as const;
const WATCHERS_MAX = 50_000;
const RATE_MAX = 10_000_000;
/** A warm-up ends by itself once the code is compiled. This bound lets it, unless the windows ask for a quick look. */
const WARM_UP_SECONDS_MAX = 30;
const QUICK_SECONDS = 1;

export const SCHEDULE_OPTIONS = {
  seconds: { type: "number", default: 4, describe: "the length of a measured window" },
  rounds: { type: "number", default: 3, describe: "windows per cell; the median is shown" },
  retries: {
    type: "number",
    describe: "how often a window is repeated when the hypervisor has disturbed it",
  },
  "warm-up": {
    type: "number",
    describe:
      "the most unrecorded seconds of each op at the start: 30, or one window if that is below a second",
  },
} as const;

export function scheduleOf(options: InferredOptionTypes<typeof SCHEDULE_OPTIONS>): Schedule {
  const seconds = positive("seconds", options.seconds);
  const warmUpSeconds =
    options["warm-up"] === 0
      ? 0
      : positive("warm-up", options["warm-up"] ?? (seconds < QUICK_SECONDS ? seconds : WARM_UP_SECONDS_MAX));
  const retries = whole("retries", options.retries ?? 0, 100, 0);
  return { seconds, rounds: whole("rounds", options.rounds, 1000), retries, warmUpSeconds };
}

export const DISK_OPTIONS = {
  "disk-writes": {
    type: "number",
    describe: "limit each server to this many writes and 125 MiB a second, like a cloud disk (needs root)",
  },
} as const;

export function diskWritesOf(options: InferredOptionTypes<typeof DISK_OPTIONS>): number | undefined {
  const writes = options["disk-writes"];
  return writes === undefined ? undefined : whole("disk-writes", writes, RATE_MAX);
}

export const NETWORK_OPTIONS = {
  mtu: {
    type: "number",
    describe: "give each server a network namespace, with packets of at most this size, such as 1500",
  },
} as const;

export function mtuOf({ mtu }: InferredOptionTypes<typeof NETWORK_OPTIONS>): number | undefined {
  return mtu === undefined ? undefined : whole("mtu", mtu, MTU.max, MTU.min);
}

/** Each of these takes a list with commas. */
export const LOAD_OPTIONS = {
  ops: { type: "string", default: "put,get,sget", describe: `any of ${OPS.join(",")}` },
  reads: { type: "string", default: "50,95", describe: "percentages of gets in the op mix" },
  outstanding: {
    type: "string",
    describe: "requests in flight: 1,16,64,256 by default; with --rate their limit, 4096",
  },
  rate: { type: "string", describe: "requests per second of an open loop; without it the loop is closed" },
  "value-bytes": { type: "string", default: "256", describe: "value sizes, such as 16,64KiB" },
  keys: { type: "string", describe: "numbers of keys: 10000 by default, fewer for large values" },
  distribution: { type: "string", default: "uniform", describe: `any of ${DISTRIBUTIONS.join(",")}` },
  connections: { type: "string", default: "1", describe: "numbers of clients, each with its own socket" },
  watchers: { type: "string", describe: "numbers of watches, each of one key" },
} as const;

/** Returns every combination of the listed values. */
export function loadsOf(options: InferredOptionTypes<typeof LOAD_OPTIONS>): readonly Load[] {
  const { rate, keys, outstanding = rate === undefined ? "1,16,64,256" : "4096" } = options;
  let loads = [DEFAULT_LOAD];
  const vary = <F extends keyof Load>(field: F, values: (load: Load) => readonly Load[F][]): void => {
    loads = loads.flatMap((load) => values(load).map((value) => ({ ...load, [field]: value })));
  };
  vary("op", () => choices("ops", options.ops, OPS));
  vary("readPercent", ({ op }) => (op === "mix" ? wholes("reads", options.reads, 100, 0) : [0]));
  vary("valueBytes", () => wholes("value-bytes", options["value-bytes"], VALUE_BYTES_MAX));
  vary("keys", ({ valueBytes }) =>
    keys === undefined ? [keysFor(valueBytes)] : wholes("keys", keys, KEYS_MAX),
  );
  vary("distribution", () => choices("distribution", options.distribution, DISTRIBUTIONS));
  vary("connections", () => wholes("connections", options.connections, CONNECTIONS_MAX));
  vary("watchers", () =>
    options.watchers === undefined ? [0] : wholes("watchers", options.watchers, WATCHERS_MAX),
  );
  vary("outstanding", () => wholes("outstanding", outstanding, OUTSTANDING_MAX));
  vary("rate", () => (rate === undefined ? [0] : wholes("rate", rate, RATE_MAX)));
  return loads;
}
