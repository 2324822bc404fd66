import { createHash } from "node:crypto";
import t from "tap";
import type { Authentication } from "../../../../src/gateway/http-api/access/access.ts";
import { ANONYMOUS } from "../../../../src/gateway/http-api/access/access.ts";
import { HttpError } from "../../../../src/gateway/http-api/http/http-error.ts";
import { idempotencyIdentity } from "../../../../src/gateway/http-api/http/idempotency.ts";
import { refusal } from "../../../framework/simulation/fake-nodes.ts";
import { simulatedGateway } from "../simulated-gateway.ts";

const crypto = { sha256: (bytes: Uint8Array) => new Uint8Array(createHash("sha256").update(bytes).digest()) };
const key = (text: string) => ({ "idempotency-key": text });

t.test("a retry with the same key gets the same response, and changes nothing", async (t) => {
  const { ask, world } = simulatedGateway(t);
  const incr = (text: string) => ask("POST /kv/rmw?key=n&op=incr", { headers: key(text) });
  const first = await incr("one");
  t.match(first, { status: 200, json: { new: "1", revision: 1 } });
  t.notOk("idempotency-replayed" in first.headers);
  await ask("POST /kv/rmw?key=n&op=incr");
  const again = await incr("one");
  t.match(again, { status: 200, headers: { "idempotency-replayed": "true" } });
  t.same(again.json, first.json);
  t.match((await incr("two")).json, { new: "3" });
  t.equal(world.revision, 3);
});

t.test("a retry of a failed condition gets the same refusal, even if the condition now holds", async (t) => {
  const { ask, world } = simulatedGateway(t);
  const put = () => ask("PUT /v1/kv/a", { body: "x", headers: { ...key("k"), "if-match": '"2"' } });
  t.match(await put(), { status: 412 });
  await ask("POST /kv/set?key=b&value=");
  await ask("POST /kv/set?key=a&value=");
  t.match(await put(), { status: 412, headers: { "idempotency-replayed": "true" } });
  const cas = () => ask("POST /kv/rmw", { body: '{"key":"a","expected":"1","new":"2"}', headers: key("c") });
  t.match(await cas(), { status: 409 });
  t.match(await cas(), { status: 409, headers: { "idempotency-replayed": "true" } });
  t.equal(world.revision, 2);
});

t.test("the same key with another request is a 422, and changes nothing", async (t) => {
  const { ask, world } = simulatedGateway(t);
  await ask("POST /kv/set?key=a&value=1", { headers: key("k") });
  const other = { status: 422, json: { code: "sequence_reused", outcome: "unknown" } };
  t.match(await ask("POST /kv/set?key=a&value=2", { headers: key("k") }), other);
  t.match(await ask("POST /kv/delete?key=a", { headers: key("k") }), other);
  t.match(await ask("GET /kv/get?key=a", { headers: key("k") }), { status: 200, json: { value: "1" } });
  t.equal(world.revision, 1);
});

t.test("a range delete with an idempotency key is applied once", async (t) => {
  const { ask } = simulatedGateway(t);
  const fill = () => ask("POST /kv/set-multi", { body: '{"r/a":"","r/b":""}' });
  const clear = () => ask("DELETE /v1/kv?prefix=r/&confirm=2", { headers: key("clear") });
  await fill();
  t.match(await clear(), { status: 200, json: { deleted: 2, revision: 2 } });
  await fill();
  t.match(await clear(), { headers: { "idempotency-replayed": "true" }, json: { deleted: 2, revision: 2 } });
  t.match((await ask("GET /kv/keys")).json, { count: 2 });
});

t.test("two principals with the same key are two requests", async (t) => {
  let id = "ada";
  const accepted = (): Authentication => ({ kind: "accepted", principal: { ...ANONYMOUS, id } });
  const { ask } = simulatedGateway(t, async () => accepted());
  t.match((await ask("POST /kv/rmw?key=n&op=incr", { headers: key("k") })).json, { new: "1" });
  id = "bob";
  t.match((await ask("POST /kv/rmw?key=n&op=incr", { headers: key("k") })).json, { new: "2" });
  t.notSame(idempotencyIdentity("k", "ada", crypto), idempotencyIdentity("k", "bob", crypto));
  t.match(idempotencyIdentity("k", "ada", crypto), { sequence: 1, repeatableMs: 600_000 });
  t.equal(idempotencyIdentity("k", "ada", crypto)?.client.length, 16);
  t.equal(idempotencyIdentity(undefined, "ada", crypto), undefined);
});

t.test("a retry that is turned away does not say that the write was not applied", async (t) => {
  let judge = (): Authentication => ({ kind: "accepted", principal: ANONYMOUS });
  const { ask, nodes } = simulatedGateway(t, async () => judge());
  const incr = (headers: Record<string, string> = key("k")) =>
    ask("POST /kv/rmw?key=n&op=incr&timeout=200ms", { headers });
  t.match(await incr(), { status: 200 });
  for (const node of nodes) node.intercept = () => refusal("no_leader", "not_applied", "nobody leads");
  t.match(await incr(), {
    status: 504,
    headers: { "retry-after": "1" },
    json: { code: "no_leader", outcome: "unknown" },
  });
  t.match(await incr({}), { status: 503, json: { outcome: "not_applied" } });
  judge = () => ({ kind: "refused", status: 401, message: "rotated" });
  t.match(await incr(), { status: 401, json: { outcome: "unknown" } });
  judge = () => {
    throw new HttpError(503, "no_leader", "tokens cannot be checked");
  };
  t.match(await incr(), { status: 504, json: { status: 504, outcome: "unknown" } });
});

t.test("an invalid key is refused", async (t) => {
  const { ask, world } = simulatedGateway(t);
  for (const text of ["", "x".repeat(256), "\u00e9"])
    t.match(await ask("POST /kv/rmw?key=n&op=incr", { headers: key(text) }), { status: 400 });
  t.equal(world.revision, 0);
});

t.test("every kind of replayed failure is marked, and no first failure is", async (t) => {
  const { ask } = simulatedGateway(t);
  await ask("POST /kv/set?key=word&value=text");
  const compare = '{"compare":[{"key":"a","revision":9}],"then":[{"op":"delete","key":"a"}]}';
  for (const [line, status, body, headers] of [
    ["POST /v1/txn", 409, compare, {}],
    ["PUT /v1/kv/a", 412, "x", { "if-match": "*" }],
    ["DELETE /v1/kv/a", 412, "", { "if-match": "*" }],
    ["DELETE /v1/kv/b", 404, "", {}],
    ["POST /kv/rmw?key=word&op=incr", 409, "", {}],
  ] as const)
    for (const replayed of [undefined, "true"]) {
      const answer = await ask(line, { ...(body && { body }), headers: { ...headers, ...key(line) } });
      t.same([answer.status, answer.headers["idempotency-replayed"]], [status, replayed], line);
    }
});
