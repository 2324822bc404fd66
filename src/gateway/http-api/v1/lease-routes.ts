import type { LeasesPage } from "../../../client/replies.ts";
import { hasCode } from "../../../core/base/errors.ts";
import { LEASES_PAGE_MAX, TTL_MS_MAX, TTL_MS_MIN } from "../../../core/base/limits.ts";
import { utf8Text } from "../../../core/base/text/utf8.ts";
import { parseLeaseId } from "../../../core/kv/lease-id.ts";
import { json } from "../http/answer.ts";
import {
  CHANGE_PARAMETERS,
  keptInLinks,
  READ_PARAMETERS,
  readParametersOf,
} from "../http/common-parameters.ts";
import { badRequest, HttpError } from "../http/http-error.ts";
import { JsonFields } from "../http/json-fields.ts";
import type { Input, Plan, Route } from "../http/route.ts";
import { BASE64, COUNT, FLAG, jsonContent, LEASE_ID, list, object, orNull, TEXT } from "../http/schemas.ts";

const BODY_BYTES_MAX = 4 * 1024;
const IDS = { min: 1, max: Number.MAX_SAFE_INTEGER } as const;
const PATH = { id: "the lease's id" };
const ABSENT = jsonContent("no such lease", object({}));
const LEASE = { id: COUNT, ttl_ms: COUNT, time_left_ms: COUNT, key_count: COUNT, "etcd_id?": TEXT } as const;
const KEYS = list({ anyOf: [TEXT, object({ key_b64: BASE64 })] });
const GRANTED = object({ id: COUNT, ttl_ms: COUNT, revision: COUNT });
const TAG = "leases";

/** `/v1/leases`, `/v1/leases/{id}` and `/v1/leases/{id}/keepalive`. */
export const LEASE_ROUTES: readonly Route[] = [
  {
    method: "GET",
    path: "/v1/leases",
    access: "read",
    parameters: [
      { name: "from", kind: "integer", ...IDS, describe: "the lowest lease id to return" },
      {
        name: "limit",
        kind: "integer",
        min: 1,
        max: LEASES_PAGE_MAX,
        describe: "the maximum number of leases to return; 1,000 by default",
      },
      ...keptInLinks(READ_PARAMETERS),
    ],
    document: {
      tag: TAG,
      summary: "Lists leases, sorted by id.",
      replies: {
        200: jsonContent(
          "a page of results, with a link to the next page",
          object({
            leases: list(object(LEASE)),
            count: COUNT,
            more: FLAG,
            revision: COUNT,
            next: orNull(TEXT),
          }),
        ),
      },
    },
    plan: planList,
  },
  {
    method: "POST",
    path: "/v1/leases",
    access: "write",
    parameters: CHANGE_PARAMETERS,
    bodyBytesMax: BODY_BYTES_MAX,
    document: {
      tag: TAG,
      summary: "Grants a lease; the cluster assigns an id if none is specified.",
      body: {
        describe: "the time to live, reset by each keep-alive",
        content: { "application/json": object({ ttl: TEXT, "id?": LEASE_ID }) },
      },
      replies: {
        201: jsonContent("granted", GRANTED),
        409: jsonContent("the id is already in use", object({})),
      },
    },
    plan: planGrant,
  },
  {
    method: "GET",
    path: "/v1/leases/:id",
    access: "read",
    parameters: READ_PARAMETERS,
    document: {
      tag: TAG,
      summary: "Returns a lease, with the names of its keys.",
      path: PATH,
      replies: { 200: jsonContent("the lease", object({ ...LEASE, keys: KEYS })), 404: ABSENT },
    },
    plan: planShow,
  },
  {
    method: "DELETE",
    path: "/v1/leases/:id",
    access: "write",
    parameters: CHANGE_PARAMETERS,
    bodyBytesMax: BODY_BYTES_MAX,
    document: {
      tag: TAG,
      summary:
        "Revokes a lease and deletes its keys; when more is true, the remaining keys are deleted right afterwards.",
      path: PATH,
      replies: {
        200: jsonContent("ended", object({ deleted: COUNT, more: FLAG, revision: COUNT })),
        404: ABSENT,
      },
    },
    plan: planRevoke,
  },
  ...(["POST", "PUT"] as const).map(
    (method): Route => ({
      method,
      path: "/v1/leases/:id/keepalive",
      access: "write",
      parameters: CHANGE_PARAMETERS,
      bodyBytesMax: BODY_BYTES_MAX,
      document: {
        tag: TAG,
        summary: "Renews the lease for its full time to live.",
        path: PATH,
        replies: { 200: jsonContent("renewed; the lease expires in ttl_ms", GRANTED), 404: ABSENT },
      },
      plan: planKeepAlive,
    }),
  ),
];

