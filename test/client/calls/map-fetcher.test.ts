import t from "tap";
import { EMPTY_BYTES } from "../../../src/core/base/bytes.ts";
import { rightsOf } from "../../../src/core/kv/access/rights.ts";
import { credentialsOf, FIRST_ADMIN } from "../../../src/lab/world/encrypted-transport.ts";
import { settledPromises } from "../../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { failureOf, SlowCluster } from "../../framework/simulation/slow-cluster.ts";

const crypto = new SystemCrypto();

/** `u/` and `v/` are sharded, and the principal `tenant` may use only `u/`. */
async function startCluster() {
  const cluster = new SlowCluster({ seed: 1, crypto, settle: settledPromises }, {});
  const admin = cluster.client(FIRST_ADMIN, cluster.members);
  const play = (story: () => Promise<void>) => cluster.play(story());
  await play(async () => {
    const verifier = credentialsOf("tenant", crypto).secret;
    await admin.createPrincipal("tenant", { role: "read-write", prefix: "u/", verifier, timeoutMs: 20_000 });
    for (const prefix of ["u/", "v/"]) await admin.shards.spread(prefix, 1);
    await admin.shards.settled();
  });
  return { cluster, admin, play };
}

t.test("a restricted caller does not hide other prefixes from its gateway", async (t) => {
  const { cluster, play } = await startCluster();
  await play(async () => {
    const node = cluster.members[0]!;
    const { client } = cluster.gateway(node);
    const rights = rightsOf("tenant", node.groups[0]!.state.machine.principals.get("tenant"));
    await client.put("v/1", "1");
    await client.onBehalfOf({ rights, source: "" }).deleteRange({ prefix: "u/" });
    t.equal(await failureOf(client.put("v/1", "2", { timeoutMs: 300 })), undefined);
  });
});

t.test("a running client finds a sharded prefix to which it has been given access", async (t) => {
  const { cluster, admin, play } = await startCluster();
  await play(async () => {
    const tenant = cluster.client("tenant", cluster.members);
    await tenant.put("u/1", "1");
    await admin.changeAccess({
      kind: "set-rights",
      id: "tenant",
      role: "read-write",
      prefix: EMPTY_BYTES,
      grants: [],
    });
    t.equal(await failureOf(tenant.put("v/1", "1")), undefined);
  });
});
