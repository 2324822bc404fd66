import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { keysOf, newToken } from "../../../../src/system/io/principal-token.ts";
import { KeyedCluster } from "../../../framework/simulation/keyed-cluster.ts";

t.test("the stored verifier of a new key opens no link, with or without a key pair", async (t) => {
  const cluster = new KeyedCluster();
  t.equal(await cluster.codeOf(cluster.admin.put("a", "1")), "done");
  await cluster.runFor(200);
  const { verifier } = present(cluster.nodes[0]?.principals().get("admin"), "the state has the admin");
  for (const pair of [undefined, keysOf(newToken("admin")).pair]) {
    const client = cluster.client({
      credentials: { kind: "principal", id: "admin", secret: verifier, pair },
    });
    t.equal(await cluster.codeOf(client.get("a")), "forbidden");
  }
});

t.test("keys of both formats work side by side, and the list tells them apart", async (t) => {
  const cluster = new KeyedCluster();
  const old = await cluster.principal(newToken("old", 1));
  t.equal(await cluster.codeOf(old.put("a", "1")), "done");
  const { principals } = await cluster.ended(cluster.admin.principals());
  t.same(
    principals.map(({ id, format }) => [id, format]),
    [
      ["admin", 2],
      ["old", 1],
    ],
  );
});
