import type { Client } from "../../../client/client.ts";
import type { ReadOptions } from "../../../client/options.ts";
import type { KeyChange } from "../../../client/replies.ts";
import { hasCode } from "../../../core/base/errors.ts";
import { notFound } from "../../../core/base/program-error.ts";
import { TIME_FORMS } from "../../../core/base/text/point-in-time.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import type { ExitCode } from "../../shared/program/exit-codes.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import { printResult } from "../../shared/program/output.ts";
import { withClient } from "../../shared/session/session.ts";
import { KEY_OPTIONS } from "../../shared/syntax/key-options.ts";
import { changeResult } from "../data/change-lines.ts";
import { keyOf, READ_OPTIONS, readOptionsOf } from "../data/data-options.ts";
import { DECODE_OPTIONS, decoderOf } from "../kube/options.ts";
import { atOf, tellRevisionAt } from "../past/points.ts";

const LIMIT_MAX = 1_000_000_000;

/** `kvcli history KEY`: lists changes, newest first. Exits with code 1 if there are none. */
export const historyCommand: Command = {
  usage: "history <key>",
  data: ["key"],
  describe: "list a key's retained changes, newest first",
  positionals: { key: { type: "string", describe: "the key" } },
  options: {
    ...KEY_OPTIONS,
    ...READ_OPTIONS,
    limit: { type: "string", describe: "the maximum number of changes to show" },
    before: { type: "string", describe: "show only changes before this revision" },
    at: { type: "string", describe: `show only changes up to this time: ${TIME_FORMS}` },
    ...DECODE_OPTIONS,
  },
  examples: [
    ["$0 history app/cfg --limit 5", "the last five changes"],
    ["$0 history app/cfg -o json", "one JSON object per line"],
    ["$0 get app/cfg --rev 41", "read the value at revision 41"],
  ],
  run: history,
};

async function history(run: Run): Promise<ExitCode> {
  const { args } = run;
  const key = keyOf(args, args.text("key"));
  const limit = args.integer("limit", 1, LIMIT_MAX);
  const before = args.integer("before", 1, Number.MAX_SAFE_INTEGER);
  const options = {
    ...readOptionsOf(run),
    ...(limit === undefined ? {} : { limit }),
    ...(before === undefined ? {} : { before }),
    ...atOf(args, "before"),
  };

  const decoder = await decoderOf(run);
  const resultOf = decoder?.decodedChange ?? changeResult;
  let oldest: KeyChange | undefined;
  await withClient(run, async (client) => {
    await tellRevisionAt(run, client, { key, ...options });
    for await (const change of client.history(key, options)) {
      const previous = decoder && change.kind === "put" ? change.record : undefined;
      if (oldest !== undefined) printResult(run, resultOf(run, oldest, previous));
      oldest = change;
    }
    if (oldest === undefined) return;
    const showsPrevious = oldest.kind === "delete" || (decoder !== undefined && oldest.record.version > 1);
    const previous = showsPrevious ? await recordBefore(oldest, client, readOptionsOf(run)) : undefined;
    printResult(run, resultOf(run, oldest, previous));
  });
  if (oldest !== undefined) return EXIT_CODES.done;
  throw notFound(`${showKey(key)}: no changes found`, jsonBytes("key", key));
}

/** The record that a change replaced or deleted. It appears nowhere else if it predates the retained history. */
async function recordBefore(
  change: KeyChange,
  client: Client,
  options: ReadOptions,
): Promise<KeyRecord | undefined> {
  try {
    return (await client.get(change.key, { ...options, revision: change.revision - 1 })).record;
  } catch (error) {
    if (hasCode(error, "compacted")) return undefined;
    throw error;
  }
}
