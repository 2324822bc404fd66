import type { LifetimeOptions } from "../../../client/options.ts";
import { SLOT_KEYS_MAX, TXN_BYTES_MAX, VALUE_BYTES_MAX } from "../../../core/base/limits.ts";
import { type Json, parseJson } from "../../../core/kv/arguments/json-text.ts";
import { jsonBytes } from "../../../system/text/key-text.ts";
import { json } from "../http/answer.ts";
import { FORM_TYPE } from "../http/body.ts";
import { CHANGE_PARAMETERS, KEY, LIFETIME_PARAMETERS } from "../http/common-parameters.ts";
import { badRequest } from "../http/http-error.ts";
import { isString, JsonFields } from "../http/json-fields.ts";
import { checkedKey, checkedValue, lifetimeField, touchKey } from "../http/keys.ts";
import { showOctets, textOctets } from "../http/octets.ts";
import { type Parameter, Parameters, pairsOf } from "../http/parameters.ts";
import type { Input, Plan, Route } from "../http/route.ts";
import {
  ANYTHING,
  COUNT,
  FLAG,
  jsonContent,
  LEASE_ENDED,
  LEASE_ID,
  list,
  object,
  octets,
  TEXT,
} from "../http/schemas.ts";
import { namesAny, requestFields } from "./request-fields.ts";

const ITEM_IN = object({
  ...octets("key"),
  ...octets("value"),
  "ttl?": TEXT,
  "lease?": LEASE_ID,
  "keep_ttl?": FLAG,
});

