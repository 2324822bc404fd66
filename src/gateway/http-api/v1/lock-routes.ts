import { hasCode } from "../../../core/base/errors.ts";
import { TTL_MS_MAX, TTL_MS_MIN, VALUE_BYTES_MAX } from "../../../core/base/limits.ts";
import { lockKey, queueKeys } from "../../../core/kv/lock-key.ts";
import { jsonBytes } from "../../../system/text/key-text.ts";
import { json, plainJson } from "../http/answer.ts";
import { CHANGE_PARAMETERS, READ_PARAMETERS } from "../http/common-parameters.ts";
import { fenceText } from "../http/fence-header.ts";
import { badRequest, HttpError, notFound } from "../http/http-error.ts";
import { lockNameOf } from "../http/item-path.ts";
import { JSON_MEDIA_TYPE, JsonFields, preferredType } from "../http/json-fields.ts";
import { checkedValue } from "../http/keys.ts";
import type { Answer, Input, Plan, Route } from "../http/route.ts";
import { COUNT, FLAG, jsonContent, list, object, octets, orNull, TEXT } from "../http/schemas.ts";
import { ENVELOPE_BYTES } from "../simple/simple-writes.ts";
import { claim, type LockLease } from "./lock-claim.ts";
import { observed, seen } from "./lock-events.ts";
import { release } from "./lock-release.ts";

const EVENTS_TYPE = "text/event-stream";
const WAIT_MS_MAX = 60_000;
const BODY_BYTES_MAX = 2 * (VALUE_BYTES_MAX + ENVELOPE_BYTES);

const HELD = object({ ...octets("key"), fencing_token: COUNT, lease: COUNT, fence: TEXT, revision: COUNT });
const KEPT = object({
  held: FLAG,
  fencing_token: orNull(COUNT),
  lease: COUNT,
  ttl_ms: COUNT,
  revision: COUNT,
});
const SEEN = {
  held: FLAG,
  fencing_token: orNull(COUNT),
  "lease?": COUNT,
  ...octets("key"),
  ...octets("value"),
} as const;
const WAITER = object({ lease: COUNT, ...octets("key"), ...octets("value") });
const SEEN_CONTENT = {
  describe: "the holder; held is false and fencing_token null when there is none",
  content: {
    "application/json": object({ ...SEEN, waiters: COUNT, waiting: list(WAITER), revision: COUNT }),
    [EVENTS_TYPE]: TEXT,
  },
};
const NO_PLACE = jsonContent("the lease has ended, or is not in this queue", object({}));

/** The wording that differs between locks and elections. */
interface Words {
  readonly path: "/v1/locks/*" | "/v1/elections/*";
  readonly tag: string;
  readonly name: string;
  readonly get: string;
  readonly claim: string;
  readonly keep: string;
  readonly release: string;
}

const LOCKS: Words = {
  path: "/v1/locks/*",
  tag: "locks",
  name: "the lock's name, percent-encoded; slashes need no encoding",
  get: "Returns the holder and the waiters; with Accept: text/event-stream, an event on every change.",
  claim: "Acquires the lock with a lease. With wait, requests are queued in order of arrival.",
  keep: "Renews the lease and reports whether it holds the lock. The holder may update the value.",
  release: "Releases the lock, or leaves its queue.",
};
const ELECTIONS: Words = {
  path: "/v1/elections/*",
  tag: "elections",
  name: "the election's name, percent-encoded; slashes need no encoding",
  get: "Returns the leader and the waiters; with Accept: text/event-stream, an event on every change.",
  claim: "Campaigns in the election with a lease, and responds once elected.",
  keep: "Renews the lease and reports whether it is the leader. The leader may proclaim a new value.",
  release: "Resigns, or leaves the queue of candidates.",
};

/** `/v1/locks/{name}` and `/v1/elections/{name}`: the same queue under two names. */
export const LOCK_ROUTES: readonly Route[] = [LOCKS, ELECTIONS].flatMap(routesOf);

