import t from "tap";
import { fenceUntil } from "../../../src/client/arguments/fence.ts";
import { ownCopy } from "../../../src/client/arguments/own-copy.ts";
import { text } from "../../../src/client/text.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";

const { client, cluster, ended } = virtualCluster(1);
// The reference model of this cluster does not support leases.
cluster.ledger.onChosen = () => undefined;

/** Passes a buffer to `call`, and overwrites it as soon as `call` returns. */
function reusing<Result>(content: string | Uint8Array, call: (buffer: Buffer) => Result): Result {
  const buffer = Buffer.from(content);
  const result = call(buffer);
  buffer.fill("~");
  return result;
}

t.test("a request's identity is copied before the client connects", async (t) => {
  const increment = (id: Buffer) =>
    client.modify("n", { op: "incr" }, { identity: { client: id, sequence: 1, repeatableMs: 60_000 } });
  await ended(reusing("i".repeat(16), increment));
  t.equal((await ended(increment(Buffer.alloc(16, "i")))).version, 1);
});

t.test("locks and elections copy their name and value", async (t) => {
  const takers = {
    lock: (value: Buffer) => client.lock(value, { value }),
    tryLock: (value: Buffer) => client.tryLock(value, { value }),
    campaign: (value: Buffer) => client.campaign(value, value),
  };
  for (const [name, take] of Object.entries(takers)) {
    const held = await ended(reusing<Promise<{ name: unknown } | undefined>>(name, take));
    t.equal(String(held?.name), name);
    t.equal(text((await ended(client.lockHolder(name))).holder), name);
  }
});

t.test("a lock with an invalid value leaves no lease", async (t) => {
  const { leases } = await ended(client.leases());
  await t.rejects(ended(client.lock("invalid", { value: "\ud800" })), /unpaired surrogate/);
  t.equal((await ended(client.leases())).leases.length, leases.length);
});

t.test("updates, scans and views copy their keys", async (t) => {
  const { key, token } = await ended(client.lock("fence"));
  t.equal(
    await ended(reusing(key, (key) => client.updateJson("doc", () => 1, { fence: { key, token } }))),
    1,
  );
  t.equal((await ended(reusing("doc", (prefix) => client.scan({ prefix })).next())).done, false);
  const view = reusing("doc", (prefix) => client.limitedTo({ id: "app", role: "admin", prefix }));
  t.equal(await ended(view.getJson("doc")), 1);
});

t.test("dates are copied, live objects are shared, and a cycle ends", async (t) => {
  const { signal } = new AbortController();
  const options = {
    at: new Date(5),
    signal,
    requester: {},
    fence: fenceUntil({ key: "k", token: 1 }, signal),
  };
  const copy = ownCopy(Object.assign(options, { options }));
  options.at.setTime(6);
  t.equal(copy.at.getTime(), 5);
  for (const name of ["signal", "requester", "fence"] as const) t.equal(copy[name], options[name]);
});

t.test("non-enumerable and inherited options count", async (t) => {
  const shapes = {
    hidden: (name: string, value: unknown) => Object.defineProperty({}, name, { value }),
    getter: (name: string, value: unknown) => Object.defineProperty({}, name, { get: () => value }),
    inherited: (name: string, value: unknown) => Object.create({ __proto__: null, [name]: value }),
  };
  await ended(client.put("shape/a", "1"));
  for (const [shape, option] of Object.entries(shapes)) {
    t.match(await ended(client.count(option("prefix", "shape/"))), { count: 1 }, shape);
    const update = client.updateJson("shape/a", () => 2, option("fence", { key: "free", token: 1 }));
    await t.rejects(ended(update), { name: "KvdError", failure: { code: "fenced" } }, shape);
  }
  const foreign = Object.defineProperties(
    { prefix: "shape/" },
    { tag: { value: 1 }, trap: { get: () => t.fail() } },
  );
  t.match(await ended(client.count(foreign)), { count: 1 }, "other hidden properties are ignored");
});
