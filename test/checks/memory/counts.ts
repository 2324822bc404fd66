// The counts in the manual's tables of limits. Each is held at its maximum on a cluster of its own.

import type { Client } from "../../../src/client/client.ts";
import { openClient } from "../../../src/client/open.ts";
import {
  AUDIT_ENTRIES_MAX,
  EXPIRIES_MAX,
  KEY_BYTES_MAX,
  LEASE_KEYS_MAX,
  PRINCIPALS_MAX,
  RESULT_BYTES_MAX,
} from "../../../src/core/base/limits.ts";
import { CALLS_MAX } from "../../../src/gateway/etcd/server/limits.ts";
import { WATCHES_MAX } from "../../../src/node/runtime/watches/watches.ts";
import { formatToken, newToken, verifierOf } from "../../../src/system/io/principal-token.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { etcdClientsOf } from "../../framework/clusters/packaged-cluster.ts";
import type { Case } from "./cases.ts";
import { CONNECTIONS, outcomeOf, SERVED, sendersOf, times } from "./senders.ts";

export interface Site {
  readonly cluster: DevCluster;
  readonly admin: Client;
  /** Ends what the clients hold. */
  readonly signal: AbortSignal;
}

export interface Count {
  /** `CASE` or `CASE:INTERFACE`. */
  readonly name: string;
  /** The rows of the manual that it covers. The first states `maximum`. */
  readonly rows: readonly string[];
  readonly maximum: number;
  /** How many one `add` asks for. */
  readonly step: number;
  /** How many share a connection to the gateway, which has to keep them all open. */
  readonly perConnection?: number;
  /** The heap limit of its nodes, if the count depends on it. */
  readonly heapMb?: number;
  /** Adds the items from number `first` on, and resolves to the outcome of each. */
  readonly add: (site: Site, first: number, step: number) => Promise<readonly string[]>;
}

export const WATCHED = "watched";
const ttlMs = 24 * 3_600_000;
const LEASE = 1_000;
/** A principal with fewer clients may exceed the shared limit. */
const CLIENTS_PER_PRINCIPAL = 320;
const WATCHES_PER_STREAM = 20_000;

const nameOf = (at: number, length: number): string => `${at}`.padStart(7, "0").padEnd(length, "k");

/** Sends one request for each item. */
function each(send: (site: Site, at: number) => Promise<unknown>): Count["add"] {
  return (site, first, step) => Promise.all(times(step, (at) => outcomeOf(send(site, first + at))));
}

function keys(length: number, lifetime: { ttlMs: number } | { leaseId: number }): Count["add"] {
  return async ({ admin }, first, step) => {
    if ("leaseId" in lifetime && first === 0) await admin.grantLease({ ...lifetime, ttlMs });
    const outcome = await outcomeOf(
      admin.putAll(times(step, (at) => [nameOf(first + at, length), "", lifetime] as const)),
    );
    return times(step, () => outcome);
  };
}

/** Sends a request of the other cases, whose connections stay open. */
function sent(through: string, forms: Omit<Case, "name">): Count["add"] {
  const send = sendersOf({ name: "", ...forms })[through];
  return async ({ cluster, signal }, _, count) =>
    (await send?.({ cluster, count, isSpread: true, signal, begin: () => {} })) ?? [];
}

async function clientOf({ cluster, signal }: Site, key?: string): Promise<Client> {
  const access = key === undefined ? cluster.access : { key };
  const client = await openClient({
    ...access,
    endpoints: cluster.endpoints().slice(0, 1),
    onlyEndpoints: true,
    timeoutMs: 30_000,
  });
  signal.addEventListener("abort", () => client.close());
  return client;
}

async function newKey({ admin }: Site, at: number): Promise<string> {
  const token = newToken(`user${at}`);
  await admin.createPrincipal(token.id, { role: "read-only", verifier: verifierOf(token) });
  return formatToken(token);
}

