import type { GetReply } from "../../../client/replies.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { headersOf, json, withHeaders } from "../http/answer.ts";
import { PAST_PARAMETERS, pastOf, READ_PARAMETERS } from "../http/common-parameters.ts";
import { isUnchanged, tagOf } from "../http/entity-tags.ts";
import { notFound } from "../http/http-error.ts";
import { itemKey } from "../http/item-path.ts";
import { JSON_MEDIA_TYPE, preferredType } from "../http/json-fields.ts";
import { itemOf, touchKey } from "../http/keys.ts";
import { showOctets } from "../http/octets.ts";
import type { Answer, Input, Plan, Route } from "../http/route.ts";
import { ANYTHING, FULL_ITEM, jsonContent, NO_BODY, object } from "../http/schemas.ts";
import { ITEM_HISTORY } from "./item-history.ts";

const RAW_TYPE = "application/octet-stream";

/** `GET` and `HEAD` of `/v1/kv/{key}`. */
export const ITEM_READ: Route = {
  method: "GET, HEAD",
  path: "/v1/kv/*",
  access: "read",
  parameters: [
    { name: "raw", kind: "flag", describe: `returns the raw value; so does Accept: ${RAW_TYPE}` },
    ...PAST_PARAMETERS,
    ...READ_PARAMETERS,
  ],
  document: {
    tag: "items",
    summary:
      "Returns a key's record. The ETag begins with its last modified revision, and varies with the response format and the remaining TTL.",
    path: { "*": "the key, percent-encoded; slashes need no encoding" },
    headers: {
      "If-None-Match": "returns 304 if the ETag matches",
      "If-Match": "returns 412 if the ETag does not match",
    },
    replies: {
      200: {
        describe: "the record",
        content: { "application/json": FULL_ITEM, [RAW_TYPE]: ANYTHING },
      },
      304: NO_BODY("not modified"),
      404: jsonContent("no such key", object({})),
      410: jsonContent(
        "the revision has been compacted; oldest is the earliest available revision",
        object({}),
      ),
      412: jsonContent("the ETag does not match", object({})),
    },
  },
  history: ITEM_HISTORY,
  plan: planGet,
};

function planGet(input: Input): Plan {
  const key = itemKey(input.remainder);
  const isRaw =
    input.query.flag("raw") || preferredType(input.headers.accept, JSON_MEDIA_TYPE, RAW_TYPE) === RAW_TYPE;
  return {
    touches: [touchKey("read", key)],
    conditional: true,
    act: async ({ client, readKey }) => {
      const reply = await client.get(key, { ...readKey(), ...pastOf(input) });
      const { record } = reply;
      if (record === undefined) throw notFound(`key ${showOctets(key)} not found`, headersOf(reply));
      const tag = tagOf(
        record.modRevision,
        isRaw ? { kind: "raw" } : { kind: "json", timeLeftMs: reply.timeLeftMs },
      );
      return withHeaders(answerOf(input, { key, record, reply, isRaw, tag }), { ETag: tag, Vary: "Accept" });
    },
  };
}

interface Found {
  readonly key: Uint8Array;
  readonly record: KeyRecord;
  readonly reply: GetReply;
  readonly isRaw: boolean;
  readonly tag: string;
}

function answerOf(input: Input, { key, record, reply, isRaw, tag }: Found): Answer {
  if (isUnchanged(input, record.modRevision, tag))
    return { status: 304, headers: headersOf(reply), body: { kind: "none" } };
  if (isRaw)
    return {
      status: 200,
      headers: headersOf(reply),
      body: { kind: "bytes", type: RAW_TYPE, bytes: record.value },
    };
  return json({ ...itemOf(key, record), ttl_ms: reply.timeLeftMs ?? null }, reply);
}
