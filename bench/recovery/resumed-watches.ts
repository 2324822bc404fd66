import type { Contender } from "./contender.ts";

export const WATCHES = 1_000;
const CONNECTIONS = 100;
/** etcd's default limit on the operations of a transaction is 128. */
const TXN_PUTS = 125;
const PATIENT = { timeoutMs: 120_000 };

const rangeOf = (prefix: string) => ({ key: Buffer.from(`${prefix}/`), rangeEnd: Buffer.from(`${prefix}0`) });

/**
 * The time in ms until each of many watches has its event. They have different prefixes, and start at a delete of `keys` other
 * keys, as clients do that reconnect after it. Their connections are already open.
 */
export async function resumeTime({ cluster, connect }: Contender, keys: number): Promise<number> {
  const server = await cluster.follower();
  const admin = connect(server);
  const fill = async (count: number, keyAt: (index: number) => string): Promise<void> => {
    for (let first = 0; first < count; first += TXN_PUTS) {
      const success = Array.from({ length: Math.min(TXN_PUTS, count - first) }, (_, at) => ({
        requestPut: { key: Buffer.from(keyAt(first + at)), value: Buffer.from("v") },
      }));
      await admin.call("KV.Txn", { success }, PATIENT);
    }
  };
  await fill(keys, (index) => `unrelated/${index}`);
  const { header } = await admin.call("KV.DeleteRange", rangeOf("unrelated"), PATIENT);
  await fill(WATCHES, (index) => `host/${index}/config`);
  const clients = Array.from({ length: CONNECTIONS }, () => connect(server));
  for (const client of clients) await client.call("KV.Range", { key: Buffer.from("probe") }, PATIENT);
  const startMs = performance.now();
  const served = Array.from({ length: WATCHES }, async (_, index) => {
    const stream = (clients[index % CONNECTIONS] ?? admin).stream("Watch.Watch", PATIENT);
    stream.send({ createRequest: { ...rangeOf(`host/${index}`), startRevision: header?.revision ?? 0 } });
    for await (const { events } of stream) if (events.length > 0) return;
    throw new Error(`watch ${index} ended without its event`);
  });
  try {
    await Promise.all(served);
    return performance.now() - startMs;
  } finally {
    for (const client of [admin, ...clients]) client.close();
  }
}