function planList({ query }: Input): Plan {
  const from = query.integer("from", IDS.min, IDS.max);
  const limit = query.integer("limit", 1, LEASES_PAGE_MAX);
  const wanted = { ...(from === undefined ? {} : { from }), ...(limit === undefined ? {} : { limit }) };
  return {
    // Leases are not keys. The client library decides which ones a principal may see.
    touches: [],
    act: async ({ client, read }) => {
      const page = await client.leases({ ...read("linearizable"), ...wanted });
      const leases = page.leases.map(leaseFields);
      const { more, revision } = page;
      const next = more
        ? nextLink(page, { ...(limit && { limit: `${limit}` }), ...readParametersOf(query) })
        : null;
      return json({ leases, count: leases.length, more, revision, next }, page);
    },
  };
}

function nextLink({ leases }: LeasesPage, kept: Readonly<Record<string, string>>): string | null {
  const last = leases.at(-1);
  if (last === undefined) return null;
  return `/v1/leases?${new URLSearchParams({ from: `${last.id + 1}`, ...kept })}`;
}

async function planGrant({ body }: Input): Promise<Plan> {
  const fields = new JsonFields(await body.json(), ["ttl", "id"]);
  const ttlMs = fields.need(fields.duration("ttl", TTL_MS_MAX, TTL_MS_MIN), "ttl");
  const leaseId = fields.integer("id", IDS.min, IDS.max);
  const named = leaseId === undefined ? {} : { leaseId };
  return {
    touches: [],
    act: async ({ client, change }) => {
      const reply = await client.grantLease({ ...change, ttlMs, ...named });
      return json({ id: reply.leaseId, ttl_ms: reply.ttlMs, revision: reply.revision }, reply, 201);
    },
  };
}

function planShow({ segments }: Input): Plan {
  const id = leaseId(segments);
  return {
    touches: [],
    act: async ({ client, read }) => {
      const reply = await client.lease(id, read("linearizable"));
      const { lease } = reply;
      if (lease === undefined) throw new HttpError(404, "lease_not_found", `lease ${id} not found`);
      const keys = lease.keys.map((key) => utf8Text(key) ?? { key_b64: key.toBase64() });
      return json({ ...leaseFields(lease), keys }, reply);
    },
  };
}

function planRevoke({ segments, headers }: Input): Plan {
  const id = leaseId(segments);
  return {
    touches: [],
    act: async ({ client, change, timing }) => {
      // A node that was frozen may not know yet that the client has left, and granted this id again. A read gives it time to notice.
      if (headers["idempotency-key"] === undefined)
        await client.lease(id, timing()).catch((error: unknown) => {
          if (!hasCode(error, "forbidden") && !hasCode(error, "lease_not_found")) throw error;
        });
      const reply = await client.revokeLease(id, change);
      return json({ deleted: reply.count, more: reply.more, revision: reply.revision }, reply);
    },
  };
}

function planKeepAlive({ segments }: Input): Plan {
  const id = leaseId(segments);
  return {
    touches: [],
    act: async ({ client, change }) => {
      const reply = await client.keepLeaseAlive(id, change);
      return json({ id: reply.leaseId, ttl_ms: reply.ttlMs, revision: reply.revision }, reply);
    },
  };
}

function leaseId(segments: Input["segments"]): number {
  const text = segments["id"] ?? "";
  const id = parseLeaseId(text)?.leaseId ?? 0;
  if (id > 0) return id;
  throw badRequest(`'${text.slice(0, 40)}' is not a lease id: expected a positive integer`);
}

function leaseFields(lease: LeasesPage["leases"][number]): Readonly<Record<string, unknown>> {
  const { id, ttlMs, timeLeftMs, keyCount, wideLeaseId } = lease;
  return {
    id,
    ...(wideLeaseId && { etcd_id: wideLeaseId }),
    ttl_ms: ttlMs,
    time_left_ms: timeLeftMs,
    key_count: keyCount,
  };
}
