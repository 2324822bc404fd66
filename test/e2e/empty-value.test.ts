import t from "tap";
import { withSharedCluster } from "../framework/clusters/shared-cluster.ts";

t.test("a real node tells an empty value from a missing key", (t) =>
  withSharedCluster(async (_, client) => {
    await client.put("empty", "", { timeoutMs: 20_000 });
    t.equal((await client.get("empty")).record?.value.length, 0);
    t.equal((await client.get("missing")).record, undefined);
  }, 1),
);
