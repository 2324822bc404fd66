import t from "tap";
import { Client } from "../../../../src/client/client.ts";
import { newToken, type Token, verifierOf } from "../../../../src/system/io/principal-token.ts";
import { credentialsOf, KeyedCluster } from "../../../framework/simulation/keyed-cluster.ts";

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

for (const change of ["created", "rotated"] as const) {
  t.test(
    `a key that was ${change} just before all nodes crashed works once a majority is back`,
    async (t) => {
      const cluster = new KeyedCluster();
      const [web, admin] = [newToken("web"), cluster.admin];
      await cluster.principal(newToken(change === "rotated" ? "web" : "other"));
      await cluster.runFor(10_000);
      const verifier = verifierOf(web);
      const changed: Promise<unknown> =
        change === "rotated"
          ? admin.rotatePrincipal("web", { verifier, graceMs: 0 })
          : admin.createPrincipal("web", { role: "read-write", verifier });
      await cluster.ended(changed.then(() => [0, 1, 2].map((index) => cluster.kill(index))));
      cluster.start(0);
      const codeOfGet = (token: Token) =>
        new Client(
          { endpoints: cluster.endpoints.slice(0, 1), timeoutMs: 20_000 },
          { ...cluster.seams(), credentials: credentialsOf(token) },
        )
          .get("a")
          .then(
            () => "done",
            (error) => error.failure.code,
          );
      const codes = Promise.all([web, newToken("web"), newToken("nobody")].map(codeOfGet));
      await cluster.runFor(5_000);
      cluster.start(1);
      t.same(await cluster.ended(codes), ["done", "forbidden", "forbidden"]);
    },
  );
}
