import { openClient } from "../../src/client/open.ts";
import { present } from "../../src/core/base/assert.ts";
import type { Kvd } from "../systems/kvd.ts";
import {
  batchesOf,
  type Driver,
  inLanes,
  PAGE_KEYS,
  PATIENCE_SECONDS,
  sumOf,
  TTL_SECONDS,
} from "./driver.ts";

const ttlMs = 1000 * TTL_SECONDS;
const asOf = (revision?: number) => (revision === undefined ? {} : { revision });

export async function libraryDriver({ addresses, keyFile }: Kvd): Promise<Driver> {
  const client = await openClient({
    endpoints: addresses,
    keyFile: present(keyFile, "the nodes are encrypted"),
    timeoutMs: 1000 * PATIENCE_SECONDS,
  });
  return {
    get: async (key, revision) => (await client.get(key, asOf(revision))).record?.value.length ?? 0,
    list: (prefix, revision) =>
      sumOf(client.scan({ prefix, ...asOf(revision) }), ({ record }) => record.value.length),
    count: async (prefix, revision) => (await client.count({ prefix, ...asOf(revision) })).count,
    usage: async (prefix) => (await client.usage({ prefix })).keys,
    diff: async (prefix, from) => sumOf(await client.diff({ prefix, from })),
    history: (key) => sumOf(client.history(key)),
    async *watch(prefix, from) {
      const watch = client.watch({ prefix, from, progress: true });
      for await (const { kind } of watch) yield Number(kind !== "progress");
    },
    put: (key, value) => client.put(key, value),
    delete: (key) => client.delete(key),
    increment: (key) => client.modify(key, { op: "incr", argument: 1 }),
    touch: (key) => client.touch(key, ttlMs),
    txn: (keys, value) =>
      client.txn({ if: [{ key: keys[0] ?? "", revision: 0 }], do: keys.map((put) => ({ put, value })) }),
    import: (keys, value, hasTtl) =>
      inLanes(batchesOf(keys, PAGE_KEYS), 1, (batch) =>
        client.putAll(batch.map((key) => [key, value, hasTtl ? { ttlMs } : {}])),
      ),
    deleteRange: (prefix) => client.deleteRange({ prefix }),
    restore: async (prefix, from) => sumOf((await client.restore({ prefix, from })).apply()),
    compact: (revision) => client.compact(revision),
    async leases() {
      for (let count = 0, from = 1; ;) {
        const { leases, more } = await client.leases({ from });
        count += leases.length;
        from = (leases.at(-1)?.id ?? 0) + 1;
        if (!more) return count;
      }
    },
    grant: () => client.grantLease({ ttlMs }),
    renew: async (lease) => (await client.keepLeaseAlive(lease)).ttlMs / 1000,
    revoke: (lease) => client.revokeLease(lease),
    async lock(name, whileHeld) {
      const lock = await client.lock(name, { ttlMs });
      whileHeld();
      await lock.release();
    },
    close: () => client.close(),
  };
}
