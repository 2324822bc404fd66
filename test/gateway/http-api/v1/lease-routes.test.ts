import t from "tap";
import { leaseIdsOf } from "../../../../src/core/kv/lease-id.ts";
import { LEASE_ROUTES } from "../../../../src/gateway/http-api/v1/lease-routes.ts";
import { simulatedGateway } from "../simulated-gateway.ts";

t.test("a lease is granted, kept alive, shown and ended with its keys", async (t) => {
  const { ask } = simulatedGateway(t);
  t.equal(LEASE_ROUTES.length, 6);
  const grant = (body: string) => ask("POST /v1/leases", { body });
  const { status, json } = await grant('{"ttl":"30s"}');
  t.match({ status, json }, { status: 201, json: { id: 1, ttl_ms: 30_000 } });
  t.match(await grant('{"ttl":"1m","id":77}'), { status: 201, json: { id: 77 } });
  t.match(await grant('{"ttl":"1m","id":77}'), { status: 409, json: { code: "lease_exists" } });
  await ask("PUT /v1/kv/worker?lease=77", { body: "x" });
  t.match((await ask("GET /v1/kv/worker")).json, { lease: 77 });
  t.match((await ask("GET /v1/leases/77")).json, { id: 77, ttl_ms: 60_000, key_count: 1, keys: ["worker"] });
  t.match((await ask("GET /v1/leases?limit=1")).json, {
    leases: [{ id: 1 }],
    more: true,
    next: "/v1/leases?from=2&limit=1",
  });
  t.match((await ask("GET /v1/leases?from=2&limit=1")).json, {
    leases: [{ id: 77 }],
    more: false,
    next: null,
  });
  for (const method of ["PUT", "POST"])
    t.match(await ask(`${method} /v1/leases/77/keepalive`), { status: 200, json: { ttl_ms: 60_000 } });
  t.match(await ask("DELETE /v1/leases/77"), { status: 200, json: { deleted: 1, more: false } });
  t.match(await ask("GET /v1/kv/worker"), { status: 404 });
  for (const line of ["GET /v1/leases/77", "DELETE /v1/leases/77", "PUT /v1/leases/77/keepalive"])
    t.match(await ask(line), { status: 404, json: { code: "lease_not_found" } }, line);
  for (const line of ["GET /v1/leases/0", "GET /v1/leases/x", "DELETE /v1/leases/-1"])
    t.match(await ask(line), { status: 400 }, line);
  for (const body of ["{}", '{"ttl":5}', '{"ttl":"1ms"}', '{"ttl":"1m","id":0}'])
    t.match(await grant(body), { status: 400 }, body);
  t.match(await ask("PUT /v1/leases/1"), { status: 405, headers: { allow: "DELETE, GET" } });
});

t.test("an etcd lease is found by its 63-bit id, as a number or as text", async (t) => {
  const { ask, world } = simulatedGateway(t);
  const client = world.client();
  t.teardown(() => client.close());
  const wide = 7587891234567890123n;
  const { leaseId } = leaseIdsOf(wide);
  await world.resolve(client.grantLease({ ttlMs: 60_000, ...leaseIdsOf(wide) }));
  await ask(`PUT /v1/kv/a?lease=${wide}`, { body: "x" });
  t.match((await ask("GET /v1/kv/a")).json, { lease: leaseId, etcd_lease: `${wide}` });
  t.match((await ask(`GET /v1/leases/${wide}`)).json, { id: leaseId, etcd_id: `${wide}` });
  const holds = async (lease: string) =>
    (
      await ask("POST /v1/txn", {
        body: `{"compare":[{"key":"a","lease":${lease}}],"then":[{"op":"get","key":"a"}]}`,
      })
    ).json;
  for (const lease of [`${wide}`, `"${wide}"`]) t.match(await holds(lease), { succeeded: true });
  t.match(await holds(`${wide + 1n}`), { code: "condition_failed" });
  t.match(await ask(`PUT /v1/kv/a?lease=${2n ** 63n}`, { body: "x" }), { status: 400 });
});

t.test("a revocation whose client has left is not sent", async (t) => {
  const { ask, world } = simulatedGateway(t);
  await ask("POST /v1/leases", { body: '{"ttl":"1m","id":61}' });
  const route = LEASE_ROUTES.find(({ method }) => method === "DELETE");
  const plan = await route?.plan({ segments: { id: "61" }, headers: {} } as never);
  const gone = new AbortController();
  const client = world.client();
  const revoking = plan?.act({ client, change: {}, timing: { signal: gone.signal } } as never);
  gone.abort();
  await t.rejects(world.resolve(Promise.resolve(revoking)));
  client.close();
  t.match(await ask("GET /v1/leases/61"), { status: 200 });
});
