import type { RangeItem } from "../../../core/wire/reply-messages.ts";
import { lineOfEntry } from "../../../tools/import/entry.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import type { ExitCode } from "../../shared/program/exit-codes.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import { print } from "../../shared/program/output.ts";
import { ownPrefix } from "../../shared/session/session.ts";
import { timeLimited } from "../../shared/session/time-limit.ts";
import { KEY_OPTIONS } from "../../shared/syntax/key-options.ts";
import { ProgressLine } from "../../shared/terminal/progress-line.ts";
import { PAGE_OPTIONS, pageOf, READ_OPTIONS, REVISION_OPTION, readOptionsOf } from "../data/data-options.ts";
import { pagesUpTo } from "../data/pages-up-to.ts";
import { withPrefixClient } from "../data/prefix-client.ts";
import { pastOf, tellRevisionAt } from "../past/points.ts";

/** `kvcli export [PREFIX]`: writes keys in the format of `kvcli import`. */
export const exportCommand: Command = {
  usage: "export [prefix]",
  data: ["prefix"],
  describe: "export keys, values and TTLs as JSON lines",
  details: "Keys and values are preserved byte for byte.",
  positionals: {
    prefix: { type: "string", describe: "only keys with this prefix; defaults to all readable keys" },
  },
  options: { ...KEY_OPTIONS, ...READ_OPTIONS, ...REVISION_OPTION, ...PAGE_OPTIONS },
  examples: [
    ["$0 export > all.jsonl", "fields: key or key_b64, value or value_b64, ttl_ms (time left), lease"],
    ["$0 export app/ --after app/k >> app.jsonl", "resume an interrupted export after its last key"],
    ["$0 export app/ --rev 41", "export the keys as they were at revision 41"],
  ],
  run: timeLimited(exportKeys),
};

async function exportKeys(run: Run): Promise<ExitCode> {
  const { args, terminal } = run;
  const named = pageOf(args);
  const progress = new ProgressLine(terminal, () => performance.now());
  let count = 0;
  await withPrefixClient(run, async (client) => {
    const { limit, ...interval } = args.optionalText("prefix")
      ? named
      : pageOf(args, await ownPrefix(run, client));
    const options = { ...interval, ...readOptionsOf(run), ...(await pastOf(run)) };
    await tellRevisionAt(run, client, options);
    for await (const { items } of pagesUpTo(client, options, limit)) {
      for (const item of items) terminal.out(`${lineOf(item)}\n`);
      count += items.length;
      await terminal.flushed();
      if (!run.args.flag("quiet")) progress.show(undefined, `${count} keys exported`);
    }
  });
  progress.clear();
  print(run, { note: `kvcli: ${count} keys exported\n` });
  return EXIT_CODES.done;
}

/** A leased key expires with its lease, so it has no TTL of its own. */
function lineOf({ key, record, timeLeftMs }: RangeItem): string {
  const { leaseId, value } = record;
  if (leaseId !== 0) return lineOfEntry([key, value, { leaseId }]);
  return lineOfEntry([key, value, timeLeftMs === undefined ? {} : { ttlMs: timeLeftMs }]);
}
