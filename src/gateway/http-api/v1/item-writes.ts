import type { LifetimeOptions } from "../../../client/options.ts";
import type { Answered } from "../../../client/replies.ts";
import { VALUE_BYTES_MAX } from "../../../core/base/limits.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { jsonBytes } from "../../../system/text/key-text.ts";
import { headersOf, json, replayHeaders, withHeaders } from "../http/answer.ts";
import { FORM_TYPE } from "../http/body.ts";
import { CHANGE_PARAMETERS, LIFETIME_PARAMETERS } from "../http/common-parameters.ts";
import { changeCondition, type HeaderCondition, preconditionFailed, tagOf } from "../http/entity-tags.ts";
import { badRequest, notFound } from "../http/http-error.ts";
import { itemKey } from "../http/item-path.ts";
import { checkedValue, lifetimeField, previousItem, touchKey } from "../http/keys.ts";
import { showOctets } from "../http/octets.ts";
import type { Parameter } from "../http/parameters.ts";
import type { Context, Input, Plan, Route } from "../http/route.ts";
import {
  ANYTHING,
  COUNT,
  FLAG,
  ITEM,
  jsonContent,
  LEASE_ENDED,
  object,
  octets,
  orNull,
} from "../http/schemas.ts";
import { ENVELOPE_BYTES, namesValue } from "../simple/simple-writes.ts";

const PREVIOUS: Parameter = {
  name: "prev",
  kind: "flag",
  describe: "also returns the previous record",
};
const PATH = { "*": "the key, percent-encoded; slashes need no encoding" };
const CONDITIONS = { "If-Match": "only if the ETag matches; *: only if the key exists" };
const FAILED = jsonContent("the precondition failed", object({}));

/** `PUT` and `DELETE` of `/v1/kv/{key}`. */
export const ITEM_WRITES: readonly Route[] = [
  {
    method: "PUT",
    path: "/v1/kv/*",
    access: "write",
    fence: true,
    parameters: [PREVIOUS, ...LIFETIME_PARAMETERS, ...CHANGE_PARAMETERS],
    bodyBytesMax: VALUE_BYTES_MAX + ENVELOPE_BYTES,
    document: {
      tag: "items",
      summary: "Stores the body as the value, subject to any conditional headers.",
      path: PATH,
      headers: { ...CONDITIONS, "If-None-Match": "*: only if the key does not exist" },
      body: { describe: "the raw value", content: { "application/octet-stream": ANYTHING } },
      replies: {
        200: jsonContent("stored", object({ ...octets("key"), ...STORED(), "previous?": orNull(ITEM) })),
        201: jsonContent(
          "the key was created",
          object({ ...octets("key"), ...STORED(), "previous?": { type: "null" } }),
        ),
        404: LEASE_ENDED,
        412: FAILED,
      },
    },
    plan: planPut,
  },
  {
    method: "DELETE",
    path: "/v1/kv/*",
    access: "write",
    fence: true,
    parameters: [PREVIOUS, ...CHANGE_PARAMETERS],
    bodyBytesMax: ENVELOPE_BYTES,
    document: {
      tag: "items",
      summary: "Deletes the key, subject to any conditional headers.",
      path: PATH,
      headers: CONDITIONS,
      replies: {
        200: jsonContent(
          "deleted",
          object({ ...octets("key"), deleted: FLAG, revision: COUNT, "previous?": orNull(ITEM) }),
        ),
        404: jsonContent("no such key", object({})),
        412: FAILED,
      },
    },
    plan: planDelete,
  },
];

function STORED() {
  return { revision: COUNT, create_revision: COUNT, version: COUNT };
}

interface Stored extends Answered {
  readonly createRevision: number;
  readonly version: number;
  readonly previous: KeyRecord | undefined;
}

interface PutPlan {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly lifetime: LifetimeOptions;
  readonly previous: boolean;
  readonly condition: HeaderCondition;
}

function planPut(input: Input): Plan {
  const key = itemKey(input.remainder);
  // Catches `curl -X PUT --data-urlencode value=a+b`, which would store the literal `value=a%2Bb`.
  if (input.body.type === FORM_TYPE && namesValue(input.body.bytes))
    throw badRequest(
      "this route stores the body as the value, but the body is a form with a field for the value: send only the value, or the form to /kv/set; " +
        "as application/octet-stream it is stored unchanged",
    );
  const value = checkedValue(input.body.bytes);
  const lifetime = lifetimeField(input.query);
  const previous = input.query.flag("prev");
  const condition = changeCondition(input);
  return {
    touches: [touchKey("write", key)],
    conditional: true,
    act: async (context) => {
      const stored = await put(context, { key, value, lifetime, previous, condition });
      const { revision, createRevision, version } = stored;
      const before = previous ? { previous: previousItem(key, stored.previous) } : {};
      const head = {
        ...jsonBytes("key", key),
        revision,
        create_revision: createRevision,
        version,
        ...before,
      };
      const answer = json(head, stored, version === 1 ? 201 : 200);
      return withHeaders(answer, { ETag: tagOf(revision) });
    },
  };
}

async function put({ client, change }: Context, plan: PutPlan): Promise<Stored> {
  const { key, value, lifetime, previous, condition } = plan;
  if (condition.kind !== "present") {
    const options = condition.kind === "options" ? condition.options : {};
    return client.put(key, value, { ...change, ...lifetime, previous, ...options });
  }
  const request = { if: [{ key, exists: true }], do: [{ put: key, value, previous, ...lifetime }] };
  const reply = await client.txn(request, change);
  const [answer] = reply.answers;
  if (answer?.kind !== "put")
    throw preconditionFailed(`key ${showOctets(key)} not found`, replayHeaders(reply));
  const { answers: _, ...answered } = reply;
  return { ...answered, ...answer };
}

function planDelete(input: Input): Plan {
  const key = itemKey(input.remainder);
  const previous = input.query.flag("prev");
  const condition = changeCondition(input);
  return {
    touches: [touchKey("write", key)],
    conditional: true,
    act: async ({ client, change }) => {
      const options = condition.kind === "options" ? condition.options : {};
      const reply = await client.delete(key, { ...change, previous, ...options });
      const { deleted, revision } = reply;
      const absent = `key ${showOctets(key)} not found`;
      if (!deleted)
        throw condition.kind === "present"
          ? preconditionFailed(absent, replayHeaders(reply))
          : notFound(absent, headersOf(reply));
      const before = previous ? { previous: previousItem(key, reply.previous) } : {};
      return json({ ...jsonBytes("key", key), deleted, revision, ...before }, reply);
    },
  };
}
