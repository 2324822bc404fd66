import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { openClient } from "../../../src/client/open.ts";
import { isInstalled, outputOf } from "../../framework/processes/processes.ts";
import { KVADM, MigratingStore } from "./migrating-store.ts";
import { randomTrip } from "./random-trip.ts";

const skip = !(isInstalled("etcd") && isInstalled("etcdctl")) && "needs etcd and etcdctl";

t.test("a store migrates between a real etcd and kvd", { skip, timeout: 600_000 }, async (t) => {
  const dir = mkdtempSync(join(tmpdir(), "kvd-round-trip-"));
  const store = await MigratingStore.up(dir);
  t.teardown(() => store.down().then(() => rmSync(dir, { recursive: true })));
  await t.resolves(randomTrip(store, 1, 100), "keys, leases, users and history stay as they are");

  await store.toKvd("member");
  const client = await openClient({ ...store.kvd.access, timeoutMs: 60_000 });
  t.teardown(() => client.close());
  await client.put("expiring", "soon", { ttlMs: 5_000_000 });
  const kvadm = (...words: string[]) =>
    outputOf([...KVADM, ...words, `--endpoints=${store.kvd.endpoints()}`, "--timeout=60s"]);
  for (const name of ["root", "app"]) await store.client.call("Auth.UserAdd", { name, password: "secret" });
  await store.client.call("Auth.UserGrantRole", { user: "root", role: "root" });
  await store.client.call("Auth.AuthEnable", {});
  await t.rejects(store.save(store.kvd.etcdUrls(), "--user=app:secret"), /permission denied/);
  await kvadm("snapshot", "save", store.file, "--force", "--format=etcd");
  await kvadm("shard", "create", "users/", "--groups=1");
  await t.rejects(
    store.save(store.kvd.etcdUrls(), "--user=root:secret"),
    /has one per shard group/,
    "no file lacks keys",
  );

  await store.toEtcd();
  await store.client.authenticate("root", "secret");
  const { kvs } = await store.client.call("KV.Range", { key: Buffer.from("expiring") });
  const { grantedTTL } = await store.client.call("Lease.LeaseTimeToLive", { ID: kvs[0]?.lease });
  t.ok(grantedTTL > 4000 && grantedTTL <= 5000, `a key with a TTL gets a lease, of ${grantedTTL} s`);
});
