import type { Answered, FreshAnswer } from "../../../client/replies.ts";
import type { Answer } from "./route.ts";

type ReplyMetadata = Answered & Partial<FreshAnswer>;

/** Indicates that the write was already executed and that the original response is being replayed. */
const REPLAYED = { "Idempotency-Replayed": "true" };

/** Marks the response to a reply or a failure that the cluster had stored. */
export function replayHeaders({ repeated }: Pick<Answered, "repeated">): Readonly<Record<string, string>> {
  return repeated === true ? REPLAYED : {};
}

/** Response headers for the cluster's reply metadata. */
export function headersOf(metadata: ReplyMetadata): Readonly<Record<string, string>> {
  const { revision, servedBy, level, stalenessMs } = metadata;
  return {
    ...replayHeaders(metadata),
    "Kvd-Revision": `${revision}`,
    "Kvd-Served-By": servedBy,
    ...(level === undefined ? {} : { "Kvd-Consistency": level }),
    ...(stalenessMs === undefined ? {} : { "Kvd-Staleness-Ms": `${Math.ceil(stalenessMs)}` }),
  };
}

/** A JSON response with the headers for the cluster's reply. */
export function json(value: Readonly<Record<string, unknown>>, reply: ReplyMetadata, status = 200): Answer {
  return { status, headers: headersOf(reply), body: { kind: "json", value } };
}

/** A JSON response that does not correspond to a single cluster reply. */
export function plainJson(value: object, headers: Answer["headers"] = {}): Answer {
  return { status: 200, headers, body: { kind: "json", value } };
}

export function withHeaders(answer: Answer, headers: Readonly<Record<string, string>>): Answer {
  return { ...answer, headers: { ...answer.headers, ...headers } };
}
