import { EMPTY_BYTES } from "../../base/bytes.ts";
import type { Change } from "../../kv/arguments/operation-parts.ts";
import { bytesField, wordField, wordNumber } from "../fields.ts";

const CHANGES: readonly Change["kind"][] = [
  "incr",
  "max",
  "min",
  "append",
  "prepend",
  "set-if-absent",
  "json-merge",
  "cas",
];

interface ChangeBody {
  readonly change: number;
  readonly argument: Uint8Array;
  readonly expected: Uint8Array;
}

export function changeBody(change: Change): ChangeBody {
  return {
    change: wordNumber(CHANGES, change.kind),
    argument: change.argument,
    expected: change.kind === "cas" ? change.expected : EMPTY_BYTES,
  };
}

/** The inverse of `changeBody`. Throws MalformedError for an unknown change. */
export function changeField(
  body: {
    readonly [Name in keyof ChangeBody]?: ChangeBody[Name] | null | undefined;
  },
): Change {
  const kind = wordField(CHANGES, body.change ?? 0, "change");
  const argument = bytesField(body.argument);
  return kind === "cas" ? { kind, expected: bytesField(body.expected), argument } : { kind, argument };
}
