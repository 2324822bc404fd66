import type { CountOptions, RangeOptions } from "../../../client/options.ts";
import { formatRevisions, parseRevisions } from "../../../client/past/revisions.ts";
import type { RangePage } from "../../../client/replies.ts";
import { present } from "../../../core/base/assert.ts";
import { SLOT_KEYS_MAX } from "../../../core/base/limits.ts";
import { headersOf, json } from "../http/answer.ts";
import { CHANGE_PARAMETERS, PAST_PARAMETERS, pastOf, READ_PARAMETERS } from "../http/common-parameters.ts";
import { badRequest, interrupted } from "../http/http-error.ts";
import { JSON_MEDIA_TYPE, preferredType } from "../http/json-fields.ts";
import { jsonLine } from "../http/json-pieces.ts";
import { intervalField, intervalOptions, listedItem } from "../http/keys.ts";
import { LINES_TYPE, lineStream, linesSchema } from "../http/line-stream.ts";
import type { Parameter } from "../http/parameters.ts";
import { startingWith } from "../http/pulled.ts";
import type { Answer, Context, Input, Plan, Route } from "../http/route.ts";
import {
  COUNT,
  FLAG,
  FULL_ITEM,
  HEAD_ITEM,
  jsonContent,
  list,
  object,
  orNull,
  TEXT,
} from "../http/schemas.ts";

const PAGE_KEYS = 1_000;
const PAGE_KEYS_MAX = 10_000;
const PAGE_BYTES_MAX = 4 * 1024 * 1024;

export const INTERVAL: readonly Parameter[] = [
  {
    name: "prefix",
    kind: "bytes",
    describe: "only keys with this prefix; cannot be combined with start or end",
  },
  { name: "start", kind: "bytes", describe: "the start of the range, inclusive" },
  { name: "end", kind: "bytes", describe: "the end of the range, exclusive" },
];

/** `GET` and `DELETE` of `/v1/kv`. */
export const RANGE_ROUTES: readonly Route[] = [
  {
    method: "GET",
    path: "/v1/kv",
    access: "read",
    parameters: [
      ...INTERVAL,
      {
        name: "after",
        kind: "bytes",
        describe: "the pagination cursor: the last key of the previous page",
      },
      {
        name: "pins",
        kind: "text",
        describe: "set by the link to the next page of sharded keys: the revision of each group",
      },
      {
        name: "limit",
        kind: "integer",
        min: 1,
        max: Number.MAX_SAFE_INTEGER,
        describe: "the maximum number of records to return; a page has 1,000 by default and 10,000 at most",
      },
      {
        name: "max_bytes",
        kind: "integer",
        min: 1,
        max: PAGE_BYTES_MAX,
        describe: "the approximate page size in bytes of keys and values; 1 MiB by default",
      },
      { name: "keys_only", kind: "flag", describe: "omits the values" },
      { name: "count_only", kind: "flag", describe: "returns only the number of keys" },
      ...PAST_PARAMETERS,
      ...READ_PARAMETERS,
    ],
    document: {
      tag: "items",
      summary: `Lists the records of a range in ascending order: a page, or with Accept: ${LINES_TYPE} all of them, one per line.`,
      replies: {
        200: {
          describe: "a page of results, with a link to the next page of the same state",
          content: {
            "application/json": {
              anyOf: [
                object({
                  items: list({ anyOf: [FULL_ITEM, HEAD_ITEM] }),
                  count: COUNT,
                  more: FLAG,
                  revision: COUNT,
                  next: orNull(TEXT),
                }),
                object({ count: COUNT, revision: COUNT }),
              ],
            },
            [LINES_TYPE]: linesSchema(FULL_ITEM, HEAD_ITEM),
          },
        },
        410: jsonContent(
          "the revision has been compacted; oldest is the earliest available revision",
          object({}),
        ),
      },
    },
    plan: planRange,
  },
  {
    method: "DELETE",
    path: "/v1/kv",
    access: "write",
    fence: true,
    parameters: [
      ...INTERVAL,
      {
        name: "confirm",
        kind: "integer",
        min: 0,
        max: SLOT_KEYS_MAX,
        describe:
          "the expected number of keys: all are deleted at one revision if it matches, otherwise none",
      },
      { name: "dry_run", kind: "flag", describe: "returns the number of keys without deleting them" },
      ...CHANGE_PARAMETERS,
    ],
    bodyBytesMax: 4 * 1024,
    document: {
      tag: "items",
      summary: "Deletes a range if its key count equals confirm.",
      replies: {
        200: jsonContent(
          "deleted; with dry_run, the number of keys that would be deleted",
          object({ "deleted?": COUNT, "count?": COUNT, revision: COUNT }),
        ),
        409: jsonContent(
          "the number of keys differs from confirm; conflict.count has the actual number",
          object({}),
        ),
      },
    },
    plan: planDeleteRange,
  },
];

