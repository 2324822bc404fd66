import t from "tap";
import type { Client } from "../../../../src/client/client.ts";
import { newToken, verifierOf } from "../../../../src/system/io/principal-token.ts";
import { credentialsOf, KeyedCluster } from "../../../framework/simulation/keyed-cluster.ts";

const textOf = (bytes: Uint8Array | undefined): string => new TextDecoder().decode(bytes);

t.test("a re-created principal does not inherit the leases of the earlier one", async (t) => {
  const cluster = new KeyedCluster();
  const first = await cluster.principal(newToken("web"), "old/");
  const { leaseId } = await cluster.ended(first.grantLease({ ttlMs: 600_000 }));
  await cluster.ended(first.put("old/a", "1", { leaseId }));
  await cluster.ended(cluster.admin.revokePrincipal("web"));
  const second = await cluster.principal(newToken("web"), "new/");
  t.equal(await cluster.codeOf(second.keepLeaseAlive(leaseId)), "lease_not_found");
  t.equal(await cluster.codeOf(second.revokeLease(leaseId)), "lease_not_found");
  t.equal(textOf((await cluster.ended(cluster.admin.get("old/a"))).record?.value), "1");
});

t.test("a request id survives a rotation, but not a new principal with the same id", async (t) => {
  const cluster = new KeyedCluster();
  const identity = { client: new Uint8Array(16).fill(7), sequence: 1, repeatableMs: 60_000 };
  const put = async (client: Client) => (await cluster.ended(client.put("a", "1", { identity }))).revision;
  const first = await put(await cluster.principal(newToken("web")));
  const rotated = newToken("web");
  await cluster.ended(cluster.admin.rotatePrincipal("web", { verifier: verifierOf(rotated) }));
  t.equal(await put(cluster.client({ credentials: credentialsOf(rotated) })), first);
  await cluster.ended(cluster.admin.revokePrincipal("web"));
  t.equal(await put(await cluster.principal(newToken("web"))), first + 1);
});

t.test("the last admin stays, also when two are revoked at once", async (t) => {
  const cluster = new KeyedCluster();
  const { admin } = cluster;
  t.equal(await cluster.codeOf(admin.revokePrincipal("admin")), "unsafe");
  const token = newToken("ada");
  await cluster.ended(admin.createPrincipal("ada", { role: "admin", verifier: verifierOf(token) }));
  const both = await cluster.ended(
    Promise.allSettled(["admin", "ada"].map((id) => admin.revokePrincipal(id))),
  );
  t.match(both, [{ status: "fulfilled" }, { reason: { failure: { code: "unsafe" } } }]);
  t.equal(await cluster.codeOf(cluster.client({ credentials: credentialsOf(token) }).principals()), "done");
});

t.test("the map of shards names only the prefixes under which a principal has keys", async (t) => {
  const cluster = new KeyedCluster();
  const { admin } = cluster;
  const web = await cluster.principal(newToken("web"), "app/web/");
  for (const prefix of ["app/", "hidden/"]) await cluster.ended(admin.shards.spread(prefix, 1));
  await cluster.ended(admin.shards.settled());
  const { map } = await cluster.ended(web.shards.view());
  t.same(
    map.prefixes.map(({ prefix }) => textOf(prefix)),
    ["app/"],
  );
  t.same(
    map.past.map(({ prefix }) => textOf(prefix)),
    ["app/", "\0"],
  );
  t.equal(await cluster.codeOf(web.put("app/web/a", "1")), "done");
  t.equal((await cluster.ended(web.range({ prefix: "app/web/" }))).items.length, 1);
});
