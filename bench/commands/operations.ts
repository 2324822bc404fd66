import { enterNetwork } from "../../test/framework/machines/network.ts";
import { isInstalled } from "../../test/framework/processes/processes.ts";
import { commandLine, PlanError, positive, runCommand } from "../command-line.ts";
import { LOAD_CASES } from "../operations/load-cases.ts";
import { meansOf } from "../operations/means.ts";
import { READ_CASES } from "../operations/read-cases.ts";
import { type Choice, measureGroup, type Outcome, type Result } from "../operations/runner.ts";
import { GROUPS, INTERFACES, type Sample } from "../operations/trial.ts";
import { COMPACTION, LEASE_CASES, WATCH_CASES, WRITE_CASES } from "../operations/write-cases.ts";
import { NEWCOMER } from "../recovery/contender.ts";
import { Report } from "../report/report.ts";
import { textOf } from "../report/table.ts";
import { ETCD } from "../systems/etcd.ts";

const MTU = 1500;
const TENFOLD = 10;
/** Reads come first, so that they inherit no deferred work. */
const CASES = [...READ_CASES, ...LOAD_CASES, ...WATCH_CASES, ...LEASE_CASES, ...WRITE_CASES, COMPACTION];
/** A smaller rise of memory is noise, and counts as this much. */
const MEMORY_MIB_MIN = 16;
const FAILURE_CHARACTERS_MAX = 120;

await runCommand(async () => {
  const options = commandLine(
    "operations",
    "Every operation through each interface, beside etcd, at two sizes.",
  )
    .option("only", {
      type: "string",
      default: "",
      describe: "only rows with one of these words in their operation, unit or interface",
    })
    .option("scale", { type: "number", default: 1, describe: "multiplies all sizes" })
    .option("limit", { type: "number", default: 30, describe: "the seconds that one operation may take" })
    .example("$0 --scale 0.02", "a quick look")
    .example("$0 --only past,diff", "reading the past")
    .parseSync();
  const [scale, limitMs] = [positive("scale", options.scale), 1000 * positive("limit", options.limit)];
  const choices = choicesOf(options.only.toLowerCase().split(","));
  if (choices.length === 0) throw new PlanError(`--only: no row has "${options.only}"`);
  if (!(ETCD.isInstalled() && isInstalled("etcdctl") && isInstalled("cc")))
    throw new Error(
      `etcd's clients or a C compiler are missing: apt-get install ${ETCD.packages} etcd-client gcc`,
    );
  await enterNetwork(MTU, NEWCOMER + 1);
  const report = new Report(`Operations: kvd beside etcd ${await ETCD.prepare()}`, options);
  const rows: ReturnType<typeof rowOf>[] = [];
  for (const group of GROUPS) {
    const members = choices.filter(({ chosen }) => (chosen.group ?? "shared") === group);
    if (members.length === 0) continue;
    const measure = async (factor: number): Promise<Result[]> => {
      const results: Result[] = [];
      for await (const result of measureGroup(group, members, { factor, scale, limitMs })) {
        console.error(progressOf(result));
        results.push(result);
      }
      return results;
    };
    const [usual, tenfold] = [await measure(1), await measure(TENFOLD)];
    rows.push(...usual.map((result, at) => rowOf(result, tenfold[at] as Result)));
  }
  report.add({
    title: "Worst first",
    notes: [
      "A ratio is kvd's time divided by etcd's. Growth is from the usual size to ten times that, so above 10 it is faster than the input's.",
    ],
    columns: {
      operation: "operation",
      interface: "interface",
      sizes: "sizes",
      usualMs: "ms",
      usualEtcdMs: "etcd ms",
      usualRatio: "ratio",
      tenfoldMs: "×10 ms",
      tenfoldEtcdMs: "×10 etcd ms",
      tenfoldRatio: "×10 ratio",
      usualCpuMs: "CPU ms",
      tenfoldCpuMs: "×10 CPU ms",
      cpuGrowth: "CPU growth",
      usualMemoryMiB: "MiB",
      tenfoldMemoryMiB: "×10 MiB",
      memoryGrowth: "memory growth",
      failure: "failure",
    },
    details: [
      "usualEtcdMs",
      "tenfoldEtcdMs",
      "usualCpuMs",
      "tenfoldCpuMs",
      "usualMemoryMiB",
      "tenfoldMemoryMiB",
    ],
    rows: rows.toSorted((left, right) => badnessOf(right) - badnessOf(left)),
  });
  report.add({
    title: "By interface",
    notes: ["Each row above counts at both sizes. A failed operation has no ratio."],
    columns: {
      interface: "interface",
      mean: "geometric mean",
      ratios: "ratios",
      atMostOne: "at most 1",
      aboveTwo: "above 2",
    },
    rows: meansOf(rows),
  });
  if (rows.some(({ failure }) => failure !== undefined)) process.exitCode = 1;
});

