import { join } from "node:path";
import { earlierPlanIn } from "../../../src/cli/shared/settings/new-node.ts";
import { present } from "../../../src/core/base/assert.ts";
import { readNodeKeys } from "../../../src/node/settings/directory-security.ts";
import type { TestCluster } from "../../framework/clusters/test-cluster.ts";

/** Reads the keys of an encrypted cluster of three nodes, and of n4, which the tests add. */
export async function keyProbes(cluster: TestCluster) {
  const client = await cluster.client({ timeoutMs: 60_000 });
  const keysAt = (name: string) => readNodeKeys(join(cluster.dir, name, "keys"));
  const clusterKeys = () =>
    ["n1", "n2", "n3"].map((name) => keysAt(name).clusterKeys.map((bytes) => bytes.toHex()));
  const members = async () => (await client.operator.members()).membership.members;
  const keyOfMember = async (name: string) => (await members()).find((one) => one.name === name)?.key;
  const hasNodeFile = async () =>
    present(earlierPlanIn(join(cluster.dir, "n4.node"))?.keys?.pairs[0], "a key pair").publicKey.toHex() ===
    present(await keyOfMember("n4"), "a member").toHex();

  async function isConnected(): Promise<boolean> {
    const keys = clusterKeys();
    const isAccepted = keys.every(([active = ""]) => keys.every((accepted) => accepted.includes(active)));
    for (const address of cluster.addresses()) await client.operator.watermarkAt(address);
    await client.put("probe", "1");
    return isAccepted;
  }

  return { client, keysAt, clusterKeys, members, keyOfMember, hasNodeFile, isConnected };
}
