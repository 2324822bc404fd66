import t from "tap";
import { newToken, verifierOf } from "../../../../src/system/io/principal-token.ts";
import { credentialsOf, KeyedCluster } from "./keyed-cluster.ts";

t.test("clients of another cluster at the same addresses get foreign_cluster", async (t) => {
  const cluster = new KeyedCluster();
  const token = newToken("web");
  const web = await cluster.principal(token);
  await cluster.ended(web.put("a", "1"));
  const admin = newToken("admin");
  cluster.found(admin);
  // The nodes' wall clocks differ, so a deadline is valid only once the cluster has a time.
  await cluster.runFor(1_000);
  const made = { role: "read-write", verifier: verifierOf(token) } as const;
  await cluster.ended(cluster.client({ credentials: credentialsOf(admin) }).createPrincipal("web", made));
  t.equal(await cluster.codeOf(web.get("a")), "foreign_cluster", "its key is valid there");
  t.equal(await cluster.codeOf(cluster.admin.get("a")), "foreign_cluster", "its key is not");
});

t.test("a watch outlasts the grace of its secret if its key file has the new one", async (t) => {
  const cluster = new KeyedCluster();
  const [old, rotated] = [newToken("web"), newToken("web")];
  await cluster.principal(old);
  const web = cluster.client({
    credentials: credentialsOf(old),
    readCredentials: () => credentialsOf(rotated),
  });
  const events = web.watch({ prefix: "a" })[Symbol.asyncIterator]();
  const watched = events.next();
  await cluster.runFor(200);
  await cluster.ended(cluster.admin.rotatePrincipal("web", { verifier: verifierOf(rotated), graceMs: 500 }));
  await cluster.runFor(4_000);
  await cluster.ended(cluster.admin.put("a", "1"));
  t.equal(await cluster.codeOf(watched), "done");
  await cluster.ended(cluster.admin.put("a", "2"));
  t.equal(await cluster.codeOf(events.next()), "done", "also when it has to ask again");
});