function routesOf(words: Words): readonly Route[] {
  const common = { path: words.path } as const;
  const document = { tag: words.tag, remainder: "name", path: { "*": words.name } } as const;
  const change = { ...common, access: "write", parameters: CHANGE_PARAMETERS } as const;
  return [
    {
      ...common,
      method: "GET",
      access: "read",
      parameters: READ_PARAMETERS,
      document: { ...document, summary: words.get, replies: { 200: SEEN_CONTENT } },
      plan: planGet,
    },
    {
      ...change,
      method: "POST",
      bodyBytesMax: BODY_BYTES_MAX,
      document: {
        ...document,
        summary: words.claim,
        refusesIdempotencyKey: true,
        body: {
          describe:
            "an existing lease, or the ttl of a new one; after the response, the caller must keep it alive",
          content: {
            "application/json": object({ "lease?": COUNT, "ttl?": TEXT, ...octets("value"), "wait?": TEXT }),
          },
        },
        replies: {
          200: jsonContent("acquired; send fence in the Kvd-Fence header of each write", HELD),
          404: NO_PLACE,
          409: jsonContent("another client holds it, and the wait timed out", object({})),
        },
      },
      plan: planClaim,
    },
    {
      ...change,
      method: "PUT",
      bodyBytesMax: BODY_BYTES_MAX,
      document: {
        ...document,
        summary: words.keep,
        body: {
          describe: "the lease, and optionally a new value for others to read",
          content: { "application/json": object({ lease: COUNT, ...octets("value") }) },
        },
        replies: {
          200: jsonContent("renewed; fencing_token is null unless this lease is the holder", KEPT),
          404: NO_PLACE,
          409: jsonContent("a value was given, and another client is the holder", object({})),
        },
      },
      plan: planKeep,
    },
    {
      ...change,
      method: "DELETE",
      parameters: [
        {
          name: "lease",
          kind: "integer",
          min: 1,
          max: Number.MAX_SAFE_INTEGER,
          describe: "the holder's or waiter's lease; this request does not revoke it",
        },
        {
          name: "fencing_token",
          kind: "integer",
          min: 1,
          max: Number.MAX_SAFE_INTEGER,
          describe: "the acquisition to end; required unless the request has an Idempotency-Key",
        },
        ...CHANGE_PARAMETERS,
      ],
      bodyBytesMax: ENVELOPE_BYTES,
      document: {
        ...document,
        summary: words.release,
        replies: {
          200: jsonContent("done", object({ lease: COUNT, revision: COUNT })),
          404: NO_PLACE,
        },
      },
      plan: planRelease,
    },
  ];
}

function planGet({ remainder, headers }: Input): Plan {
  const name = lockNameOf(remainder);
  const touches = touchesOf("read", name);
  if (preferredType(headers.accept, JSON_MEDIA_TYPE, EVENTS_TYPE) === EVENTS_TYPE)
    return { touches, act: (context) => observed(context, name) };
  return {
    touches,
    act: async ({ client, read }) => {
      const { holder, waiters, revision, ...queue } = await client.lockHolder(name, read("linearizable"));
      const waiting = queue.waiting.map(({ key, leaseId, value }) => ({
        lease: leaseId,
        ...jsonBytes("key", key),
        ...jsonBytes("value", value),
      }));
      return answerWithoutNode({ ...seen(holder), waiters, waiting, revision }, revision);
    },
  };
}

async function planClaim({ remainder, headers, body }: Input): Promise<Plan> {
  const name = lockNameOf(remainder);
  if (headers["idempotency-key"] !== undefined)
    throw badRequest(
      "Idempotency-Key does not apply here; specify a lease instead: a retry with the same lease keeps its place in the queue",
    );
  const fields = new JsonFields(await body.json(), ["lease", "ttl", "value", "wait"]);
  const lockLease = lockLeaseOf(fields);
  const value = checkedValue(fields.bytes("value") ?? new Uint8Array());
  const waitMs = fields.duration("wait", WAIT_MS_MAX, 0) ?? 0;
  return {
    touches: [...touchesOf("read", name), ...touchesOf("write", name)],
    act: async (context) => {
      const { key, token, leaseId, revision } = await claim(context, { name, lockLease, value, waitMs });
      const held = { fencing_token: token, ...jsonBytes("key", key), lease: leaseId };
      return answerWithoutNode({ ...held, fence: fenceText(key, token), revision }, revision);
    },
  };
}

