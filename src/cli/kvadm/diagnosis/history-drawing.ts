import { answerText, requestText } from "../../../recorder/call-text.ts";
import type { Capture } from "../../../recorder/capture.ts";
import { formatTable } from "../../shared/terminal/table.ts";
import type { RecordedCall } from "./history-check.ts";
import type { Contradiction } from "./key-history.ts";

/** Characters from one arrival or answer to the next. The bars show order, and the numbers show time. */
const STEP = 4;

/** Draws each call of a contradiction as a bar from its arrival to its answer. */
export function drawing(capture: Capture, { reason, calls }: Contradiction<RecordedCall>): string {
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
