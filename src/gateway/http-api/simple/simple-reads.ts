import type { RangeOptions } from "../../../client/options.ts";
import type { RangePage } from "../../../client/replies.ts";
import { present } from "../../../core/base/assert.ts";
import { hasCode } from "../../../core/base/errors.ts";
import { utf8Text } from "../../../core/base/text/utf8.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import { headersOf, json } from "../http/answer.ts";
import { KEY, PAST_PARAMETERS, pastOf, READ_PARAMETERS } from "../http/common-parameters.ts";
import { notFound } from "../http/http-error.ts";
import { JSON_MEDIA_TYPE, preferredType } from "../http/json-fields.ts";
import { checkedKey, intervalField, intervalOptions, itemOf, touchKey } from "../http/keys.ts";
import { showOctets } from "../http/octets.ts";
import { mapped, startingWith } from "../http/pulled.ts";
import type { Answer, Context, Input, Plan, Route } from "../http/route.ts";
import { BASE64, COUNT, FLAG, FULL_ITEM, jsonContent, list, object, TEXT } from "../http/schemas.ts";

const KEYS_MAX = 10_000;

/** `GET /kv/keys` and `GET /kv/get`. */
export const SIMPLE_READS: readonly Route[] = [
  {
    method: "GET, HEAD",
    path: "/kv/keys",
    access: "read",
    parameters: [
      { name: "prefix", kind: "bytes", describe: "only keys with this prefix" },
      {
        name: "after",
        kind: "bytes",
        describe: "the pagination cursor: the last key of the previous page",
      },
      {
        name: "limit",
        kind: "integer",
        min: 1,
        max: KEYS_MAX,
        describe: "the maximum number of keys to return; by default 10,000 in JSON, and all in plain text",
      },
      {
        name: "encoding",
        kind: "choice",
        values: ["utf-8", "base64"],
        describe: "base64: all keys as base64, in keys_b64; by default only those that are not UTF-8",
      },
      ...READ_PARAMETERS,
    ],
    document: {
      tag: "keys and values",
      summary: "Lists keys in ascending order; sequential by default. Accept: text/plain gives one per line.",
      replies: {
        200: {
          describe:
            "a page of keys; if more is true, or text has the header Kvd-More, continue after the last key",
          content: {
            "application/json": object({
              "keys?": list({ anyOf: [TEXT, object({ key_b64: BASE64 })] }),
              "keys_b64?": list(BASE64),
              count: COUNT,
              more: FLAG,
              revision: COUNT,
            }),
            "text/plain": TEXT,
          },
        },
      },
    },
    plan: planKeys,
  },
  {
    method: "GET, HEAD",
    path: "/kv/get",
    access: "read",
    parameters: [KEY, ...PAST_PARAMETERS, ...READ_PARAMETERS],
    document: {
      tag: "keys and values",
      summary: "Returns the value of a key; linearizable by default.",
      replies: {
        200: jsonContent("the record", FULL_ITEM),
        404: jsonContent("no such key", object({})),
        410: jsonContent(
          "the revision has been compacted; oldest is the earliest available revision",
          object({}),
        ),
      },
    },
    plan: planGet,
  },
];

function planKeys({ query, headers }: Input): Plan {
  const { start, end } = intervalField(query);
  const limit = query.integer("limit", 1, KEYS_MAX);
  const isBase64 = query.choice("encoding", ["utf-8", "base64"]) === "base64";
  const isText = preferredType(headers.accept, JSON_MEDIA_TYPE, "text/plain") === "text/plain";
  return {
    touches: [{ access: "read", start, end }],
    act: async ({ client, read }) => {
      const options = { ...read("sequential"), ...intervalOptions({ start, end }), keysOnly: true };
      if (isText && limit === undefined) return allAsText(client, { ...options, limit: KEYS_MAX }, isBase64);
      const page = await wholePage(client, { ...options, limit: limit ?? KEYS_MAX });
      if (isText) return textOf(page, isBase64);
      const keys = page.items.map(({ key }) => key);
      const listed = isBase64
        ? { keys_b64: keys.map((key) => key.toBase64()) }
        : { keys: keys.map((key) => utf8Text(key) ?? { key_b64: key.toBase64() }) };
      return json({ ...listed, count: keys.length, more: page.more, revision: page.revision }, page);
    },
  };
}

/** Joins pages of one revision until the limit is reached, or until that revision is compacted. */
async function wholePage(client: Context["client"], options: RangeOptions & { limit: number }) {
  const pages: RangePage[] = [];
  let count = 0;
  try {
    for await (const page of client.pages(options)) {
      pages.push(page);
      count += page.items.length;
      if (count >= options.limit) break;
    }
  } catch (error) {
    if (count === 0 || !hasCode(error, "compacted")) throw error;
  }
  const items = pages.flatMap((page) => page.items).slice(0, options.limit);
  const more = count > items.length || pages.every((page) => page.more);
  return { ...present(pages[0], "a range has a page"), items, more } satisfies RangePage;
}

/** Plain text has no place for a sign that more keys follow. A failure midway closes the connection. */
async function allAsText(
  client: Context["client"],
  options: RangeOptions,
  isBase64: boolean,
): Promise<Answer> {
  const pages = client.pages(options);
  const first = present((await pages.next()).value ?? undefined, "a range has a page");
  if (!first.more) return textOf(first, isBase64);
  const chunks = mapped(startingWith(first, pages), (page) => linesOf(page, isBase64));
  return { status: 200, headers: headersOf(first), body: { kind: "stream", type: "text/plain", chunks } };
}

function textOf(page: RangePage, isBase64: boolean): Answer {
  return {
    status: 200,
    headers: { ...headersOf(page), ...(page.more && { "Kvd-More": "true" }) },
    body: { kind: "bytes", type: "text/plain; charset=utf-8", bytes: linesOf(page, isBase64) },
  };
}

function linesOf({ items }: RangePage, isBase64: boolean): Uint8Array {
  const lines = items.map(({ key }) => `${isBase64 ? key.toBase64() : keyText(key)}\n`);
  return Buffer.from(lines.join(""), "latin1");
}

function planGet(input: Input): Plan {
  const key = checkedKey(input.query.bytes("key"), "say /kv/get?key=KEY");
  return {
    touches: [touchKey("read", key)],
    act: async ({ client, readKey }) => {
      const reply = await client.get(key, { ...readKey(), ...pastOf(input) });
      const { record, timeLeftMs } = reply;
      if (record === undefined) throw notFound(`key ${showOctets(key)} not found`, headersOf(reply));
      return json({ ...itemOf(key, record), ttl_ms: timeLeftMs ?? null }, reply);
    },
  };
}