async function planKeep({ remainder, body }: Input): Promise<Plan> {
  const name = lockNameOf(remainder);
  const fields = new JsonFields(await body.json(), ["lease", "value"]);
  const leaseId = fields.need(fields.lease("lease"), "lease");
  const given = fields.bytes("value");
  const value = given === undefined ? undefined : checkedValue(given);
  return {
    touches: [...touchesOf("read", name), ...touchesOf("write", name)],
    act: async ({ client, timing, change }) => {
      const { ttlMs, revision } = await client.keepLeaseAlive(leaseId, timing());
      const key = lockKey(name, leaseId);
      const held = await client
        .lockQueue(name, timing())
        .confirm(key)
        .catch((error: unknown) =>
          Promise.reject(hasCode(error, "lease_not_found") ? notQueued(leaseId) : error),
        );
      // A waiter gets no fencing token. A fence checks only the key's record, so with a token the waiter could write
      // while another client holds the lock.
      const kept = {
        held: held !== undefined,
        fencing_token: held?.token ?? null,
        lease: leaseId,
        ttl_ms: ttlMs,
      };
      const seenAt = held?.revision ?? revision;
      if (value === undefined) return answerWithoutNode({ ...kept, revision: seenAt }, seenAt);
      if (!held) throw new HttpError(409, "fenced", "another client is the holder; nothing was changed");
      const reply = await client.put(key, value, { ...change, leaseId, fence: { key, token: held.token } });
      return json({ ...kept, revision: reply.revision }, reply);
    },
  };
}

function planRelease({ remainder, query, headers }: Input): Plan {
  const name = lockNameOf(remainder);
  const leaseId = query.lease("lease");
  if (leaseId === undefined) throw badRequest("no lease specified; add ?lease=ID");
  const token = query.integer("fencing_token", 1, Number.MAX_SAFE_INTEGER);
  if (token === undefined && headers["idempotency-key"] === undefined)
    throw badRequest(
      "add &fencing_token= with the token that you got for the lock, or send an Idempotency-Key; otherwise a late copy of this request could end a later acquisition",
    );
  return {
    touches: touchesOf("write", name),
    act: async (context) => {
      const reply = await release(context, lockKey(name, leaseId), token);
      if (reply === undefined) throw notQueued(leaseId, token);
      return json({ lease: leaseId, revision: reply.revision }, reply);
    },
  };
}

function notQueued(leaseId: number, token?: number): HttpError {
  return notFound(`lease ${leaseId} is not in this queue${token ? ` with the fencing token ${token}` : ""}`);
}

function lockLeaseOf(fields: JsonFields): LockLease {
  const leaseId = fields.lease("lease");
  const ttlMs = fields.duration("ttl", TTL_MS_MAX, TTL_MS_MIN);
  if (leaseId !== undefined && ttlMs === undefined) return { kind: "lease", leaseId };
  if (ttlMs !== undefined && leaseId === undefined) return { kind: "ttl", ttlMs };
  throw badRequest("specify either a lease that you keep alive, or the ttl of a new one");
}

function touchesOf(access: "read" | "write", name: Uint8Array): Plan["touches"] {
  const { start, end } = queueKeys(name);
  return [{ access, start, end }];
}

/** The response identifies no node, because it combines several replies. */
function answerWithoutNode(value: Readonly<Record<string, unknown>>, revision: number): Answer {
  return plainJson(value, { "Kvd-Revision": `${revision}` });
}
