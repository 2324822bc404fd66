import type { Client } from "../../client/client.ts";
import { SystemClock } from "../../system/io/system-clock.ts";

const NODE_MS = 1_000;

/** The time by the leader's clock, which stamps the changes. A read may need no leader, so any node's is second best. */
export async function clusterTimeOf(client: Client): Promise<Date> {
  const { servedBy } = await client.ping();
  const statusOf = async (name: string | undefined) => {
    const member = client.members.find((one) => one.name === name);
    return member && client.status(member, { timeoutMs: NODE_MS }).catch(() => undefined);
  };
  const { measures } = (await statusOf(client.leader)) ?? (await statusOf(servedBy)) ?? {};
  return new Date(measures?.wallMs ?? new SystemClock().wallMs());
}
