import type { GrpcClient, RequestOf } from "../../src/system/etcd-protocol/grpc-client.ts";
import type { RangeResponse } from "../../src/system/etcd-protocol/messages.generated.ts";
import { batchesOf, type Driver, eventsOf, inLanes, PAGE_KEYS, TTL_SECONDS } from "./driver.ts";

/** etcd's default limit on the operations of a transaction is 128. */
export const TXN_PUTS = 125;

/** A prefix ends in a slash. Anything else names one key. */
export function rangeOf(name: string) {
  return {
    key: Buffer.from(name),
    ...(name.endsWith("/") && { rangeEnd: Buffer.from(`${name.slice(0, -1)}0`) }),
  };
}

export function putsOf(keys: readonly string[], text: string, lease = 0n) {
  const value = Buffer.from(text);
  return keys.map((key) => ({ requestPut: { key: Buffer.from(key), value, lease } }));
}

/** Reads pages of one revision, as Kubernetes does, and returns the bytes of their values. */
async function listInPages(
  read: (request: RequestOf<"KV.Range">) => Promise<RangeResponse>,
  prefix: string,
  revision = 0,
): Promise<number> {
  const request = { ...rangeOf(prefix), revision, limit: PAGE_KEYS };
  for (let bytes = 0; ;) {
    const { kvs, more, header } = await read(request);
    for (const { value } of kvs) bytes += value.length;
    if (!more) return bytes;
    request.key = Buffer.concat([kvs.at(-1)?.key ?? Buffer.of(), Buffer.of(0)]);
    request.revision ||= header?.revision ?? 0;
  }
}

/** The same client serves kvd's etcd API and etcd. It takes over the connection. */
export function etcdDriver(client: GrpcClient) {
  const range = (request: RequestOf<"KV.Range">) => client.call("KV.Range", request);
  const rangeStream = async (request: RequestOf<"KV.Range">): Promise<RangeResponse> => {
    const stream = client.stream("KV.RangeStream");
    stream.send(request);
    stream.end();
    const parts: RangeResponse[] = [];
    for await (const { rangeResponse } of stream) if (rangeResponse) parts.push(rangeResponse);
    return parts.reduce((earlier, part) => ({ ...part, kvs: [...earlier.kvs, ...part.kvs] }));
  };
  const grant = async () => (await client.call("Lease.LeaseGrant", { TTL: TTL_SECONDS })).ID;
  return {
    get: async (key, revision = 0) => (await range({ ...rangeOf(key), revision })).kvs[0]?.value.length ?? 0,
    list: (prefix, revision?) => listInPages(range, prefix, revision),
    stream: (prefix, revision?) => listInPages(rangeStream, prefix, revision),
    count: async (prefix, revision = 0) =>
      (await range({ ...rangeOf(prefix), revision, countOnly: true })).count,
    async *watch(prefix, startRevision) {
      const stream = client.stream("Watch.Watch");
      stream.send({ createRequest: { ...rangeOf(prefix), startRevision } });
      for await (const { events } of stream) yield events.length;
    },
    put: (key, value) => client.call("KV.Put", { ...rangeOf(key), value: Buffer.from(value) }),
    delete: (key) => client.call("KV.DeleteRange", rangeOf(key)),
    txn: (keys, value) =>
      client.call("KV.Txn", {
        compare: [{ ...rangeOf(keys[0] ?? ""), target: "MOD", modRevision: 0 }],
        success: putsOf(keys, value),
      }),
    import: (keys, value, hasTtl) =>
      inLanes(batchesOf(keys, TXN_PUTS), 1, async (batch) =>
        client.call("KV.Txn", { success: putsOf(batch, value, hasTtl ? await grant() : 0n) }),
      ),
    deleteRange: (prefix) => client.call("KV.DeleteRange", rangeOf(prefix)),
    compact: (revision) => client.call("KV.Compact", { revision }),
    leases: async () => (await client.call("Lease.LeaseLeases", {})).leases.length,
    grant,
    renew: async (lease) => (await client.call("Lease.LeaseKeepAlive", { ID: BigInt(lease) })).TTL,
    revoke: (lease) => client.call("Lease.LeaseRevoke", { ID: BigInt(lease) }),
    async lock(name, whileHeld) {
      const lease = await grant();
      const { key } = await client.call("Lock.Lock", { name: Buffer.from(name), lease });
      whileHeld();
      await client.call("Lock.Unlock", { key });
      await client.call("Lease.LeaseRevoke", { ID: lease });
    },
    close: () => client.close(),
  } satisfies Driver;
}

/** Gives a client of etcd the nearest equivalents of operations that only kvd has. */
export function withEquivalents(driver: Driver & Required<Pick<Driver, "list" | "watch">>): Driver {
  return {
    ...driver,
    stream: driver.list,
    export: driver.list,
    history: (key, from, changes) => eventsOf(driver.watch(key, from), changes),
  };
}
