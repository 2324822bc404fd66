import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { unreachable } from "../../../src/core/base/assert.ts";
import { type Finding, findingOf, findingOfTest } from "./finding.ts";
import { CONTROL, type Detector } from "./mutant.ts";

/** A run without new output for this long counts as hanging. The explorer is silent for minutes on a busy machine. */
const SILENCE_MS_MAX = 600_000;

const beside = (file: string): string => fileURLToPath(new URL(file, import.meta.url));

/** The result of one detector for one build. */
export interface Hunt {
  readonly detector: Detector;
  /** Undefined when it noticed nothing. */
  readonly finding: Finding | undefined;
  /** How far it went: `7 seeds`, `1,204 states`. */
  readonly effort: string;
  readonly seconds: number;
}

type OnSeed = (seed: number) => void;

/** Runs one detector on the mutant of this name. A search of seeds calls `onSeed` after each one. */
export async function hunt(mutant: string, detector: Detector, onSeed?: OnSeed): Promise<Hunt> {
  const startMs = performance.now();
  const { finding, effort } = await detect(mutant, detector, onSeed);
  return { detector, finding, effort, seconds: (performance.now() - startMs) / 1000 };
}

function detect(
  mutant: string,
  detector: Detector,
  onSeed?: OnSeed,
): Promise<Pick<Hunt, "finding" | "effort">> {
  switch (detector.kind) {
    case "swarm":
    case "shard-swarm":
    case "storage-trial":
      return huntInSwarm(mutant, detector, onSeed);
    case "explore":
      return explore(mutant, detector.scenario);
    case "test":
      return runTest(mutant, detector.file);
    default:
      return unreachable(detector);
  }
}

async function huntInSwarm(
  mutant: string,
  { kind, seeds }: Extract<Detector, { seeds: number }>,
  onSeed?: OnSeed,
): Promise<Pick<Hunt, "finding" | "effort">> {
  let ran = 0;
  let failure: string | undefined;
  const program = beside("seeds.js");
  const end = await run(mutant, [program, String(seeds), kind], (line) => {
    const result = JSON.parse(line) as { readonly seed: number; readonly failure?: string };
    ran = result.seed;
    failure = result.failure;
    onSeed?.(ran);
  });
  const effort = `${ran} seed${ran === 1 ? "" : "s"}`;
  if (failure !== undefined) return { finding: findingOf(failure), effort };
  if (end !== undefined) return { finding: { kind: "crash", text: end }, effort };
  return { finding: undefined, effort };
}

/** The part of the output of `kvlab explore` that is needed here, for one scenario. */
interface Explored {
  readonly states: number;
  /** Null when nothing was broken. */
  readonly violation: string | null;
}

async function explore(mutant: string, scenario: string): Promise<Pick<Hunt, "finding" | "effort">> {
  let explored: Explored | undefined;
  const args = [beside("kvlab.js"), "explore", "--scenario", scenario, "--output", "json"];
  const end = await run(mutant, args, (line) => {
    explored = JSON.parse(line) as Explored;
  });
  if (explored === undefined)
    return { finding: { kind: "crash", text: end ?? "it said nothing" }, effort: "" };
  const { states, violation } = explored;
  const finding = violation === null ? undefined : findingOf(`Violation: ${violation}`);
  return { finding, effort: `${states} states` };
}

async function runTest(mutant: string, file: string): Promise<Pick<Hunt, "finding" | "effort">> {
  const lines: string[] = [];
  const program = beside(`../../${file}.test.js`);
  const exactArrays = beside("../../../../scripts/test-runner/exact-arrays.mjs");
  const end = await run(mutant, ["--import", exactArrays, program], (line) => void lines.push(line));
  const tests = lines.filter((line) => /^(?:not )?ok /.test(line)).length;
  const effort = `${tests} test${tests === 1 ? "" : "s"}`;
  return { finding: end === undefined ? undefined : findingOfTest(lines, end), effort };
}

/** Runs a program with the mutant applied. Returns how it ended, or undefined when all was well. */
function run(
  mutant: string,
  args: readonly string[],
  onLine: (line: string) => void,
): Promise<string | undefined> {
  return new Promise((resolve) => {
    const env = { ...process.env, MUTANT: mutant, TAP_TIMEOUT: String(SILENCE_MS_MAX / 1000) };
    const preload = mutant === CONTROL ? [] : ["--import", beside("preload.js")];
    const child = spawn(process.execPath, [...preload, ...args], { env, stdio: ["ignore", "pipe", "pipe"] });
    let errors = "";
    const giveUp = (): void => {
      errors = `nothing new in ${SILENCE_MS_MAX / 1000} s`;
      child.kill("SIGKILL");
    };
    let timer = setTimeout(giveUp, SILENCE_MS_MAX);
    child.stderr.on("data", (chunk: Buffer) => {
      errors = (errors + chunk.toString()).slice(-4000);
    });
    createInterface({ input: child.stdout }).on("line", (line) => {
      clearTimeout(timer);
      timer = setTimeout(giveUp, SILENCE_MS_MAX);
      onLine(line);
    });
    child.on("close", (code, signal) => {
      clearTimeout(timer);
      resolve(code === 0 ? undefined : `${signal ?? `exit code ${code}`}: ${errors.trim()}`);
    });
  });
}
