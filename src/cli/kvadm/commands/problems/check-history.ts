import { usageError } from "../../../../core/base/program-error.ts";
import { answerText, requestText } from "../../../../node/recorder/call-text.ts";
import type { Capture } from "../../../../node/recorder/capture.ts";
import { readCapture } from "../../../../node/recorder/capture-file.ts";
import { showDuration } from "../../../../system/text/duration.ts";
import { formatTable } from "../../../../system/text/table.ts";
import {
  checkHistory,
  type HistoryVerdict,
  type RecordedCall,
} from "../../../../tools/diagnosis/history-check.ts";
import type { Contradiction } from "../../../../tools/diagnosis/key-history.ts";
import { coveredMs, warnOfMissing } from "../../../shared/capture/coverage.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { EXIT_CODES } from "../../../shared/program/exit-codes.ts";
import type { Json, Result } from "../../../shared/program/result.ts";
import { captureFor, captureOptions } from "./capture-options.ts";

const LAST = "5m";
/** The leader lease assumes the same clock drift bound. */
const DRIFT_PPM = 5000;
const DRIFT_PPM_MAX = 500_000;
const DRAWINGS_MAX = 3;

/** `kvadm check history`: checks recorded requests for linearizability violations. */
export const checkHistoryCommand: Command = {
  usage: "history [file]",
  describe: "check recent requests for linearizability",
  details: "Checks a sample of requests, key by key. Exits with code 1 if it finds a violation.",
  positionals: { file: { type: "string", describe: "a capture to check instead of the running cluster" } },
  options: {
    ...captureOptions(LAST),
    drift: { type: "string", describe: `the maximum clock drift of a node, in ppm [${DRIFT_PPM}]` },
  },
  examples: [
    ["$0 check history --last 5m", "check the samples recorded by the running members"],
    ["$0 check history incident.capture", "check a file from kvadm trace capture"],
  ],
  run: check,
};

async function check(run: Run): Promise<Result> {
  const { args } = run;
  const file = args.optionalText("file");
  const drift = (args.integer("drift", 0, DRIFT_PPM_MAX) ?? DRIFT_PPM) / 1e6;
  if (file !== undefined && (args.has("last") || args.has("reveal")))
    throw usageError(
      "capture options do not apply to an existing file: pass --last and --reveal to kvadm trace capture",
    );
  const capture = await (file === undefined ? captureFor(run, LAST) : readCapture(file));
  const verdict = checkHistory(capture, drift);
  const { contradictions } = verdict;
  const spanMs = Math.max(...capture.parts.map((part) => coveredMs(capture, part, "requests")));
  const whenClean = capture.missing.length === 0 ? EXIT_CODES.done : EXIT_CODES.unhealthy;
  warnOfMissing(run, capture);
  return {
    kind: "check_history",
    json: {
      requests: verdict.calls,
      keys: verdict.keys,
      compared_keys: verdict.comparedKeys,
      covered_ms: spanMs,
      missing: capture.missing,
      contradictions: contradictions.map(({ reason, calls }) => ({
        reason,
        calls: calls.map((call) => jsonCall(capture, call)),
      })),
    },
    text: [
      `sampled in the last ${showDuration(spanMs)}: requests ${verdict.calls}, keys ${verdict.keys}, keys with several requests ${verdict.comparedKeys}\n`,
      contradictions.slice(0, DRAWINGS_MAX).map((one) => `\n${drawing(capture, one)}`),
      conclusion(verdict),
    ],
    status: contradictions.length > 0 ? EXIT_CODES.negative : whenClean,
  };
}

function conclusion({ comparedKeys, contradictions: { length } }: HistoryVerdict): string {
  if (length > 0)
    return `\nnot linearizable: ${length} of ${comparedKeys} keys; compare the members with kvadm check, and keep the evidence with kvadm bundle\n`;
  return comparedKeys === 0
    ? "nothing to compare: no key was sampled twice\n"
    : "no contradiction: the responses for each key are linearizable\n";
}

function jsonCall(capture: Capture, { part, request, answer, fromMs, toMs }: RecordedCall): Json {
  return {
    node: part.head.node,
    request: requestText(capture, request),
    answer: answerText(answer),
    arrived_ms: fromMs,
    answered_ms: toMs,
  };
}

/** Characters between consecutive events. The bars show order, and the numbers show time. */
const STEP = 4;

/** Draws each request in a violation as a bar from arrival to response. */
function drawing(capture: Capture, { reason, calls }: Contradiction<RecordedCall>): string {
  const times = calls.flatMap(({ fromMs, toMs }) => [fromMs, toMs]).sort((left, right) => left - right);
  const [zeroMs = 0] = times;
  const rows = calls.map(({ fromMs, toMs, part, request, answer }) => {
    const [left, right] = [STEP * times.indexOf(fromMs), STEP * times.lastIndexOf(toMs)];
    return [
      part.head.node,
      `${"·".repeat(left)}├${"─".repeat(right - left - 1)}┤`.padEnd(STEP * (times.length - 1) + 1, "·"),
      `${(fromMs - zeroMs).toFixed(1)}..${(toMs - zeroMs).toFixed(1)}`,
      requestText(capture, request),
      answerText(answer),
    ];
  });
  const table = formatTable(["NODE", "ORDER", "MS", "REQUEST", "ANSWER"], rows);
  return `${new Date(zeroMs).toISOString()}: ${reason}\n${table}`;
}
