import t, { type Test } from "tap";
import type { Client } from "../../src/client/client.ts";
import { openClient, parseRequestId } from "../../src/client/open.ts";
import { present } from "../../src/core/base/assert.ts";
import { formatToken, newToken, type Token, verifierOf } from "../../src/system/io/principal-token.ts";
import type { DevCluster } from "../../src/tools/dev/cluster.ts";
import { createCluster, startCluster } from "../framework/clusters/test-cluster.ts";
import { runProgram } from "../framework/processes/programs.ts";

/** Sends the same requests to every node: as a principal, after a rotation of its key, and as its successor. */
async function checkSuccessor(t: Test, cluster: DevCluster, admin: Client): Promise<void> {
  const identity = { client: new Uint8Array(16).fill(7), repeatableMs: 600_000 };
  const keys = ["home/job", "s/job"];
  const send = async (token: Token): Promise<{ library: number; http: number }> => {
    const executed = { library: 0, http: 0 };
    for (const [at, address] of cluster.addresses().entries()) {
      const access = { endpoints: [address], onlyEndpoints: true, key: formatToken(token) };
      const client = await openClient({ ...access, timeoutMs: 60_000 });
      try {
        // A node refuses a key that it has not learned yet, and this read waits until it has.
        await admin.principals({ endpoint: address, consistency: "sequential" });
        for (const [index, key] of keys.entries()) {
          const { repeated } = await client.put(key, "v", { identity: { ...identity, sequence: index + 1 } });
          if (!repeated) executed.library++;
          const headers = { Authorization: `Bearer ${access.key}`, "Idempotency-Key": key };
          const url = `${cluster.urls()[at]}/v1/kv/${key}?timeout=60s`;
          const reply = await fetch(url, { method: "PUT", body: "v", headers });
          t.ok(reply.ok, await reply.text());
          if (!reply.headers.has("idempotency-replayed")) executed.http++;
        }
      } finally {
        client.close();
      }
    }
    return executed;
  };
  const [first, rotated, successor] = [newToken("web"), newToken("web"), newToken("web")];
  const once = { library: keys.length, http: keys.length };
  await admin.createPrincipal("web", { role: "read-write", verifier: verifierOf(first) });
  t.same(await send(first), once);
  await admin.rotatePrincipal("web", { verifier: verifierOf(rotated), graceMs: 0 });
  t.same(await send(rotated), { library: 0, http: 0 }, "a rotation keeps the request ids");
  await admin.revokePrincipal("web");
  await admin.createPrincipal("web", { role: "read-write", verifier: verifierOf(successor) });
  t.same(await send(successor), once, "a new principal with the same id starts afresh");
}

/** Writes by HTTP as a principal, revokes it, and reads the past as its successor, which has another prefix. */
async function checkAuthors(t: Test, cluster: DevCluster, admin: Client): Promise<void> {
  const ask = (token: Token, path: string, init = {}): Promise<Response> =>
    fetch(`${cluster.urls()[1]}/v1/${path}&timeout=60s`, {
      ...init,
      headers: { Authorization: `Bearer ${formatToken(token)}` },
    });
  const [first, successor] = [newToken("eve"), newToken("eve")];
  const author = { kind: "principal", id: "eve" };
  const endpoint = present(cluster.addresses()[1], "there is a second node");
  const untilLearned = () => admin.principals({ endpoint, consistency: "sequential" });
  await admin.createPrincipal("eve", { role: "read-write", verifier: verifierOf(first) });
  await untilLearned();
  for (const key of ["eve/a", "eve/b", "s/eve"])
    t.equal((await ask(first, `kv/${key}?`, { method: "PUT", body: "old" })).status, 201);
  await admin.revokePrincipal("eve");
  await admin.createPrincipal("eve", { role: "read-only", prefix: "eve/", verifier: verifierOf(successor) });
  await untilLearned();
  t.same((await admin.history("s/eve").next()).value?.author, author, "also in another group");
  const { changes } = (await (await ask(successor, "kv/eve/b/history?")).json()) as {
    changes: [{ time: string }];
  };
  t.match(changes, [{ author }]);
  const [{ time }] = changes;
  // After this answer, no change can get that time any more.
  await admin.revisionAt(new Date(time));
  await admin.deleteRange({ prefix: "eve/" });
  t.equal(await (await ask(successor, `kv/eve/b?raw&at=${time}`)).text(), "old");
  t.match(await (await ask(successor, `kv?prefix=eve/&limit=1&at=${time}`)).json(), {
    count: 1,
    next: /at=/,
  });
  t.match(await (await ask(successor, `watch?key=eve/a&at=${time}`)).json(), {
    events: [{ kind: "delete", author: { id: "admin" } }],
  });
  const statuses = [
    "kv/eve/a?at=0s",
    `kv/s/eve?at=${time}`,
    "kv/eve/a?at=2020-01-01",
    "kv/eve/a?at=soon",
    `kv/eve/a?at=${time}&revision=1`,
  ];
  t.same(
    await Promise.all(statuses.map(async (path) => (await ask(successor, path)).status)),
    [404, 403, 410, 400, 400],
  );
  const reader = await openClient({
    endpoints: [endpoint],
    onlyEndpoints: true,
    key: formatToken(successor),
    timeoutMs: 60_000,
  });
  const refusal = await reader
    .revisionAt(new Date(time), { key: "home/job" })
    .catch((error: unknown) => error);
  reader.close();
  t.match(refusal, { failure: { code: "forbidden" } });
}