/** Resolves at the first item, and discards the others. */
function follow(items: AsyncIterable<unknown>): Promise<void> {
  return new Promise((resolve, reject) => {
    (async () => {
      for await (const _ of items) resolve();
    })().catch(reject);
  });
}

async function addEtcdWatches({ cluster, signal }: Site, _: number, step: number): Promise<string[]> {
  const [etcd] = etcdClientsOf(cluster);
  if (etcd === undefined) return [];
  signal.addEventListener("abort", () => etcd.close());
  const stream = etcd.stream("Watch.Watch");
  for (let at = 0; at < step; at++) stream.send({ createRequest: { key: Buffer.from(WATCHED) } });
  const outcomes: string[] = [];
  const responses = stream[Symbol.asyncIterator]();
  while (outcomes.length < step) {
    const { canceled, cancelReason } = (await responses.next()).value;
    outcomes.push(canceled ? cancelReason : SERVED);
  }
  follow(stream).catch(() => {});
  return outcomes;
}

const EXPIRIES = { rows: ["leases plus expiring keys"], maximum: EXPIRIES_MAX, step: 1_000 };
const HTTP = { rows: ["connections"], maximum: 16_384, step: 128, perConnection: 1 };
const STREAMS = {
  rows: ["Open requests per listener"],
  maximum: CALLS_MAX,
  step: 8 * CONNECTIONS,
  perConnection: 8,
};
const WATCH_STREAM: Omit<Case, "name"> = {
  etcd: () => ({
    method: "Watch.Watch",
    request: { createRequest: { key: Buffer.from(WATCHED) } },
    bytes: 1,
  }),
};

export const COUNTS: readonly Count[] = [
  { name: "leases", ...EXPIRIES, add: each(({ admin }) => admin.grantLease({ ttlMs })) },
  { name: "expiring-short", ...EXPIRIES, add: keys(16, { ttlMs }) },
  { name: "expiring-long", ...EXPIRIES, add: keys(KEY_BYTES_MAX, { ttlMs }) },
  {
    name: "lease-keys",
    rows: ["keys per lease"],
    maximum: LEASE_KEYS_MAX,
    step: 1_000,
    add: keys(KEY_BYTES_MAX, { leaseId: LEASE }),
  },
  {
    name: "principals",
    rows: ["principals plus etcd roles"],
    maximum: PRINCIPALS_MAX,
    step: 100,
    add: each(newKey),
  },
  {
    name: "audit",
    rows: ["audit trail"],
    maximum: AUDIT_ENTRIES_MAX,
    step: 500,
    add: each(async ({ admin }, at) => {
      if (at === 0) await admin.operator.setAuditLimit(AUDIT_ENTRIES_MAX);
      const prefix = nameOf(at, KEY_BYTES_MAX);
      await admin.put(prefix, "");
      await admin.deleteRange({ prefix });
    }),
  },
  {
    name: "results",
    rows: ["results stored for retries"],
    // Each has nearly the largest size, so that they fill 2 GiB before the first expires.
    maximum: 2 ** 31 / RESULT_BYTES_MAX,
    // What Node chooses in a container with the documented memory of a node and its gateway.
    heapMb: 550,
    step: 1_000,
    add: each(({ admin }, at) =>
      admin.put("result", Buffer.alloc(RESULT_BYTES_MAX - 200), {
        previous: true,
        identity: { client: Buffer.from(nameOf(at, 16)), sequence: 1, repeatableMs: 840_000 },
      }),
    ),
  },
  {
    name: "connections:library",
    rows: ["UDP clients per node"],
    maximum: 12_800,
    step: CLIENTS_PER_PRINCIPAL,
    add: async (site, first, step) => {
      const key = await newKey(site, first);
      return each(async () => (await clientOf(site, key)).get(WATCHED))(site, first, step);
    },
  },
  { name: "connections:http", ...HTTP, add: sent("http", { http: () => ({ line: "GET /v1/kv?limit=1" }) }) },
  {
    name: "connections:grpc",
    rows: ["Connections per listener"],
    // The listener of an encrypted cluster has TLS.
    maximum: 3_800,
    step: CONNECTIONS,
    perConnection: 1,
    add: sent("grpc", { etcd: () => ({ method: "KV.Range", request: { key: Buffer.from(WATCHED) } }) }),
  },
  {
    name: "watchers:library",
    rows: [],
    maximum: WATCHES_MAX,
    step: 256,
    add: async (site, first, step) => {
      const client = await clientOf(site);
      return each(({ signal }) => follow(client.watch({ key: WATCHED, progress: true, signal })))(
        site,
        first,
        step,
      );
    },
  },
  {
    name: "watchers:http",
    ...HTTP,
    add: sent("http", {
      http: () => ({ line: `GET /v1/watch?key=${WATCHED}`, accept: "text/event-stream", bytes: 1 }),
    }),
  },
  {
    name: "watchers:grpc",
    rows: ["Watches per listener", "Watches per stream"],
    maximum: 100_000,
    step: WATCHES_PER_STREAM,
    add: addEtcdWatches,
  },
  { name: "streams:grpc", ...STREAMS, add: sent("grpc", WATCH_STREAM) },
  { name: "streams:json", ...STREAMS, add: sent("json", WATCH_STREAM) },
];

