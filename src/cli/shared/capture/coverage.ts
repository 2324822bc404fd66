import { type Capture, captureTime, type Part, recordsOf } from "../../../node/recorder/capture.ts";
import type { TapeName } from "../../../node/recorder/records.ts";
import type { Run } from "../program/command.ts";
import { warn } from "../program/output.ts";

/** When the first node's recording begins: time 0 in the debugger. */
export function beginMs(capture: Capture): number {
  return capture.toMs - Math.max(...capture.parts.map((part) => coveredMs(capture, part, "protocol")));
}

/** How many ms of the capture window a tape covers. */
export function coveredMs({ fromMs, toMs }: Capture, part: Part, tape: TapeName): number {
  const [first] = recordsOf(part, tape);
  const firstMs = first === undefined ? toMs : Math.max(fromMs, captureTime(part, first.nowMs));
  return Math.max(0, Math.ceil(toMs - firstMs));
}

export function warnOfMissing(run: Run, { missing }: Capture): void {
  for (const { node, reason } of missing) warn(run, `${node} is missing: ${reason}`);
}
