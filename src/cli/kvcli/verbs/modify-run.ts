import { EMPTY_BYTES } from "../../../base/bytes.ts";
import type { Modification } from "../../../client/arguments/operations.ts";
import { withStoredValue } from "../../../client/stored-value.ts";
import { parseDecimal } from "../../../kv/arguments/decimal.ts";
import { textIn } from "../../shared/files/text-file.ts";
import type { Run } from "../../shared/program/command.ts";
import { formatOf } from "../../shared/program/output.ts";
import { usageError } from "../../shared/program/program-error.ts";
import type { OutputFormat, Result } from "../../shared/program/result.ts";
import { fencedOptionsOf, keyOf, newTtlOf, readValue } from "../../shared/session/data-options.ts";
import { withClient } from "../../shared/session/session.ts";
import { jsonBytes, showKey } from "../../shared/syntax/key-text.ts";
import { textOf } from "../../shared/syntax/word-bytes.ts";
import { jsonPrevious, previousLine, valueText } from "../data/record-text.ts";

/** Like `numberOf`, but also reads `-` or `@FILE`, ignoring whitespace around their content. */
export async function readNumber(run: Run, text: string): Promise<bigint> {
  return /^(?:-$|@)/.test(text) ? numberOf(textIn(await readValue(run, text), text).trim()) : numberOf(text);
}

/** Parses a signed 64-bit integer. */
export function numberOf(text: string): bigint {
  const number = parseDecimal(Buffer.from(text, "utf8"));
  if (number === undefined) throw usageError(`'${text}' is not a whole number of 64 bits`);
  return number;
}

/** Applies a read-modify-write to the key on the command line. */
export async function runModify(
  run: Run,
  modification: Modification,
  byDefault: OutputFormat,
): Promise<Result> {
  const key = keyOf(run.args, run.args.text("key"));
  const format = formatOf(run, byDefault);
  const previous = run.args.flag("prev");
  // A reply with a large value cannot be replayed on a retry, so request the value only if it is shown.
  const options = {
    ...fencedOptionsOf(run.args),
    ...newTtlOf(run.args),
    previous,
    value: format !== "table",
  };
  const reply = await withClient(run, (client) =>
    client.modify(key, modification, options).catch((error: unknown) => withStoredValue(client, key, error)),
  );
  const unchanged = reply.changed ? "" : "  unchanged";
  return {
    kind: "rmw",
    json: {
      ...jsonBytes("key", key),
      op: modification.op,
      changed: reply.changed,
      ...(reply.value === undefined ? {} : jsonBytes("value", reply.value)),
      create_revision: reply.createRevision,
      mod_revision: reply.modRevision,
      version: reply.version,
      revision: reply.revision,
      served_by: reply.servedBy,
      ...(previous && jsonPrevious(reply)),
    },
    text: [
      `${showKey(key)}  rev=${reply.modRevision}  version=${reply.version}${unchanged}\n`,
      previousLine(reply),
    ],
    value:
      modification.op === "incr"
        ? `${textOf(reply.value ?? EMPTY_BYTES)}\n`
        : valueText(run, reply.value ?? EMPTY_BYTES),
    byDefault,
  };
}
