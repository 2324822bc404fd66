import t from "tap";
import { keyText } from "../../../src/core/kv/key-text.ts";
import { awaitMoves } from "../../../src/lab/shards/recovery.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";

t.test("only takes plain revisions wherever from does", async (t) => {
  const { cluster, client, ended } = virtualCluster(3);
  await ended(client.shards.spread("p/", 1));
  await awaitMoves(cluster);
  const { revision: from } = await ended(client.put("p/a", "old"));
  const { revision } = await ended(client.put("p/a", "new"));
  await ended(client.put("p/b", "new"));
  async function planned(only: string): Promise<string[]> {
    const keys: string[] = [];
    for await (const { difference } of (await client.restore({ prefix: "p/", from, only })).plan())
      keys.push(keyText(difference.key));
    return keys;
  }
  for (const only of [`${revision}`, `1=${revision}`])
    t.strictSame(await ended(planned(only)), ["p/a"], only);
});
