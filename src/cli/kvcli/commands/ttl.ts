import { notFound } from "../../../core/base/program-error.ts";
import { showDuration } from "../../../system/text/duration.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import type { Result } from "../../shared/program/result.ts";
import { withClient } from "../../shared/session/session.ts";
import { KEY_OPTIONS } from "../../shared/syntax/key-options.ts";
import {
  CHANGE_OPTIONS,
  fencedOptionsOf,
  keyOf,
  notFoundText,
  READ_OPTIONS,
  readOptionsOf,
  ttlOf,
} from "../data/data-options.ts";
import { jsonLeaseId } from "../data/record-text.ts";

/** `kvcli ttl KEY`. */
export const ttlCommand: Command = {
  usage: "ttl <key>",
  data: ["key"],
  describe: "print a key's remaining time to live",
  positionals: { key: { type: "string", describe: "the key" } },
  options: { ...KEY_OPTIONS, ...READ_OPTIONS },
  examples: [
    [
      "$0 ttl app/worker",
      "print the remaining TTL, or 'stays' if there is none; exit code 1 if the key is absent",
    ],
  ],
  run: ttl,
};

async function ttl(run: Run): Promise<Result> {
  const key = keyOf(run.args, run.args.text("key"));
  const { record, timeLeftMs } = await withClient(run, (client) => client.get(key, readOptionsOf(run)));
  if (record === undefined) {
    throw notFound(notFoundText(key), jsonBytes("key", key));
  }
  const lease = record.leaseId === 0 ? "" : `  lease=${record.leaseId}`;
  const left = timeLeftMs === undefined ? "stays" : showDuration(timeLeftMs);
  return {
    kind: "ttl",
    json: { ...jsonBytes("key", key), ttl_ms: timeLeftMs ?? null, ...jsonLeaseId(record) },
    text: `${showKey(key)}  ttl=${left}${lease}\n`,
    value: `${timeLeftMs ?? -1}\n`,
  };
}

/** `kvcli touch KEY TTL`. */
export const touchCommand: Command = {
  usage: "touch <key> <ttl>",
  data: ["key"],
  describe: "set a key's TTL without rewriting its value",
  positionals: {
    key: { type: "string", describe: "the key" },
    ttl: { type: "string", describe: "30s, 500ms, 1h" },
  },
  options: { ...KEY_OPTIONS, ...CHANGE_OPTIONS },
  examples: [["$0 touch app/worker 30s", "expire the key in 30 seconds; exit code 1 if it is absent"]],
  run: touch,
};

async function touch(run: Run): Promise<Result> {
  const key = keyOf(run.args, run.args.text("key"));
  const ttlMs = ttlOf(run.args.text("ttl"), "<ttl>");
  const options = fencedOptionsOf(run.args);
  const reply = await withClient(run, (client) => client.touch(key, ttlMs, options));
  const { revision, servedBy } = reply;
  if (!reply.touched) {
    throw notFound(notFoundText(key), jsonBytes("key", key));
  }
  return {
    kind: "touch",
    json: { ...jsonBytes("key", key), ttl_ms: ttlMs, revision, served_by: servedBy },
    text: `${showKey(key)}  ttl=${run.args.text("ttl")}\n`,
    value: `${ttlMs}\n`,
  };
}
