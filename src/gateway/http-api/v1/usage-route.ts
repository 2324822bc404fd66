import type { UsageEntry } from "../../../client/replies.ts";
import { EMPTY_BYTES, prefixEnd } from "../../../core/base/bytes.ts";
import { USAGE_DEPTH_MAX, USAGE_LIMIT_MAX } from "../../../core/base/limits.ts";
import { jsonBytes } from "../../../system/text/key-text.ts";
import { json } from "../http/answer.ts";
import { READ_PARAMETERS } from "../http/common-parameters.ts";
import type { Input, Plan, Route } from "../http/route.ts";
import { COUNT, jsonContent, list, object, octets, reference } from "../http/schemas.ts";

export const USAGE = object({
  ...octets("name"),
  keys: COUNT,
  bytes: COUNT,
  history_values: COUNT,
  history_bytes: COUNT,
  children: list(reference("Usage")),
});

/** `GET /v1/usage`: the HTTP equivalent of `kvcli du`. */
export const USAGE_ROUTE: Route = {
  method: "GET",
  path: "/v1/usage",
  access: "read",
  parameters: [
    { name: "prefix", kind: "bytes", describe: "only keys with this prefix" },
    {
      name: "depth",
      kind: "integer",
      min: 0,
      max: USAGE_DEPTH_MAX,
      describe: "the folder depth; 2 by default",
    },
    { name: "separator", kind: "bytes", describe: "the single-byte folder separator; / by default" },
    {
      name: "limit",
      kind: "integer",
      min: 1,
      max: USAGE_LIMIT_MAX,
      describe: "the number of entries per folder, largest first; 10 by default",
    },
    { name: "keys", kind: "flag", describe: "lists single keys as well as folders" },
    ...READ_PARAMETERS,
  ],
  document: {
    tag: "items",
    summary: "Space used by keys and their history, as a tree of folders.",
    replies: {
      200: jsonContent(
        "the totals for the prefix; its children have the same fields and are sorted by size, descending",
        reference("Usage"),
      ),
    },
  },
  plan,
};

function plan({ query }: Input): Plan {
  const prefix = query.bytes("prefix") ?? EMPTY_BYTES;
  const options = {
    prefix,
    depth: query.integer("depth", 0, USAGE_DEPTH_MAX),
    separator: query.bytes("separator"),
    limit: query.integer("limit", 1, USAGE_LIMIT_MAX),
    keys: query.flag("keys"),
  };
  return {
    touches: [{ access: "read", start: prefix, end: prefixEnd(prefix) }],
    act: async ({ read, lasting }) => {
      const { client, signal } = lasting();
      const reply = await client.usage({ ...read("linearizable"), ...options, signal });
      return json(entryJson(reply), reply);
    },
  };
}

function entryJson(entry: UsageEntry): Readonly<Record<string, unknown>> {
  return {
    ...jsonBytes("name", entry.name),
    keys: entry.keys,
    bytes: entry.bytes,
    history_values: entry.historyValues,
    history_bytes: entry.historyBytes,
    children: entry.children.map(entryJson),
  };
}
