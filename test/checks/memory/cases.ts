import type { Client } from "../../../src/client/client.ts";
import {
  KEY_BYTES_MAX,
  SLOT_KEYS_MAX,
  TXN_OPERATIONS_MAX,
  VALUE_BYTES_MAX,
} from "../../../src/core/base/limits.ts";
import type { Operation } from "../../../src/core/kv/command.ts";
import { ownerOf } from "../../../src/core/kv/shards/map.ts";
import type { MethodName, RequestOf } from "../../../src/system/etcd-protocol/grpc-client.ts";

export interface HttpRequest {
  /** Such as `GET /v1/kv`. */
  readonly line: string;
  readonly body?: string | Uint8Array;
  readonly accept?: string;
  /** A stream without an end counts as served once it has sent this many bytes. */
  readonly bytes?: number;
}

export interface EtcdRequest extends Pick<HttpRequest, "bytes"> {
  readonly method: MethodName;
  readonly request: object;
}

/** The largest form of a request, on each interface that has it. The etcd form is sent as gRPC and as JSON. */
export interface Case {
  readonly name: string;
  /** Runs before each round. */
  readonly prepare?: (admin: Client) => Promise<unknown>;
  /** Runs a second after a round has begun. */
  readonly meanwhile?: (admin: Client) => Promise<unknown>;
  readonly library?: (client: Client, options: { readonly signal: AbortSignal }) => Promise<unknown>;
  readonly http?: () => HttpRequest;
  readonly etcd?: () => EtcdRequest;
  /** Set if the etcd method has no JSON route. */
  readonly isGrpcOnly?: true;
}

const TEXT = "x".repeat(VALUE_BYTES_MAX);
const VALUE = Buffer.from(TEXT);
/** JSON takes six characters for each of these bytes. */
const ZEROS = Buffer.alloc(VALUE_BYTES_MAX);
const LONG_KEY = "k".repeat(KEY_BYTES_MAX);
const LEASE = 1_000;
/** The values that fit into the largest etcd range, the largest range delete of a transaction, and the largest slot. */
const [LISTED, DELETED, APPENDED] = [170, 42, 15];
/** With its key, this fills a request of 10,000 keys. */
const SHORT_VALUE = "x".repeat(370);

const keys = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `${prefix}${at}`);
const range = (prefix: string) => ({ key: Buffer.from(`${prefix}/`), rangeEnd: Buffer.from(`${prefix}0`) });
const post = (path: string, body: object): HttpRequest => ({
  line: `POST ${path}`,
  body: JSON.stringify(body),
});
const etcd = <Name extends MethodName>(method: Name, request: RequestOf<Name>): EtcdRequest => ({
  method,
  request,
});
const MANY = keys("many/", SLOT_KEYS_MAX).map((key) => [key, SHORT_VALUE] as const);

/** Stores the keys, unless they all exist. */
function stored(prefix: string, count: number, value: Uint8Array = VALUE) {
  return async (admin: Client): Promise<void> => {
    if ((await admin.count({ prefix })).count === count) return;
    for (const key of keys(prefix, count)) await admin.put(key, value);
  };
}

const storeMany = (admin: Client) => admin.putAll(MANY);
const grant = (admin: Client) =>
  admin.grantLease({ leaseId: LEASE, ttlMs: 3_600_000 }).catch(() => undefined);

/** The revision before the last `rewrite`. */
let since = 0;

async function rewrite(admin: Client): Promise<void> {
  since = (await admin.put("changing", VALUE)).revision;
  for (let count = 0; count < 4; count++) await admin.put("changing", VALUE.with(0, 0x30 + count));
}

async function first(items: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of items) return;
  throw new Error("aborted");
}

const FIXED = "has a fixed size of a few bytes, and only an operator or the cluster sends it";
const SHARDS =
  "only the cluster or an operator sends it, one at a time; `npm run check -- reshard` moves shards";
const ACCESS = "only an admin sends it, and PRINCIPALS_MAX and GRANTS_BYTES_MAX bound all that it stores";

