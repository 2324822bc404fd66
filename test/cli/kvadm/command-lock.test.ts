import { join } from "node:path";
import t from "tap";
import { Client } from "../../../src/client/client.ts";
import { openClient } from "../../../src/client/open.ts";
import { present } from "../../../src/core/base/assert.ts";
import { startCluster } from "../../framework/clusters/test-cluster.ts";
import { override, restoreOverrides } from "../../framework/override.ts";

t.test("a user's lease with the ID of a lock does not block an admin", async (t) => {
  const cluster = await startCluster(t, { nodes: 1, isEncrypted: true });
  const keyFile = join(cluster.dir, "app.key");
  let lock: Parameters<Client["grantLease"]>[0] | undefined;
  override(Client.prototype, "grantLease", (grant) => (options) => {
    lock = options;
    return grant(options);
  });
  await cluster.kvadm("key", "create", "--id", "app", "--prefix", "app/", "--out", keyFile);
  restoreOverrides();
  const { leaseId = 0, ttlMs } = present(lock, "the command took a lock");
  const app = await openClient({ endpoints: cluster.endpoints(), keyFile });
  t.teardown(() => app.close());
  const unlocked = { status: 0, stderr: /runs without its lock/ };

  await app.grantLease({ leaseId, ttlMs });
  const held = await app.holdLease(leaseId);
  t.match(await cluster.kvadm("key", "update", "app", "--prefix", ""), unlocked, "a restricted user's lease");
  held.stop();
  await app.revokeLease(leaseId);

  await app.grantLease({ leaseId, ttlMs: 3_600_000 });
  t.match(await cluster.kvadm("key", "rotate", "app"), unlocked, "a lease without an owner");
});
