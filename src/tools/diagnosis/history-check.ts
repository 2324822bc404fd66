import { append } from "../../core/base/lists.ts";
import { type Capture, captureTime, type Part, recordsOf } from "../../node/recorder/capture.ts";
import type { AnswerRecord, RequestRecord } from "../../node/recorder/records.ts";
import { type Call, type Contradiction, contradictionIn } from "./key-history.ts";

/** Wall clocks have millisecond resolution. */
const WALL_STEP_MS = 1;
/** The uncertainty of an uncalibrated clock, which makes its requests concurrent with all others. */
const UNKNOWN_MS = Number.MAX_SAFE_INTEGER;

/** A request, from its arrival at a node to the response, in capture time. */
export interface RecordedCall extends Call {
  readonly part: Part;
  readonly request: RequestRecord;
  readonly answer: AnswerRecord;
}

export interface HistoryVerdict {
  readonly calls: number;
  readonly keys: number;
  /** Keys with multiple requests. Only these can reveal a violation. */
  readonly comparedKeys: number;
  /** At most one for each key, the smallest first. */
  readonly contradictions: readonly Contradiction<RecordedCall>[];
}

/** Checks the sampled requests per key. `drift` is the maximum clock drift rate, as a fraction. */
export function checkHistory(capture: Capture, drift: number): HistoryVerdict {
  const byKey = new Map<string, RecordedCall[]>();
  for (const part of capture.parts)
    for (const call of callsOf(part)) if (call.toMs >= capture.fromMs) append(byKey, call.sighting.key, call);
  const histories = [...byKey.values()];
  const compared = histories.filter((calls) => calls.length > 1);
  return {
    calls: histories.reduce((sum, calls) => sum + calls.length, 0),
    keys: histories.length,
    comparedKeys: compared.length,
    contradictions: compared.flatMap((calls) => checkKey(calls, capture, drift) ?? []).sort(bySize),
  };
}

function* callsOf(part: Part): Generator<RecordedCall> {
  const open = new Map<number, RequestRecord>();
  for (const record of recordsOf(part, "requests")) {
    if (record.type === "request") {
      open.set(record.call, record);
      continue;
    }
    const { call, sighting } = record;
    const request = open.get(call);
    open.delete(call);
    if (request === undefined || sighting === undefined) continue;
    const [fromMs, toMs] = [captureTime(part, request.nowMs), captureTime(part, record.nowMs)];
    yield { fromMs, toMs, id: request.requests[0], sighting, part, request, answer: record };
  }
}

/** Ordering is exact within a node. Across nodes, it is known only up to the clock uncertainty. */
function checkKey(
  calls: readonly RecordedCall[],
  capture: Capture,
  drift: number,
): Contradiction<RecordedCall> | undefined {
  const found = capture.parts.flatMap(
    (part) => contradictionIn(calls.filter((call) => call.part === part)) ?? [],
  );
  const errorMs = (
    { head, readAtMs, errorMs = UNKNOWN_MS }: Part,
    record: RequestRecord | AnswerRecord,
  ): number => {
    const ageMs = head.nowMs - record.nowMs;
    // A monotonic clock stops while its machine is suspended, and a wall clock may be set.
    const disagreementMs = Math.abs(head.wallMs - record.wallMs - ageMs) + WALL_STEP_MS;
    const driftingMs = Math.abs(ageMs) + disagreementMs + Math.abs(readAtMs - capture.toMs);
    return errorMs + disagreementMs + (driftingMs * drift) / (1 - drift);
  };
  const between = contradictionIn(
    calls.map((call) => ({
      ...call,
      fromMs: call.fromMs - errorMs(call.part, call.request),
      toMs: call.toMs + errorMs(call.part, call.answer),
      exact: call,
    })),
  );
  if (between !== undefined) found.push({ ...between, calls: between.calls.map(({ exact }) => exact) });
  return found.sort(bySize)[0];
}

function bySize(left: Contradiction<Call>, right: Contradiction<Call>): number {
  return left.calls.length - right.calls.length;
}
