import { SLOT_KEYS_MAX, TXN_BYTES_MAX, TXN_OPERATIONS_MAX } from "../../../core/base/limits.ts";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import { FOREIGN_LEASE, type FoundEntry, type ImportEntry } from "../../../tools/import/entry.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import type { Result } from "../../shared/program/result.ts";
import { withClient } from "../../shared/session/session.ts";
import { KEY_OPTIONS } from "../../shared/syntax/key-options.ts";
import {
  CHANGE_OPTIONS,
  CONDITION_OPTIONS,
  fencedOptionsOf,
  keyOf,
  LIFETIME_OPTIONS,
  lifetimeOptionsOf,
  readValue,
  VALUE_OPTIONS,
  WRITE_OPTIONS,
  writeOptionsOf,
} from "../data/data-options.ts";
import { FORMAT_OPTIONS, withEntries } from "../data/import-source.ts";
import { jsonPrevious, previousLine } from "../data/record-text.ts";

/** `kvcli put KEY VALUE|-|@FILE`. */
export const putCommand: Command = {
  usage: "put <key> <value>",
  data: ["key", "value"],
  aliases: ["set"],
  describe: "store a value under a key",
  positionals: {
    key: { type: "string", describe: "the key, 1 to 1,920 bytes" },
    value: {
      type: "string",
      describe: "the value; - reads stdin, @FILE a file, unless --literal is given",
    },
  },
  options: {
    ...KEY_OPTIONS,
    ...WRITE_OPTIONS,
    "if-absent": { type: "boolean", describe: "write only if the key does not exist" },
    ...CONDITION_OPTIONS,
    ...LIFETIME_OPTIONS,
  },
  examples: [
    ["$0 put app/cfg on", "a short value"],
    ["$0 put app/cfg @cfg.json", "a file's bytes"],
    ["date | $0 put app/date -", "stdin"],
    ["$0 put app/cfg on --if-absent", "create the key; exit with code 1 if it already exists"],
    ["$0 put app/cfg off --if-rev 41", "write only if it is unchanged since revision 41"],
    ["$0 put app/worker up --ttl 30s", "expire the key after 30 seconds unless it is touched or rewritten"],
    ["$0 put app/worker up --lease 7", "expires with lease 7"],
    ["$0 put app/worker busy --keep-ttl", "keeps its current expiry"],
    ["$0 put -- app/cfg --on", "store a value that looks like an option"],
    ['$0 put --literal -- "$key" "$value"', "store any text, even - or @TEXT"],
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

/** `kvcli mput KEY=VALUE...` or `-f FILE`: writes multiple keys atomically. */
export const mputCommand: Command = {
  usage: "mput [entries..]",
  data: ["entries"],
  describe: "store several keys atomically, at one revision",
  positionals: {
    entries: {
      type: "string",
      array: true,
      describe: "KEY=VALUE; the first = ends the key; - as value reads stdin, @FILE a file",
    },
  },
  options: {
    ...KEY_OPTIONS,
    ...CHANGE_OPTIONS,
    ...VALUE_OPTIONS,
    ...FORMAT_OPTIONS,
    file: {
      alias: "f",
      type: "string",
      describe: "a file of JSON lines, or of another format that import reads; - is stdin",
    },
  },
  examples: [
    ["$0 mput a=1 b=2", "write two keys atomically"],
    [
      `echo '{"key":"a","value":"1"}' | $0 mput -f -`,
      "key or key_b64, value or value_b64, and ttl_ms or lease, one entry per line",
    ],
  ],
  run: mput,
};

async function mput(run: Run): Promise<Result> {
  const entries = await entriesOf(run);
  const options = fencedOptionsOf(run.args);
  const reply = await withClient(run, (client) => client.putAll(entries, options));
  return {
    kind: "mput",
    json: { count: reply.count, revision: reply.revision, served_by: reply.servedBy },
    text: `${reply.count === 1 ? "1 key" : `${reply.count} keys`}  rev=${reply.revision}\n`,
    value: `${reply.revision}\n`,
  };
}

async function entriesOf(run: Run): Promise<readonly ImportEntry[]> {
  const typed = run.args.texts("entries");
  const file = run.args.optionalText("file");
  if (file !== undefined && typed.length > 0) throw usageError("entries and --file are mutually exclusive");
  const entries =
    file === undefined
      ? await Promise.all(typed.map((entry) => typedEntry(run, entry)))
      : await entriesOfFile(run);
  if (entries.length === 0)
    throw usageError("nothing to put; specify KEY=VALUE, or a file of JSON lines with -f");
  return entries;
}

function entriesOfFile(run: Run): Promise<readonly ImportEntry[]> {
  const found: ImportEntry[] = [];
  const positions = new Map<string, string>();
  let bytes = 0;
  const collect = ({ entry, where }: FoundEntry): void => {
    const [key, value, { leaseId }] = entry;
    if (leaseId === FOREIGN_LEASE)
      throw usageError(
        `${where}: ${showKey(key)} belongs to an etcd lease or a Consul session: remove it, or use kvcli import --skip-leased`,
      );
    const name = Buffer.from(key).toString("latin1");
    const earlier = positions.get(name);
    if (earlier !== undefined)
      throw usageError(`${where}: ${showKey(key)} is also in ${earlier}: remove one`);
    positions.set(name, where);
    found.push(entry);
    bytes += key.length + value.length;
    if (found.length > SLOT_KEYS_MAX || bytes > TXN_BYTES_MAX) {
      const message = `${where}: the file is too large for one request, whose limit is ${TXN_OPERATIONS_MAX} keys and ${TXN_BYTES_MAX} bytes; use kvcli import for larger files`;
      throw new ProgramError(message, { reason: "refused", code: "too_large" });
    }
  };
  return withEntries(run, collect, async () => found);
}

async function typedEntry(run: Run, entry: string): Promise<ImportEntry> {
  const end = entry.indexOf("=");
  if (end === -1) throw usageError(`'${entry}' is not KEY=VALUE`);
  return [keyOf(run.args, entry.slice(0, end)), await readValue(run, entry.slice(end + 1)), {}];
}