function planRange(input: Input): Plan {
  const { query, headers } = input;
  const { start, end } = intervalField(query);
  const limit = query.integer("limit", 1, Number.MAX_SAFE_INTEGER);
  const keysOnly = query.flag("keys_only");
  const bytesMax = query.integer("max_bytes", 1, PAGE_BYTES_MAX);
  const isCount = query.flag("count_only");
  const isLines = preferredType(headers.accept, JSON_MEDIA_TYPE, LINES_TYPE) === LINES_TYPE;
  const wanted = { ...intervalOptions({ start, end }), ...pastOf(input) };
  const pins = pinsOf(input);
  return {
    touches: [{ access: "read", start, end }],
    act: async (context) => {
      const keys = { ...context.read("linearizable"), ...wanted };
      if (isCount) return counted(context, keys);
      const options = { ...keys, ...(bytesMax === undefined ? {} : { bytesMax }), keysOnly, ...pins };
      if (isLines) return streamed(context, options, limit ?? Number.POSITIVE_INFINITY);
      const page = await context.client.range({
        ...options,
        limit: Math.min(limit ?? PAGE_KEYS, PAGE_KEYS_MAX),
      });
      const items = page.items.map((item) => listedItem(item, keysOnly));
      const { more, revision } = page;
      return json({ items, count: items.length, more, revision, next: nextLink(input, page) }, page);
    },
  };
}

function pinsOf({ query }: Input): Pick<RangeOptions, "pins"> {
  const text = query.text("pins");
  if (text === undefined) return {};
  const pins = parseRevisions(text);
  if (pins === undefined) throw badRequest("pins is invalid; use the link in next as it is");
  return { pins };
}

/** The path of the next page, or null when there is none. */
function nextLink({ query, now }: Input, { items, more, pins }: RangePage): string | null {
  const last = items.at(-1);
  if (!more || last === undefined) return null;
  const kept = query.names.filter((name) => name !== "after" && name !== "after_b64");
  const parameters = new URLSearchParams(
    kept.map((name): [string, string] => [name, query.text(name) ?? ""]),
  );
  // A relative time would resolve to a later time on each page.
  const at = query.pointInTime("at", now);
  if (at !== undefined) parameters.set("at", at.toISOString());
  if (pins !== undefined)
    parameters.set(typeof pins === "number" ? "revision" : "pins", formatRevisions(pins));
  parameters.set("after_b64", last.key.toBase64());
  return `/v1/kv?${parameters}`;
}

async function counted({ client }: Context, options: CountOptions): Promise<Answer> {
  const reply = await client.count(options);
  return json({ count: reply.count, revision: reply.revision }, reply);
}

/** Streams one line per record, all of one revision. Each page is fetched once the previous one has been consumed. */
async function streamed({ gone, lasting }: Context, options: RangeOptions, limit: number): Promise<Answer> {
  const { client, signal } = lasting();
  const rest = client.pages({ ...options, limit: Math.min(limit, PAGE_KEYS) });
  // Errors before the first line can still set the HTTP status.
  const first = present((await rest.next()).value ?? undefined, "a range has a page");
  const pages = startingWith(first, rest);
  let left = limit;
  const next = async (): Promise<string | undefined> => {
    if (left <= 0 || gone().aborted) return undefined;
    if (left < limit && signal.aborted) throw interrupted();
    const { items, more }: RangePage = (await pages.next()).value;
    const lines = linesOf(items.slice(0, left), options.keysOnly ?? false);
    left = more && items.length > 0 ? left - items.length : 0;
    return lines;
  };
  return lineStream(next, headersOf(first));
}

function linesOf(items: RangePage["items"], keysOnly: boolean): string {
  return items.map((item) => `${jsonLine(listedItem(item, keysOnly))}\n`).join("");
}

function planDeleteRange({ query }: Input): Plan {
  const { start, end, isNamed } = intervalField(query);
  const expectedCount = query.integer("confirm", 0, SLOT_KEYS_MAX);
  const isDry = query.flag("dry_run");
  if (!isNamed)
    throw badRequest("no range specified; pass a prefix, or start and end (the prefix '' matches every key)");
  if ((expectedCount === undefined) !== isDry)
    throw badRequest("add confirm=N, the number of keys to delete, or dry_run=true, which returns it");
  const interval = intervalOptions({ start, end });
  return {
    touches: [{ access: isDry ? "read" : "write", start, end }],
    act: async (context) => {
      if (expectedCount === undefined)
        return counted(context, { ...context.read("linearizable"), ...interval });
      const reply = await context.client.deleteRange({ ...context.change, ...interval, expectedCount });
      return json({ deleted: reply.count, revision: reply.revision }, reply);
    },
  };
}
