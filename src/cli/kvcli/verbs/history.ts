import type { Command, Run } from "../../shared/program/command.ts";
import type { ExitCode } from "../../shared/program/exit-codes.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import { printResult } from "../../shared/program/output.ts";
import { notFound } from "../../shared/program/program-error.ts";
import { withClient } from "../../shared/session/session.ts";
import { KEY_OPTIONS } from "../../shared/syntax/key-options.ts";
import { jsonBytes, showKey } from "../../shared/syntax/key-text.ts";
import { changeResult } from "../data/change-lines.ts";
import { keyOf, READ_OPTIONS, readOptionsOf } from "../data/data-options.ts";

const LIMIT_MAX = 1_000_000_000;

/** `kvcli history KEY`: its changes, newest first; status 1 when none is known. */
export const historyCommand: Command = {
  usage: "history <key>",
  describe: "list a key's changes in the retained window, newest first",
  positionals: { key: { type: "string", describe: "the key" } },
  options: {
    ...KEY_OPTIONS,
    ...READ_OPTIONS,
    limit: { type: "string", describe: "at most this many changes" },
    before: { type: "string", describe: "only changes before this revision" },
  },
  examples: [
    ["$0 history app/cfg --limit 5", "the last five changes"],
    ["$0 history app/cfg -o json", "a JSON object on each line"],
    ["$0 get app/cfg --rev 41", "the value as it was after revision 41"],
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
  };

  let count = 0;
  await withClient(run, async (client) => {
    for await (const change of client.history(key, options)) {
      printResult(run, changeResult(run, change));
      count++;
    }
  });
  if (count > 0) return EXIT_CODES.done;
  throw notFound(`${showKey(key)}: no changes found`, jsonBytes("key", key));
}
