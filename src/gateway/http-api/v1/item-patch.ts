import { VALUE_BYTES_MAX } from "../../../core/base/limits.ts";
import { jsonBytes } from "../../../system/text/key-text.ts";
import { headersOf, json, withHeaders } from "../http/answer.ts";
import { CHANGE_PARAMETERS } from "../http/common-parameters.ts";
import { refuseConditions, tagOf } from "../http/entity-tags.ts";
import { HttpError, notFound } from "../http/http-error.ts";
import { itemKey } from "../http/item-path.ts";
import { JsonFields } from "../http/json-fields.ts";
import { newTtlField, touchKey } from "../http/keys.ts";
import { showOctets } from "../http/octets.ts";
import type { Input, Plan, Route } from "../http/route.ts";
import { ANYTHING, COUNT, jsonContent, object, octets, TEXT } from "../http/schemas.ts";
import {
  askedInJson,
  MODIFICATION,
  MODIFIED,
  type Modify,
  modificationOf,
  modify,
  OPS,
} from "../simple/simple-modify.ts";
import { ENVELOPE_BYTES } from "../simple/simple-writes.ts";

const MERGE_PATCH = "application/merge-patch+json";

/** `PATCH` of `/v1/kv/{key}`. */
export const ITEM_PATCH: Route = {
  method: "PATCH",
  path: "/v1/kv/*",
  access: "write",
  fence: true,
  parameters: CHANGE_PARAMETERS,
  bodyBytesMax: 2 * (VALUE_BYTES_MAX + ENVELOPE_BYTES),
  document: {
    tag: "items",
    summary: 'Modifies the current value, or sets a new TTL: {"ttl":"30s"}.',
    path: { "*": "the key, percent-encoded; slashes need no encoding" },
    body: {
      describe: "a merge patch (RFC 7396), or an op with its arguments as for /kv/rmw, or only a ttl",
      content: {
        [MERGE_PATCH]: ANYTHING,
        "application/json": object({ "op?": { enum: OPS }, ...MODIFICATION, "ttl?": TEXT }),
      },
    },
    replies: {
      200: jsonContent("done", {
        anyOf: [MODIFIED, object({ ...octets("key"), ttl_ms: COUNT, revision: COUNT })],
      }),
      404: jsonContent("no such key; setting only a ttl requires an existing key", object({})),
      409: jsonContent("the value does not match the expected one, or is invalid for the op", object({})),
    },
  },
  plan: planPatch,
};

async function planPatch(input: Input): Promise<Plan> {
  refuseConditions(input, "use op: cas, which compares the value");
  const key = itemKey(input.remainder);
  const { type } = input.body;
  if (type === MERGE_PATCH)
    return planModify({ key, change: { op: "json-merge", argument: input.body.text() } });
  if (type !== "" && type !== "application/json")
    throw new HttpError(
      415,
      "unsupported_media_type",
      `'${type}' is not supported here; send application/json or ${MERGE_PATCH}`,
    );
  const fields = new JsonFields(await input.body.json(), ["op", "arg", "expected", "new", "ttl"]);
  const lifetime = newTtlField(fields);
  if (lifetime.ttlMs === undefined || ["op", "arg", "expected", "new"].some((name) => fields.has(name)))
    return planModify({ key, change: modificationOf(askedInJson(fields)), ...lifetime });
  return planTouch(key, lifetime.ttlMs);
}

function planModify(asked: Modify): Plan {
  return {
    touches: [touchKey("write", asked.key)],
    act: async (context) => {
      const { value, modRevision } = await modify(context, asked);
      return withHeaders(value, { ETag: tagOf(modRevision) });
    },
  };
}

function planTouch(key: Uint8Array, ttlMs: number): Plan {
  return {
    touches: [touchKey("write", key)],
    act: async ({ client, change }) => {
      const reply = await client.touch(key, ttlMs, change);
      if (!reply.touched) throw notFound(`key ${showOctets(key)} not found`, headersOf(reply));
      return json({ ...jsonBytes("key", key), ttl_ms: ttlMs, revision: reply.revision }, reply);
    },
  };
}
