import { isSlot, type Slot } from "../../../core/base/ids.ts";
import { FieldReader, FieldWriter, LayoutError } from "../../../core/base/layout.ts";
import { readBallot } from "../format/state-mark.ts";
import { Fingerprint } from "./fingerprint.ts";
import { LogSummary } from "./log-summary.ts";

export interface SummaryRecord {
  readonly summary: LogSummary;
  /** The fingerprint of the slots in [learned, end). */
  readonly fingerprint: Fingerprint;
}

export function encodeSummary({ summary, fingerprint }: SummaryRecord): Uint8Array {
  return new FieldWriter(72)
    .safeInteger(summary.promised)
    .safeInteger(summary.acceptedMax)
    .safeInteger(summary.firstKept)
    .safeInteger(summary.learned)
    .double(summary.digest)
    .safeInteger(summary.end)
    .safeInteger(fingerprint.count)
    .u32(fingerprint.high)
    .u32(fingerprint.low)
    .finish();
}

/** Throws LayoutError. */
export function decodeSummary(body: Uint8Array): SummaryRecord {
  const reader = new FieldReader(body);
  const summary = new LogSummary();
  summary.promised = readBallot(reader);
  summary.acceptedMax = readBallot(reader);
  summary.firstKept = readSlot(reader);
  summary.learned = readSlot(reader);
  summary.digest = reader.double();
  summary.end = readSlot(reader);
  const fingerprint = new Fingerprint();
  fingerprint.count = reader.safeInteger();
  fingerprint.high = reader.u32();
  fingerprint.low = reader.u32();
  reader.finish();
  if (summary.firstKept > summary.learned || summary.learned > summary.end) {
    throw new LayoutError("the summary's watermarks are out of order");
  }
  return { summary, fingerprint };
}

function readSlot(reader: FieldReader): Slot {
  const slot = reader.safeInteger();
  if (!isSlot(slot)) throw new LayoutError(`${slot} is not a valid slot`);
  return slot;
}