function choicesOf(words: readonly string[]): Choice[] {
  return CASES.map((chosen) => ({
    chosen,
    interfaces: (chosen.interfaces ?? INTERFACES).filter((through) =>
      words.some((word) => `${chosen.name} ${chosen.size[1]} ${through}`.toLowerCase().includes(word)),
    ),
  })).filter(({ interfaces }) => interfaces.length > 0);
}

function progressOf({ chosen, through, size, kvd, etcd }: Result): string {
  const shown = (outcome: Outcome): string =>
    "failure" in outcome ? outcome.failure : `${textOf(outcome.ms)} ms`;
  return `${chosen.name}, ${textOf(size)} ${chosen.size[1]}, ${through}: ${shown(kvd)}${etcd ? `; etcd ${shown(etcd)}` : ""}`;
}

/** A number that was not measured is NaN. */
function rowOf(usual: Result, tenfold: Result) {
  const of = (outcome: Outcome | undefined, field: keyof Sample): number =>
    outcome === undefined || "failure" in outcome ? Number.NaN : outcome[field];
  const memoryOf = ({ kvd }: Result): number => Math.max(MEMORY_MIB_MIN, of(kvd, "memoryMiB"));
  const failures = [usual, tenfold].flatMap(({ size, kvd, etcd }) =>
    Object.entries({ kvd, etcd }).flatMap(([system, outcome]) =>
      outcome && "failure" in outcome
        ? `${system} at ${textOf(size)}: ${outcome.failure.replace(/[\s|]+/g, " ").slice(0, FAILURE_CHARACTERS_MAX)}`
        : [],
    ),
  );
  return {
    operation: usual.chosen.name,
    interface: usual.through,
    sizes: `${textOf(usual.size)} and ${textOf(tenfold.size)} ${usual.chosen.size[1]}`,
    usualMs: of(usual.kvd, "ms"),
    usualEtcdMs: of(usual.etcd, "ms"),
    usualRatio: of(usual.kvd, "ms") / of(usual.etcd, "ms"),
    tenfoldMs: of(tenfold.kvd, "ms"),
    tenfoldEtcdMs: of(tenfold.etcd, "ms"),
    tenfoldRatio: of(tenfold.kvd, "ms") / of(tenfold.etcd, "ms"),
    usualCpuMs: of(usual.kvd, "cpuMs"),
    tenfoldCpuMs: of(tenfold.kvd, "cpuMs"),
    cpuGrowth: of(tenfold.kvd, "cpuMs") / of(usual.kvd, "cpuMs"),
    usualMemoryMiB: of(usual.kvd, "memoryMiB"),
    tenfoldMemoryMiB: of(tenfold.kvd, "memoryMiB"),
    memoryGrowth: memoryOf(tenfold) / memoryOf(usual),
    failure: failures.join("; ") || undefined,
  };
}

/** Growth as fast as the input's counts like a ratio of 2. */
function badnessOf(row: ReturnType<typeof rowOf>): number {
  if (row.failure !== undefined) return Number.MAX_VALUE;
  const growth = (2 * Math.max(row.cpuGrowth, row.memoryGrowth)) / TENFOLD;
  return Math.max(row.usualRatio || 0, row.tenfoldRatio || 0, growth);
}
