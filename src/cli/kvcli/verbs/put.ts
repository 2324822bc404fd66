import type { Command, Run } from "../../shared/program/command.ts";
import type { Result } from "../../shared/program/result.ts";
import {
  CONDITION_OPTIONS,
  KEY_OPTIONS,
  keyOf,
  LIFETIME_OPTIONS,
  lifetimeOptionsOf,
  readValue,
  WRITE_OPTIONS,
  writeOptionsOf,
} from "../../shared/session/data-options.ts";
import { withClient } from "../../shared/session/session.ts";
import { jsonBytes, showKey } from "../../shared/syntax/key-text.ts";
import { jsonPrevious, previousLine } from "../data/record-text.ts";

/** `kvcli put KEY VALUE|-|@FILE`. */
export const putCommand: Command = {
  usage: "put <key> <value>",
  aliases: ["set"],
  describe: "store a value under a key",
  positionals: {
    key: { type: "string", describe: "the key, 1 to 1,024 bytes" },
    value: {
      type: "string",
      describe: "the value; - reads stdin, @FILE a file (pipe a value that starts with @ itself)",
    },
  },
  options: {
    ...KEY_OPTIONS,
    ...WRITE_OPTIONS,
    "if-absent": { type: "boolean", describe: "only if there is no such key" },
    ...CONDITION_OPTIONS,
    ...LIFETIME_OPTIONS,
  },
  examples: [
    ["$0 put app/cfg on", "a short value"],
    ["$0 put app/cfg @cfg.json", "a file's bytes"],
    ["date | $0 put app/date -", "stdin"],
    ["$0 put app/cfg on --if-absent", "only a new key; status 1 when it exists"],
    ["$0 put app/cfg off --if-rev 41", "only if it is unchanged since revision 41"],
    ["$0 put app/worker up --ttl 30s", "expires after 30 seconds unless it is touched or put again"],
    ["$0 put app/worker up --lease 7", "expires with lease 7"],
    ["$0 put app/worker busy --keep-ttl", "keeps its current expiry"],
    ["$0 put -- app/cfg --on", "a value that looks like an option"],
  ],
  run: put,
};

async function put(run: Run): Promise<Result> {
  const key = keyOf(run.args, run.args.text("key"));
  const value = await readValue(run, run.args.text("value"));
  const options = {
    ...(await writeOptionsOf(run)),
    ...lifetimeOptionsOf(run.args),
  };
  const reply = await withClient(run, (client) => client.put(key, value, options));
  return {
    kind: "put",
    json: {
      ...jsonBytes("key", key),
      revision: reply.revision,
      create_revision: reply.createRevision,
      version: reply.version,
      served_by: reply.servedBy,
      ...(options.previous === true && jsonPrevious(reply)),
    },
    text: [`${showKey(key)}  rev=${reply.revision}  version=${reply.version}\n`, previousLine(reply)],
    value: `${reply.revision}\n`,
  };
}
