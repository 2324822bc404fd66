import { type Client, openClient } from "../../src/client/open.ts";
import type { DevCluster } from "../../src/dev/cluster.ts";

const PUTS_EACH = 20;
const TIMEOUT_MS = 120_000;

export interface CrowdResult {
  /** From the common start until the last client had its first answer. */
  readonly connectedMs: number;
  /** Until every put had ended. */
  readonly doneMs: number;
  /** Clients with a put that failed, or that was not executed exactly once. */
  readonly unserved: number;
  readonly hasKeptLeader: boolean;
}

/** Lets `count` clients, each with its own socket, connect at the same moment and put without a pause. */
export async function sendCrowd(cluster: DevCluster, count: number): Promise<CrowdResult> {
  const open = (): Promise<Client> => openClient({ ...cluster.access, timeoutMs: TIMEOUT_MS });
  const observer = await open();
  const clients = await Promise.all(Array.from({ length: count }, open));
  const leaderBallot = async (): Promise<string | undefined> =>
    (await Promise.all(cluster.addresses().map((address) => observer.status(address)))).find(
      ({ role }) => role === "leader",
    )?.ballot;
  try {
    await observer.put("crowd", "");
    const before = await leaderBallot();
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
    return {
      connectedMs,
      doneMs,
      unserved,
      hasKeptLeader: before !== undefined && (await leaderBallot()) === before,
    };
  } finally {
    for (const client of [observer, ...clients]) client.close();
  }
}