/** The cases of each operation, or why it needs none. */
const WRITES: Record<Operation["kind"], readonly Case[] | string> = {
  put: [
    {
      name: "put",
      library: (client, options) => client.put(LONG_KEY, VALUE, { ...options, previous: true }),
      http: () => ({ line: `PUT /v1/kv/${LONG_KEY}?prev=true`, body: VALUE }),
      etcd: () => etcd("KV.Put", { key: Buffer.from(LONG_KEY), value: VALUE.subarray(4096), prevKv: true }),
    },
  ],
  delete: [
    {
      name: "delete",
      prepare: stored("gone/", 1),
      library: (client, options) => client.delete("gone/0", { ...options, previous: true }),
      http: () => ({ line: "DELETE /v1/kv/gone/0?prev=true" }),
      etcd: () => etcd("KV.DeleteRange", { key: Buffer.from("gone/0"), prevKv: true }),
    },
  ],
  "delete-range": [
    {
      name: "delete-range",
      prepare: storeMany,
      library: (client, options) =>
        client.deleteRange({ ...options, prefix: "many/", expectedCount: SLOT_KEYS_MAX }),
      http: () => ({ line: `DELETE /v1/kv?prefix=many/&confirm=${SLOT_KEYS_MAX}` }),
    },
  ],
  "clear-range": [
    {
      name: "clear-range",
      prepare: storeMany,
      library: (client, options) => client.deleteRange({ ...options, prefix: "many/" }),
      etcd: () => etcd("KV.DeleteRange", range("many")),
    },
  ],
  "put-all": [
    {
      name: "put-all",
      library: (client, options) => client.putAll(MANY, options),
      http: () => post("/kv/set-multi", Object.fromEntries(MANY)),
    },
  ],
  modify: [
    {
      name: "modify",
      prepare: stored("swapped/", 1),
      library: (client, options) =>
        client.modify("swapped/0", { op: "cas", expected: VALUE, argument: VALUE }, options),
      http: () => post("/kv/rmw", { key: "swapped/0", op: "cas", expected: TEXT, new: TEXT }),
    },
  ],
  txn: [
    {
      name: "txn-reads",
      prepare: stored("pair/", 2),
      library: (client, options) => client.txn({ do: keys("pair/", 2).map((get) => ({ get })) }, options),
      http: () => post("/v1/batch", { operations: keys("pair/", 2).map((key) => ({ op: "get", key })) }),
      etcd: () =>
        etcd("KV.Txn", { success: Array.from({ length: 28 }, () => ({ requestRange: range("pair") })) }),
    },
    {
      name: "txn-range",
      prepare: stored("pair/", 2),
      library: (client, options) => client.txn({ do: [{ range: { prefix: "pair/" } }] }, options),
      http: () => post("/v1/batch", { operations: [{ op: "range", prefix: "pair/" }] }),
    },
    {
      name: "txn-puts",
      library: (client, options) =>
        client.txn(
          { do: keys("txn/", TXN_OPERATIONS_MAX).map((put) => ({ put, value: VALUE.subarray(0, 4096) })) },
          options,
        ),
      http: () =>
        post("/v1/batch", {
          operations: keys("txn/", TXN_OPERATIONS_MAX).map((key) => ({
            op: "put",
            key,
            value: TEXT.slice(0, 4096),
          })),
        }),
      etcd: () =>
        etcd("KV.Txn", {
          success: keys("txn/", 128).map((key) => ({
            requestPut: { key: Buffer.from(key), value: VALUE.subarray(0, 12_000), prevKv: true },
          })),
        }),
    },
    {
      name: "txn-appends",
      prepare: stored("log/", APPENDED, VALUE.subarray(10_000)),
      library: (client, options) =>
        client.txn(
          { do: keys("log/", APPENDED).map((modify) => ({ modify, op: "append", argument: "x" })) },
          options,
        ),
      http: () =>
        post("/v1/batch", {
          operations: keys("log/", APPENDED).map((key) => ({ op: "append", key, arg: "x" })),
        }),
    },
    {
      name: "txn-delete",
      prepare: stored("deleted/", DELETED),
      library: (client, options) => client.txn({ do: [{ deletePrefix: "deleted/" }] }, options),
      etcd: () => etcd("KV.DeleteRange", { ...range("deleted"), prevKv: true }),
    },
  ],
  touch: [
    {
      name: "touch",
      prepare: stored("touched/", 1),
      library: (client, options) => client.touch("touched/0", 3_600_000, options),
      http: () => ({ line: "PATCH /v1/kv/touched/0", body: '{"ttl":"1h"}' }),
    },
  ],
  "lease-grant": [
    {
      name: "lease-grant",
      library: (client, options) => client.grantLease({ ...options, ttlMs: 5_000 }),
      http: () => post("/v1/leases", { ttl: "5s" }),
      etcd: () => etcd("Lease.LeaseGrant", { TTL: 5 }),
    },
  ],
  "lease-keep-alive": [
    {
      name: "lease-keep-alive",
      prepare: grant,
      library: (client, options) => client.keepLeaseAlive(LEASE, options),
      http: () => ({ line: `POST /v1/leases/${LEASE}/keepalive` }),
      etcd: () => ({ ...etcd("Lease.LeaseKeepAlive", { ID: BigInt(LEASE) }), bytes: 1 }),
    },
  ],
  "lease-revoke": [
    {
      name: "lease-revoke",
      prepare: (admin) =>
        grant(admin).then(() => admin.putAll(MANY.map((entry) => [...entry, { leaseId: LEASE }] as const))),
      library: (client, options) => client.revokeLease(LEASE, options),
      http: () => ({ line: `DELETE /v1/leases/${LEASE}` }),
      etcd: () => etcd("Lease.LeaseRevoke", { ID: BigInt(LEASE) }),
    },
  ],
  compact: [
    { name: "compact", prepare: rewrite, library: (client, options) => client.compact(since, options) },
  ],
  "raise-floor": [
    {
      name: "raise-floor",
      prepare: rewrite,
      library: (client, options) => client.raiseFloor(since, options),
      etcd: () => etcd("KV.Compact", { revision: since }),
    },
  ],
  "principal-create": ACCESS,
  "principal-rotate": ACCESS,
  "principal-revoke": ACCESS,
  "change-access": ACCESS,
  "change-map": SHARDS,
  "move-step": SHARDS,
  "delete-shards": SHARDS,
  "repair-map": SHARDS,
  configure: FIXED,
  "advance-revision": FIXED,
  "audit-note": FIXED,
  "limit-audit": FIXED,
  "note-backup": FIXED,
  "retire-backup": FIXED,
  "reset-time": FIXED,
  "finish-upgrade": FIXED,
  "set-leader-policy": FIXED,
};

