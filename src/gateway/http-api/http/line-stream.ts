import { jsonLine } from "./json-pieces.ts";
import { problemOf } from "./problem.ts";
import { pulled } from "./pulled.ts";
import type { Answer, Schema } from "./route.ts";
import { object, reference } from "./schemas.ts";

export const LINES_TYPE = "application/x-ndjson";

/** The schema of each line of a stream. */
export function linesSchema(...lines: readonly Schema[]): Schema {
  return { anyOf: [...lines, object({ error: reference("Problem") })] };
}

/** Streams JSON lines. If they fail, the last line reports the error, and the connection is aborted. */
export function lineStream(next: () => Promise<string | undefined>, headers: Answer["headers"]): Answer {
  let failure: { readonly error: unknown } | undefined;
  const report = (error: unknown): string => {
    failure = { error };
    return `${jsonLine({ error: problemOf(error, "", false).body })}\n`;
  };
  const chunks = pulled(() => (failure ? Promise.reject(failure.error) : next().catch(report)));
  return { status: 200, headers, body: { kind: "stream", type: LINES_TYPE, chunks } };
}
