import { jsonLine } from "./json-pieces.ts";
import { problemOf } from "./problem.ts";
import type { Answer, Schema } from "./route.ts";
import { object, reference } from "./schemas.ts";

export const LINES_TYPE = "application/x-ndjson";

/** The schema of each line of a stream. */
export function linesSchema(...lines: readonly Schema[]): Schema {
  return { anyOf: [...lines, object({ error: reference("Problem") })] };
}

/** Streams JSON lines. If they fail, the last line reports the error, and the connection is aborted. */
export function lineStream(lines: AsyncIterable<string>, headers: Answer["headers"]): Answer {
  async function* chunks(): AsyncIterable<string> {
    try {
      yield* lines;
    } catch (error) {
      yield `${jsonLine({ error: problemOf(error, "", false).body })}\n`;
      throw error;
    }
  }
  return { status: 200, headers, body: { kind: "stream", type: LINES_TYPE, chunks: chunks() } };
}