const READS: readonly Case[] = [
  {
    name: "get",
    prepare: stored("pair/", 2),
    library: (client, options) => client.get("pair/0", options),
    http: () => ({ line: "GET /v1/kv/pair/0" }),
    etcd: () => etcd("KV.Range", { key: Buffer.from("pair/0") }),
  },
  { name: "get-zeros", prepare: stored("zeros/", 1, ZEROS), http: () => ({ line: "GET /v1/kv/zeros/0" }) },
  {
    name: "range-keys",
    prepare: storeMany,
    library: (client, options) =>
      client.range({ ...options, prefix: "many/", limit: SLOT_KEYS_MAX, bytesMax: 2 ** 22 }),
    http: () => ({ line: `GET /v1/kv?prefix=many/&limit=${SLOT_KEYS_MAX}&max_bytes=${2 ** 22}` }),
    etcd: () => etcd("KV.Range", range("many")),
  },
  {
    name: "range-values",
    prepare: stored("list/", LISTED),
    http: () => ({ line: "GET /v1/kv?prefix=list/", accept: "application/x-ndjson" }),
    etcd: () => etcd("KV.Range", range("list")),
  },
  {
    name: "range-stream",
    prepare: stored("list/", LISTED),
    etcd: () => etcd("KV.RangeStream", range("list")),
    isGrpcOnly: true,
  },
  {
    name: "range-sorted",
    prepare: stored("list/", LISTED),
    etcd: () =>
      etcd("KV.Range", { ...range("list"), sortTarget: "MOD", sortOrder: "DESCEND", limit: DELETED - 1 }),
  },
  {
    name: "history",
    prepare: rewrite,
    library: (client, options) => first(client.history("changing", options)),
    http: () => ({ line: "GET /v1/kv/changing/history" }),
  },
  { name: "diff", prepare: rewrite, http: () => ({ line: `GET /v1/diff?key=changing&from=${since}` }) },
  {
    name: "watch-past",
    prepare: rewrite,
    library: (client, options) =>
      first(client.watch({ ...options, key: "changing", from: since, previous: true })),
    http: () => ({ line: `GET /v1/watch?key=changing&from=${since}&prev=true` }),
    etcd: () => ({
      ...etcd("Watch.Watch", {
        createRequest: { key: Buffer.from("changing"), startRevision: since, prevKv: true },
      }),
      bytes: VALUE_BYTES_MAX,
    }),
  },
  {
    name: "watch",
    meanwhile: rewrite,
    library: (client, options) => first(client.watch({ ...options, key: "changing", previous: true })),
    http: () => ({
      line: "GET /v1/watch?key=changing&prev=true",
      accept: "text/event-stream",
      bytes: VALUE_BYTES_MAX,
    }),
    etcd: () => ({
      ...etcd("Watch.Watch", { createRequest: { key: Buffer.from("changing"), prevKv: true } }),
      bytes: VALUE_BYTES_MAX,
    }),
  },
];

