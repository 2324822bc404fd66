import type { Command, Run } from "../../shared/program/command.ts";
import type { Result } from "../../shared/program/result.ts";
import {
  KEY_OPTIONS,
  keyBoundOf,
  READ_OPTIONS,
  REVISION_OPTION,
  readOptionsOf,
  revisionOf,
} from "../../shared/session/data-options.ts";
import { ownPrefix, withClient } from "../../shared/session/session.ts";

const PAGE_KEYS = 10_000;

/** `kvcli count [PREFIX]`. */
export const countCommand: Command = {
  usage: "count [prefix]",
  describe: "count keys",
  positionals: {
    prefix: { type: "string", describe: "only keys with this prefix; by default all that you may read" },
  },
  options: { ...KEY_OPTIONS, ...READ_OPTIONS, ...REVISION_OPTION },
  examples: [
    ["$0 count app/", "counts page by page, so concurrent changes may affect the result"],
    ["$0 count app/ --rev 41", "the exact count at revision 41"],
  ],
  run: count,
};

async function count(run: Run): Promise<Result> {
  const prefixText = run.args.optionalText("prefix");
  const named = prefixText ? keyBoundOf(run.args, prefixText) : undefined;
  const found = await withClient(run, async (client) => {
    let keys = 0;
    const prefix = named ?? (await ownPrefix(run, client));
    const asked = { prefix, ...readOptionsOf(run), ...revisionOf(run.args) };
    const options = { ...asked, keysOnly: true, limit: PAGE_KEYS };
    for await (const _ of client.scan(options)) keys++;
    return keys;
  });
  return { kind: "count", json: { count: found }, text: `${found}\n` };
}
