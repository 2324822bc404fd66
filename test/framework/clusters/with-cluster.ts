import type { Client } from "../../../src/client/client.ts";
import { openClient } from "../../../src/client/open.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { tempDirectory, withScope } from "../scope.ts";

/** Tests share a few cores, so a request can take many times the default timeout of five seconds. */
export const PATIENT = { timeoutMs: 60_000 };

/** A temporary directory, removed afterwards. */
export function withDirectory(use: (directory: string) => Promise<void>): Promise<void> {
  return withScope((scope) => use(tempDirectory(scope)));
}

/** A client of the cluster, closed afterwards. */
export async function withClient(
  cluster: Pick<DevCluster, "addresses"> & Partial<Pick<DevCluster, "access">>,
  use: (client: Client) => Promise<void>,
): Promise<void> {
  const client = await openClient({
    endpoints: cluster.access?.endpoints ?? cluster.addresses(),
    ...PATIENT,
  });
  try {
    await use(client);
  } finally {
    client.close();
  }
}
