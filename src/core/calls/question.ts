// A question is a request that needs no request id, such as a read. The caller supplies only the query. For each
// attempt, the library or the port adds a correlation ID and the remaining timeout.

import type { AnswerOf } from "../wire/reply-messages.ts";
import { type Consistency, LINEARIZABLE, type Request, type RequestOf } from "../wire/request-messages.ts";

/** Maps each request kind to its reply kind. */
export const ANSWER_KINDS = {
  get: "record",
  range: "range",
  watch: "events",
  history: "history",
  floor: "floor",
  leases: "leases",
  principals: "principals",
  map: "shards",
  audit: "report",
  "side-log": "report",
  load: "report",
  status: "status",
  ping: "pong",
  measure: "pong",
  backup: "pong",
  refetch: "pong",
  "hand-over": "handed-over",
  stand: "handed-over",
  members: "members",
  "change-members": "members",
  "change-keys": "keys-changed",
  "shorten-log": "shortening",
  age: "age",
  log: "log",
  "state-hash": "state-hash",
  snapshot: "snapshot",
  chunk: "chunk",
  recording: "chunk",
} as const;

export type QuestionKind = keyof typeof ANSWER_KINDS;

/** Reads are linearizable unless they specify another consistency level. */
export type Question<Kind extends QuestionKind = QuestionKind> = Kind extends QuestionKind
  ? Omit<RequestOf<Kind>, "id" | "timeoutMs" | "consistency"> & {
      readonly consistency?: Consistency | undefined;
    }
  : never;

export type AnswerTo<Kind extends QuestionKind> = AnswerOf<(typeof ANSWER_KINDS)[Kind]>;

/** Builds the request for one attempt. Fields that do not apply to its kind are not encoded. */
export function requestOf(
  question: Question,
  id: number,
  timeoutMs: number,
  consistency: Consistency = question.consistency ?? LINEARIZABLE,
): Request {
  return Object.assign({}, question, { id, timeoutMs, consistency }) as Request;
}