/** The fields that describe one key's value, in a query or in a body. */
const ITEM: readonly Parameter[] = [
  KEY,
  {
    name: "value",
    kind: "bytes",
    describe: "the value; defaults to the raw request body; value= stores an empty one",
  },
  ...LIFETIME_PARAMETERS,
];
const ITEM_NAMES = ITEM.flatMap(({ name, kind }) => (kind === "bytes" ? [name, `${name}_b64`] : [name]));
const OTHER_FIELD = new RegExp(`(?:^|&)(?!(?:${ITEM_NAMES.join("|")})=)`);
/** An encoder escapes these characters in a name, and `=` in a value. Only the padding of base64 may stay. */
const FORM_FIELD = /^(?!')[^ "#=]*=[^=]*=*$/;
const JSON_TYPE = /^application\/(?:[\w.-]+\+)?json$/;

/** The allowed body overhead in bytes, excluding values. */
export const ENVELOPE_BYTES = 4 * 1024;

/** `POST /kv/set`, `/kv/set-multi` and `/kv/delete`. */
export const SIMPLE_WRITES: readonly Route[] = [
  {
    method: "POST",
    path: "/kv/set",
    access: "write",
    fence: true,
    parameters: [...ITEM, ...CHANGE_PARAMETERS],
    bodyBytesMax: VALUE_BYTES_MAX + ENVELOPE_BYTES,
    document: {
      tag: "keys and values",
      summary:
        "Stores a value. A value in the query is subject to the header size limit; send large ones as the body.",
      body: {
        describe: "the raw value; or a form or JSON object with the fields of the query",
        content: {
          "application/octet-stream": ANYTHING,
          "application/json": ITEM_IN,
          "application/x-www-form-urlencoded": object({
            "key?": TEXT,
            value: TEXT,
            "ttl?": TEXT,
            "lease?": COUNT,
            "keep_ttl?": FLAG,
          }),
        },
      },
      replies: {
        200: jsonContent(
          "stored",
          object({ ok: FLAG, ...octets("key"), revision: COUNT, create_revision: COUNT, version: COUNT }),
        ),
        404: LEASE_ENDED,
      },
    },
    plan: planSet,
  },
  {
    method: "POST",
    path: "/kv/set-multi",
    access: "write",
    fence: true,
    parameters: CHANGE_PARAMETERS,
    bodyBytesMax: TXN_BYTES_MAX * 2,
    document: {
      tag: "keys and values",
      summary: "Stores multiple values atomically, in a single revision.",
      body: {
        describe: 'names and values, or {"items": [...]}, or a bare list of items; a form is also accepted',
        content: {
          "application/json": {
            anyOf: [
              { type: "object", additionalProperties: TEXT },
              object({ items: list(ITEM_IN) }),
              list(ITEM_IN),
            ],
          },
          "application/x-www-form-urlencoded": { type: "object", additionalProperties: TEXT },
        },
      },
      replies: {
        200: jsonContent("stored", object({ ok: FLAG, count: COUNT, revision: COUNT })),
        404: LEASE_ENDED,
      },
    },
    plan: planSetMulti,
  },
  {
    method: "POST",
    path: "/kv/delete",
    access: "write",
    fence: true,
    parameters: [KEY, ...CHANGE_PARAMETERS],
    bodyBytesMax: ENVELOPE_BYTES,
    document: {
      tag: "keys and values",
      summary: "Deletes a key; deleted is false if it did not exist.",
      replies: {
        200: jsonContent("done", object({ ok: FLAG, ...octets("key"), deleted: FLAG, revision: COUNT })),
      },
    },
    plan: planDelete,
  },
];

async function planSet(input: Input): Promise<Plan> {
  const { fields, raw } = await askedToSet(input);
  const key = checkedKey(
    fields.bytes("key"),
    "use /kv/set?key=KEY&value=VALUE, or send the value as the body",
  );
  const named = fields.bytes("value");
  if (named !== undefined && raw !== undefined)
    throw badRequest("the value is in both the query and the body; specify it only once");
  const given = named ?? raw;
  // A missing parameter is indistinguishable from an empty body, and would clear the value.
  if (given === undefined)
    throw badRequest(
      "no value specified: add value=VALUE, or send it as the body; value= stores an empty one",
    );
  const value = checkedValue(given);
  const lifetime = lifetimeField(fields);
  return {
    touches: [touchKey("write", key)],
    act: async ({ client, change }) => {
      const reply = await client.put(key, value, { ...change, ...lifetime });
      const { revision, createRevision, version } = reply;
      const head = { ok: true, ...jsonBytes("key", key), revision };
      return json({ ...head, create_revision: createRevision, version }, reply);
    },
  };
}

interface AskedToSet {
  readonly fields: Parameters | JsonFields;
  /** A body used verbatim as the value. */
  readonly raw?: Uint8Array;
}

/**
 * Determines what to write. The body is used verbatim unless it is a form with `value=`, as sent by `curl
 * --data-urlencode`. If the query has no key, any form or JSON object is parsed as fields.
 */
async function askedToSet(input: Input): Promise<AskedToSet> {
  const { query } = input;
  const { type, bytes: body } = input.body;
  if (body.length === 0) return { fields: query };
  if (namesAny(input, [KEY])) {
    if (type === FORM_TYPE && namesValue(body))
      return { fields: new Parameters(await input.body.form(), ITEM, query) };
    if (JSON_TYPE.test(type)) refuseItem(body);
    return { fields: query, raw: body };
  }
  const hasFields = type === FORM_TYPE || type === "" || JSON_TYPE.test(type);
  return hasFields ? { fields: await requestFields(input, ITEM) } : { fields: query, raw: body };
}

/** Whether a form has a value field and only known parameters. Otherwise the body is treated as a raw value. */
export function namesValue(body: Uint8Array): boolean {
  const text = Buffer.from(body).toString("latin1").trim();
  if (/[\r\n]/.test(text)) return false;
  return /(?:^|&)value(?:_b64)?=/.test(text) && !OTHER_FIELD.test(text);
}

function isItemName(name: string): boolean {
  return ITEM_NAMES.includes(name);
}

/**
 * Refuses an ambiguous body: with the key in the query, `{"value":"1"}` could be the value itself or an object that
 * holds it.
 */
function refuseItem(body: Uint8Array): void {
  const document = parseJson(body);
  if (typeof document === "string" || document.kind !== "object") return;
  let hasValue = false;
  for (const name of document.names()) {
    if (!isItemName(name)) return;
    hasValue ||= name.startsWith("value");
  }
  if (hasValue)
    throw badRequest(
      "the body may be the value, or an object that contains it: include the key in it as well, or send it as application/octet-stream to store it unchanged",
    );
}

async function planDelete(input: Input): Promise<Plan> {
  const fields = namesAny(input, [KEY]) ? input.query : await requestFields(input, [KEY]);
  const key = checkedKey(fields.bytes("key"), "say /kv/delete?key=KEY");
  return {
    touches: [touchKey("write", key)],
    act: async ({ client, change }) => {
      const reply = await client.delete(key, change);
      const { deleted, revision } = reply;
      return json({ ok: true, ...jsonBytes("key", key), deleted, revision }, reply);
    },
  };
}

type PutArguments = readonly [key: Uint8Array, value: Uint8Array, lifetime: LifetimeOptions];

async function planSetMulti(input: Input): Promise<Plan> {
  const entries = await entriesOf(input);
  if (entries.length === 0) throw badRequest("the request is empty; specify at least one key");
  const seen = new Set<string>();
  for (const [key] of entries) {
    const text = Buffer.from(key).toString("latin1");
    if (seen.has(text)) throw badRequest(`the key ${showOctets(key)} must not be specified more than once`);
    seen.add(text);
  }
  return {
    touches: entries.map(([key]) => touchKey("write", key)),
    act: async ({ client, change }) => {
      const reply = await client.putAll(entries, change);
      return json({ ok: true, count: reply.count, revision: reply.revision }, reply);
    },
  };
}

async function entriesOf({ body }: Input): Promise<readonly PutArguments[]> {
  if (body.isForm()) return formEntries(await body.form());
  const document = await body.list(SLOT_KEYS_MAX);
  if (document.kind === "array") return document.items.map((item, index) => itemEntry(item, `[${index}]`));
  if (document.kind === "scalar") throw badRequest("the body must be a JSON object or array");
  if (isItem([...document.members.keys()])) return [itemEntry(document, "the item")];
  // A key may be called `items`: then its value is a string, and not a list.
  const items = document.members.get("items")?.value;
  if (items?.kind === "array" && document.members.size === 1)
    return items.items.map((item, index) => itemEntry(item, `items[${index}]`));
  return [...document.members].map(([name, { value }]) => {
    if (!isString(value))
      throw badRequest(`the value of ${JSON.stringify(name.slice(0, 60))} must be a string`);
    const text = JSON.parse(value.text) as string;
    return entry(textOctets(name, "the name"), textOctets(text, "the value"), {});
  });
}

function formEntries(form: string): readonly PutArguments[] {
  const malformed = form.split("&").find((field) => field !== "" && !FORM_FIELD.test(field));
  if (malformed !== undefined)
    throw badRequest(
      `'${malformed.slice(0, 60)}' is not a URL-encoded NAME=VALUE; percent-encode spaces, quotes and # in a name ` +
        "and = in a value, or send JSON; kvcli import reads environment files",
    );
  const pairs = pairsOf(form);
  if (isItem(pairs.map(([name]) => name)))
    throw badRequest(
      "this form would store keys named key and value; send it to /kv/set, or write NAME=VALUE",
    );
  return pairs.map(([name, value]) => entry(textOctets(name, "the name"), value, {}));
}

/** Whether these are the fields of one item, rather than the names of keys. */
function isItem(given: readonly string[]): boolean {
  const names = given.map((name) => name.toLowerCase());
  const has = (name: string): boolean => names.includes(name) || names.includes(`${name}_b64`);
  return has("key") && has("value") && names.every(isItemName);
}

function itemEntry(item: Json, where: string): PutArguments {
  const fields = new JsonFields(item, ["key", "value", "ttl", "lease", "keep_ttl"], where);
  const key = fields.need(fields.bytes("key"), "key");
  return entry(key, fields.need(fields.bytes("value"), "value"), lifetimeField(fields));
}

function entry(key: Uint8Array, value: Uint8Array, lifetime: LifetimeOptions): PutArguments {
  return [checkedKey(key, ""), checkedValue(value), lifetime];
}