const SIZE = "the size of one item, not a count";
const TIME = "a time";
const FILE = "only a command-line tool reads it";
const SHARDS = "sharding.md exempts shard groups from the caps, and --groups measures them";

/** For each other row of the tables, the cases that reach it, or why it needs none. */
export const OTHER_ROWS: Readonly<Record<string, readonly string[] | string>> = {
  key: ["put"],
  value: ["put"],
  TTL: TIME,
  "request or response size": ["put-all", "range-keys"],
  deadline: TIME,
  "comparisons and operations": ["txn-puts"],
  "transaction nesting": SIZE,
  "keys changed, excluding range deletes": ["put-all"],
  "ranges that a transaction compares and reads": ["txn-reads", "txn-range"],
  "ranges that a transaction deletes": ["txn-delete"],
  "stored values used": ["txn-appends"],
  members: "the caps are checked for three nodes",
  "member ids": "a range of numbers",
  "groups besides the root group": SHARDS,
  "sharded prefixes": "at most 4 KiB in all",
  "settings, cluster or context file": SIZE,
  "transaction file": FILE,
  "scenario file": FILE,
  "packet capture": FILE,
  "recorder capture": FILE,
  "JSON lines import": FILE,
  "other imports": FILE,
  "source of `apply`": FILE,

  protocol: "no quantity",
  "URL and headers": SIZE,
  body: TIME,
  "concurrent bodies over 64 KiB": ["put"],
  "`/kv/set-multi`": ["put-all"],
  "JSON nesting": SIZE,
  "JSON values per transaction": SIZE,
  "idle connection": TIME,
  "responses up to 64 KiB": ["lease-keep-alive"],
  "responses up to 1 MiB": "the rule of the larger responses, with less room",
  "larger responses": ["get", "get-zeros", "range-keys"],
  "one response": ["range-values"],
  "clients, larger responses and request bodies together": ["watchers:http", "streams:grpc", "watch"],
  "request bodies over 4 KiB": ["put", "txn-puts"],

  "Operations per transaction list": ["txn-puts"],
  "Values in the ranges that a transaction compares or deletes": ["txn-delete"],
  "Stored values that a transaction compares or keeps": ["txn-appends"],
  "gRPC request": ["put"],
  "JSON request": ["put"],
  "gRPC requests over 128 KiB in transit, per principal": ["put"],
  "Memory for connections, streams, requests and responses": ["streams:grpc", "put", "range-values"],
  "Time to send a request, or to read 512 KiB of a response": TIME,
  Permissions: "512 KiB in all",
  "User name": SIZE,
  Password: SIZE,
  "Range response, except `RangeStream`": ["range-values", "range-sorted"],
  "Other responses": ["txn-reads", "txn-delete"],
  "Events per revision": SIZE,
};
