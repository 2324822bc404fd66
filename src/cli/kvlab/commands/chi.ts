import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import { LabWorld } from "../../../lab/chi/lab-world.ts";
import { LineError } from "../../../lab/chi/line-error.ts";
import { parseScript } from "../../../lab/chi/parser.ts";
import { runScript } from "../../../lab/chi/runner.ts";
import type { Script } from "../../../lab/chi/script.ts";
import { ScriptError } from "../../../lab/chi/script-error.ts";
import { type Step, stepJson, stepText } from "../../../lab/chi/step.ts";
import { stepEvent, violationEvent } from "../../../lab/chi/step-events.ts";
import { readTextOrInput } from "../../../system/files/text-file.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { END_SIGNALS, onSignals } from "../../../system/processes/signals.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import { printResult } from "../../shared/program/output.ts";
import type { Json, Result } from "../../shared/program/result.ts";
import type { Terminal } from "../../shared/terminal/terminal.ts";
import { ChiCluster } from "../chi-cluster.ts";
import { readTraces } from "../joint-trace.ts";
import { labRecorder } from "../lab-recorder.ts";
import { SEED_MAX } from "../options.ts";
import { htmlOption, PageFile } from "../page-file.ts";

/** Control characters other than the line feed. */
const UNPRINTABLE = /[^\P{C}\n]/gu;

/** `kvlab chi`: runs scenario files. */
export const labChiCommand: Command = {
  usage: "chi <files..>",
  describe: "run scripted failure scenarios",
  positionals: { files: { type: "string", array: true, describe: "scripts; - reads standard input" } },
  options: {
    real: { type: "boolean", describe: "run with real processes on this host, in real time" },
    seed: { type: "string", describe: "the simulation seed; the same seed gives the same run [1]" },
    "keep-going": { type: "boolean", describe: "continue after a failed expectation" },
    ...htmlOption("the run of one scenario"),
  },
  examples: [
    ["$0 chi examples/*.chi", "run all bundled scenarios"],
    ["$0 chi examples/blackout.chi --real", "run with real processes"],
    ["$0 chi examples/blackout.chi --html run.html", "step through the run in a browser"],
  ],
  run: chi,
};

async function chi(run: Run): Promise<Result> {
  const scripts: Script[] = [];
  // Parse all files before running any, so that a typo shows immediately.
  for (const file of run.args.texts("files")) scripts.push(parse(file, await textOf(run, file)));
  const page = await PageFile.wanted(run);
  if (page !== undefined && scripts.length > 1)
    throw usageError("--html shows one scenario: specify only one file");
  const openWorld = worldOf(run, page);
  using ending = new CloseOnExit(run.terminal);
  let failed = 0;
  for (const script of scripts) {
    const { file, members } = script;
    printResult(run, resultOf({ file, members }, `# ${file}: ${members.join(" ")}`));
    await ending.use(openWorld(script), async (world) => {
      if (await isBroken(run, script, world)) failed++;
      if (page === undefined) return;
      if (world instanceof ChiCluster) await readTraces(run, await world.traceFiles(), page.recording.add);
      await page.write(file);
    });
  }
  const status = failed === 0 ? EXIT_CODES.done : EXIT_CODES.negative;
  return { ...resultOf({ files: scripts.length, failed }, summary(scripts.length, failed)), status };
}

type World = LabWorld | ChiCluster;
type OpenWorld = (script: Script) => Promise<World>;

function worldOf(run: Run, page: PageFile | undefined): OpenWorld {
  if (run.args.flag("real")) {
    if (run.args.has("seed")) throw usageError("--seed applies only to the simulation: omit it with --real");
    return ({ members }) => ChiCluster.create(members, page !== undefined);
  }
  const seed = run.args.integer("seed", 0, SEED_MAX) ?? 1;
  return async ({ members }) =>
    new LabWorld({
      members,
      seed,
      observer: page && labRecorder({ seed, onLine: page.recording.add }),
      crypto: new SystemCrypto(),
      settle: () =>
        new Promise((resolve) => {
          setImmediate(resolve);
        }),
    });
}

async function isBroken(run: Run, script: Script, world: World): Promise<boolean> {
  const { file } = script;
  try {
    const keepsGoing = run.args.flag("keep-going");
    const onStep = (step: Step): void => {
      world.record(stepEvent(step));
      reportStep(run, file, step);
    };
    return (await runScript(script, world, { keepsGoing, onStep })) > 0;
  } catch (error) {
    if (!(error instanceof LineError)) throw error;
    const { line, message } = error;
    world.record(violationEvent(line, message));
    printResult(run, resultOf({ file, line, failure: message }, `${file}:${line}: ${message}`));
    return true;
  }
}

function reportStep(run: Run, file: string, step: Step): void {
  const lines = [stepText(step)];
  if (step.broken !== undefined) {
    const { expected, seen } = step.broken;
    lines.push(`${file}:${step.line.number}: expected ${expected}; seen ${seen}`);
  }
  printResult(run, resultOf({ file, ...stepJson(step) }, lines.join("\n")));
}

function summary(files: number, failed: number): string {
  const verdict = failed === 0 ? "as expected" : `${failed} not as expected`;
  return `${files} ${files === 1 ? "scenario" : "scenarios"}: ${verdict}`;
}

function resultOf(json: Json, line: string): Result {
  return { kind: "chi", json, text: `${line}\n` };
}

function parse(file: string, text: string): Script {
  try {
    return parseScript(file, text);
  } catch (error) {
    if (!(error instanceof ScriptError)) throw error;
    const { problems } = error;
    const message = error.message.replace(UNPRINTABLE, "\ufffd");
    throw new ProgramError(message, {
      reason: "usage",
      code: "script",
      details: { file, problems },
      cause: error,
    });
  }
}

async function textOf(run: Run, file: string): Promise<string> {
  return readTextOrInput(run.terminal, file, { name: "a scenario", bytesMax: 16 * 1024 * 1024 });
}

/** A resource that would outlive this process unless it is closed. */
interface Closable {
  close(): Promise<void>;
}

/** Closes the open resource before exiting on a signal or output error. The first cause determines the exit code. */
class CloseOnExit {
  #open: Promise<Closable> | undefined;
  #isEnding = false;
  readonly #onSignal = (signal: NodeJS.Signals): void => {
    void this.#end(() => process.kill(process.pid, signal));
  };

  /** Restores default signal handling. */
  readonly [Symbol.dispose] = onSignals(END_SIGNALS, this.#onSignal);

  constructor(terminal: Terminal) {
    terminal.whenOutputLost((status) => void this.#end(() => process.exit(status)));
  }

  /** Runs `act` on the resource, then closes it. Never resolves if the process is exiting by then. */
  async use<T extends Closable, R>(opening: Promise<T>, act: (open: T) => Promise<R>): Promise<R> {
    this.#open = opening;
    try {
      const open = await opening;
      return await act(open).finally(() => open.close());
    } finally {
      // Otherwise the caller would open the next resource.
      if (this.#isEnding) await new Promise(() => undefined);
      this.#open = undefined;
    }
  }

  /** Waits for a resource that is still opening, closes it, and exits. */
  async #end(exit: () => void): Promise<void> {
    if (this.#isEnding) return;
    this.#isEnding = true;
    try {
      await (await this.#open)?.close();
    } catch {
      // The process exits even if opening or closing failed.
    }
    this[Symbol.dispose]();
    exit();
  }
}
