import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { labRecorder } from "../../../src/cli/kvlab/lab-recorder.ts";
import { LabWorld } from "../../../src/lab/chi/lab-world.ts";
import { parseScript } from "../../../src/lab/chi/parser.ts";
import { runScript } from "../../../src/lab/chi/runner.ts";
import { stepEvent } from "../../../src/lab/chi/step-events.ts";
import type { Execution, Moment } from "../../../src/lab/debugger/execution.ts";
import { Timeline } from "../../../src/lab/debugger/timeline.ts";
import { explain } from "../../../src/lab/debugger/why.ts";
import { Recording } from "../../../src/lab/view/recording.ts";
import type { TraceLine } from "../../../src/node/recorder/trace-line.ts";
import { settledPromises } from "../../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";

export const HOSTILE_KEY = "</script><img src=x onerror=alert(1)>";

/** A scenario in which n1 leads, stores two keys, and then suffers `fault` for a second. */
export function incident(fault = "pause -n n1", repair = "resume -n n1"): string {
  return `start -n n1\nstart -n n2\nstart -n n3\nwait -t 1\nfailover -n n1
set -n n2 -k long -v ${"x".repeat(300)}\nset -n n1 -k '${HOSTILE_KEY}' -v 1\nwait -t 0.2
${fault}\nwait -t 1.5\n${repair}\nwait -t 1\n`;
}

/** The trace of a simulated scenario. */
export async function linesOf(scenario: string): Promise<readonly TraceLine[]> {
  const lines: TraceLine[] = [];
  const script = parseScript("test.chi", scenario);
  const observer = labRecorder({ onLine: (line) => lines.push(line) });
  const world = new LabWorld({
    members: script.members,
    seed: 1,
    crypto: new SystemCrypto(),
    settle: settledPromises,
    observer,
  });
  await runScript(script, world, { keepsGoing: false, onStep: (step) => world.record(stepEvent(step)) });
  return lines;
}

export function timelineOf(lines: readonly TraceLine[], unit: Execution["unit"] = "ms"): Timeline {
  const recording = new Recording();
  for (const line of lines) recording.add(line);
  return new Timeline(recording.execution({ title: "test", unit, notes: [] }));
}

/** The execution that is embedded in an HTML file. */
export function timelineIn(path: string): Timeline {
  const base64 = /gzip">([^<]*)/.exec(readFileSync(path, "utf8"))![1]!;
  return new Timeline(JSON.parse(gunzipSync(Buffer.from(base64, "base64")).toString()));
}

/** The main causes of a moment, the nearest first. */
export function chainOf(timeline: Timeline, index: number): readonly Moment[] {
  return explain(timeline, index)
    .causes.filter(({ isMain }) => isMain)
    .map(({ moment }) => timeline.moment(moment));
}

/** The node and event at the start of the chain of causes. */
export function rootOf(timeline: Timeline, index: number): string {
  const { root } = explain(timeline, index);
  return `${timeline.who(root)} ${timeline.moment(root).title}`;
}
