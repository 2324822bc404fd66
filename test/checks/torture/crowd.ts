import { type Client, openClient } from "../../../src/client/open.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";

const PUTS_EACH = 20;
const TIMEOUT_MS = 60_000;

export interface CrowdResult {
  /** From the common start until the last client had its first answer. */
  readonly connectedMs: number;
  /** Until every put had ended. */
  readonly doneMs: number;
  /** Clients with a put that failed, or that was not executed exactly once. */
  readonly unserved: number;
  readonly elections: number;
  /** How often a leader gave up its place because its disk was slow. These are not counted as elections. */
  readonly transfers: number;
}

/** Lets `count` clients, each with its own socket, connect at the same moment and put without a pause. */
export async function sendCrowd(cluster: DevCluster, count: number): Promise<CrowdResult> {
  const open = (): Promise<Client> => openClient({ ...cluster.access, timeoutMs: TIMEOUT_MS });
  const observer = await open();
  const clients = await Promise.all(Array.from({ length: count }, open));
  const sumOf = async (counter: string): Promise<number> =>
    (await Promise.all(cluster.addresses().map((address) => observer.status(address)))).reduce(
      (sum, { counters }) => sum + (counters.get(counter) ?? 0),
      0,
    );
  // Every member counts each move.
  const moves = async () => Math.ceil((await sumOf("lead_moved")) / cluster.addresses().length);
  try {
    await observer.put("crowd", "");
    const before = { candidates: await sumOf("became_candidate"), transfers: await moves() };
    const startMs = performance.now();
    let connectedMs = 0;
    const isServed = async (client: Client, index: number): Promise<boolean> => {
      for (let version = 1; version <= PUTS_EACH; version++) {
        const reply = await client.put(`crowd/${index}`, "value").catch(() => undefined);
        if (reply?.version !== version) return false;
        if (version === 1) connectedMs = performance.now() - startMs;
      }
      return true;
    };
    const unserved = (await Promise.all(clients.map(isServed))).filter((served) => !served).length;
    const doneMs = performance.now() - startMs;
    const transfers = (await moves()) - before.transfers;
    const elections = Math.max(0, (await sumOf("became_candidate")) - before.candidates - transfers);
    return { connectedMs, doneMs, unserved, elections, transfers };
  } finally {
    for (const client of [observer, ...clients]) client.close();
  }
}