t.test(
  "a request id belongs to its principal, at every node and in every group",
  { timeout: 300_000 },
  async (t) => {
    const cluster = await startCluster(t, { isEncrypted: true, hasHttp: true });
    const admin = await openClient({ ...cluster.access, timeoutMs: 60_000 });
    const clients: Client[] = [admin];
    try {
      const [ada, bob] = [newToken("ada"), newToken("bob")];
      for (const token of [ada, bob])
        await admin.createPrincipal(token.id, { role: "read-write", verifier: verifierOf(token) });
      await admin.shards.spread("s/", 1);
      await admin.shards.settled();
      for (const [at, address] of cluster.addresses().entries()) {
        const [asAda, asBob] = (await Promise.all(
          [ada, bob].map((token) =>
            openClient({
              endpoints: [address],
              onlyEndpoints: true,
              key: formatToken(token),
              timeoutMs: 60_000,
            }),
          ),
        )) as [Client, Client];
        clients.push(asAda, asBob);
        const put = (key: string, more = {}): Promise<Response> =>
          fetch(`${cluster.urls()[at]}/v1/kv/${key}?timeout=60s`, {
            method: "PUT",
            body: "v",
            headers: { Authorization: `Bearer ${formatToken(ada)}`, ...more },
          });
        for (const key of [`home/${at}`, `s/${at}/k`]) {
          const refused = (await (await put(key, { "If-Match": '"1"' })).json()) as { request_id: string };
          const seen = present(parseRequestId(refused.request_id), "a 412 names its request");
          const requestId = { ...seen, sequence: seen.sequence + 1 };
          // A view cannot make a node believe in another sender.
          await asBob
            .limitedTo({ id: "ada", role: "read-write", prefix: new Uint8Array() })
            .put(key, "bob's", { requestId });
          t.equal((await put(key)).status, 200, `${key}: the gateway's next request is its own`);
          t.match(await asBob.put(key, "bob's", { requestId }), { repeated: true, version: 1 });
          const again = await asAda.put(key, "v", { requestId });
          t.match(again, { repeated: true, version: 2 }, `${key}: the library repeats what came by HTTP`);
        }
      }
      // These two keys have the same CRC-32.
      const identity = { client: new Uint8Array(16).fill(9), sequence: 1, repeatableMs: 600_000 };
      await admin.put("plumless/k", "v", { identity });
      const other = await admin.put("buckeroo/k", "v", { identity }).catch((error: unknown) => error);
      t.match(other, { failure: { code: "sequence_reused" } });
      await checkSuccessor(t, cluster, admin);
      await checkAuthors(t, cluster, admin);
    } finally {
      for (const client of clients) client.close();
    }
  },
);

t.test("kvcli cannot call a repeated write not applied when it reaches nobody", async (t) => {
  const repeat = ["--request-id", `${"0".repeat(32)}:1:1`];
  const [stopped = ""] = (await createCluster(t, { nodes: 1 })).endpoints();
  const put = ["put", "k", "v", "-E", stopped, "--timeout", "200ms"];
  t.match(await runProgram("kvcli", [...put, ...repeat]), { status: 4, stderr: /outcome unknown/ });
});
