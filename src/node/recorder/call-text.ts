import { type Capture, disclosed } from "./capture.ts";
import type { AnswerRecord, RequestRecord } from "./records.ts";

export function requestText(capture: Capture, { kind, keys: [key] }: RequestRecord): string {
  return key === undefined ? kind : `${kind} ${disclosed(capture, key)}`;
}

export function answerText({ error, sighting }: Pick<AnswerRecord, "error" | "sighting">): string {
  if (error !== undefined) return `error ${error}`;
  if (sighting === undefined) return "done";
  const { revision, version, createRevision, isRepeated } = sighting;
  const state = version === 0 ? "deleted" : `version=${version} created=${createRevision}`;
  return `${revision === 0 ? "absent" : `rev=${revision} ${state}`}${isRepeated ? " (repeated)" : ""}`;
}
