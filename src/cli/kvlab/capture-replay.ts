import { existsSync } from "node:fs";
import { AssertionError } from "../../core/base/assert.ts";
import { localError, usageError } from "../../core/base/program-error.ts";
import { VERSION } from "../../core/base/version.ts";
import { type Replay, replay, replayableRecords } from "../../lab/capture/replay.ts";
import { type Capture, captureTime, type Part } from "../../node/recorder/capture.ts";
import { readCapture } from "../../node/recorder/capture-file.ts";
import { beginMs } from "../shared/capture/coverage.ts";
import { groupOf, withGroup } from "../shared/capture/group-option.ts";
import type { Run } from "../shared/program/command.ts";
import { EXIT_CODES } from "../shared/program/exit-codes.ts";
import type { Result } from "../shared/program/result.ts";

const SEED_OPTIONS = ["from", "to", "width", "without", "shards", "scenario", "html", "trace"];

/** Whether the argument is a file name rather than a seed. */
export function namesFile(word: string): boolean {
  return !/^\d+$/.test(word) && (existsSync(word) || /\/|\.[a-z]/.test(word));
}

/** `kvlab replay FILE`: runs the inputs of each captured node through this version's protocol. */
export async function replayCapture(run: Run, path: string): Promise<Result> {
  const misplaced = SEED_OPTIONS.find((name) => run.args.has(name));
  if (misplaced !== undefined)
    throw usageError(
      `--${misplaced} applies only to seeds; kvlab view and kvlab trace show the steps of a capture`,
    );
  const capture = withGroup(await readCapture(path), groupOf(run));
  const { group } = capture;
  const nodes = capture.parts
    .filter(({ head }) => head.groups.includes(group))
    .map((part) => reportOf(capture, part));
  const differs = nodes.some(({ difference }) => difference !== null);
  const whenSame = nodes.some(({ same }) => same > 0) ? EXIT_CODES.done : EXIT_CODES.local;
  return {
    kind: "lab_replay_capture",
    json: { file: path, group, nodes },
    text: nodes.map((report) => `${report.node}: ${linesOf(report).join("\n  ")}\n`),
    status: differs ? EXIT_CODES.negative : whenSame,
  };
}

interface Report extends Pick<Replay, "same" | "skipped"> {
  readonly node: string;
  readonly writer: string;
  /** The invariant violated by the last recorded step. */
  readonly error: string | null;
  /** `at_ms` is the time as `kvlab view` shows it. */
  readonly difference:
    | (Record<"input" | "path" | "recorded" | "replayed", string> & { at_ms: number })
    | null;
}

function reportOf(capture: Capture, part: Part): Report {
  const { node, writer } = part.head;
  const { same, skipped, last, difference } = replayed(part, capture.group);
  const report = { node, writer, same, skipped, error: last?.type === "failed-step" ? last.error : null };
  if (last === undefined || difference === undefined) return { ...report, difference: null };
  return {
    ...report,
    difference: {
      at_ms: Number((captureTime(part, last.nowMs) - beginMs(capture)).toFixed(3)),
      input: shown(last.input),
      path: difference.path,
      recorded: shown(difference.recorded),
      replayed: shown(difference.replayed),
    },
  };
}

function replayed(part: Part, group: number): Replay {
  try {
    return replay(replayableRecords(part), group);
  } catch (cause) {
    if (!(cause instanceof AssertionError)) throw cause;
    const { node, writer } = part.head;
    const message = `the checkpoint of ${node} is incompatible with this version (${cause.message}); replay it with the kvlab of ${writer}`;
    throw localError("capture", message, cause);
  }
}

function linesOf({ writer, same, skipped, error, difference }: Report): readonly string[] {
  if (difference !== null)
    return [
      `step ${same + 1}, at ${difference.at_ms} ms, differs in ${difference.path}`,
      `input: ${difference.input}`,
      `recorded by ${writer}: ${difference.recorded}`,
      `replayed by kvlab ${VERSION}: ${difference.replayed}`,
    ];
  if (same === 0) return ["not replayed, because its recording has no checkpoint; increase recorder.memory"];
  return [
    `${same} steps replayed, all with the recorded result`,
    ...(skipped === 0 ? [] : [`${skipped} steps before the first checkpoint were skipped`]),
    ...(error === null ? [] : [`the last one fails again: ${error}`]),
  ];
}

function shown(value: unknown): string {
  const brief = (_: string, field: unknown): unknown =>
    field instanceof Uint8Array ? `${field.length} bytes` : field;
  return JSON.stringify(value, brief) ?? "nothing";
}