export const CASES: readonly Case[] = [
  ...Object.values(WRITES).flatMap((cases) => (typeof cases === "string" ? [] : cases)),
  ...READS,
];

const SHARDED = "sharded/";

/** Spreads a prefix over the groups, and returns the prefix of one tag in each. */
export async function shard(admin: Client, groups: number): Promise<readonly string[]> {
  await admin.shards.spread(SHARDED, groups);
  const map = await admin.shards.settled();
  const tags = keys(`${SHARDED}{`, 10_000).map((tag) => `${tag}}/`);
  return [...new Map(tags.map((tag) => [ownerOf(map, Buffer.from(tag)), tag])).values()];
}

/** The heaviest cases, whose requests go to the groups in turn. The etcd API has no shards. */
export function shardedCases(tags: readonly string[]): readonly Case[] {
  let sent = 0;
  const next = (name: string): string => `${tags[sent++ % tags.length]}${name}`;
  const storedInEach = (name: string, count: number, value?: Uint8Array) => async (admin: Client) => {
    for (const tag of tags) await stored(`${tag}${name}`, count, value)(admin);
  };
  return [
    {
      name: "put",
      library: (client, options) => client.put(next("put"), VALUE, { ...options, previous: true }),
    },
    {
      name: "put-all",
      library: (client, options) =>
        client.putAll(
          keys(next(""), SLOT_KEYS_MAX).map((key) => [key, SHORT_VALUE.slice(key.length)] as const),
          options,
        ),
    },
    {
      name: "txn-reads",
      prepare: storedInEach("pair/", 2),
      library: (client, options) =>
        client.txn({ do: keys(next("pair/"), 2).map((get) => ({ get })) }, options),
    },
    {
      name: "txn-appends",
      prepare: storedInEach("log/", APPENDED, VALUE.subarray(10_000)),
      library: (client, options) =>
        client.txn(
          { do: keys(next("log/"), APPENDED).map((modify) => ({ modify, op: "append", argument: "x" })) },
          options,
        ),
    },
    {
      name: "txn-delete",
      prepare: storedInEach("deleted/", DELETED),
      library: (client, options) => client.txn({ do: [{ deletePrefix: next("deleted/") }] }, options),
    },
    {
      name: "range",
      // These keys sort first in their tag, so each group fills its page.
      prepare: storedInEach("!/", 3),
      library: (client, options) => client.range({ ...options, prefix: SHARDED, bytesMax: 2 ** 22 }),
      http: () => ({ line: `GET /v1/kv?prefix=${SHARDED}&max_bytes=${2 ** 22}` }),
    },
  ];
}
