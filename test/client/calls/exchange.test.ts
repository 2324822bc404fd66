import { runInNewContext } from "node:vm";
import t from "tap";
import { present } from "../../../src/core/base/assert.ts";
import type { KvdError } from "../../../src/core/base/errors.ts";
import { parseRequestId } from "../../../src/core/calls/request-id.ts";
import { type Intercept, refusal, threeNodes } from "../../framework/simulation/fake-nodes.ts";

const INCR = { op: "incr", argument: 5 } as const;

function scene() {
  const { world, nodes } = threeNodes();
  const failed = (call: Promise<unknown>): Promise<KvdError> =>
    world.resolve(
      call.then(
        () => Promise.reject(new Error("it succeeded")),
        (error: KvdError) => error,
      ),
    );
  const everywhere = (intercept: Intercept): void => {
    for (const node of nodes) node.intercept = intercept;
  };
  return { world, nodes, client: world.client({ timeoutMs: 300, repeatableMs: 60_000 }), failed, everywhere };
}

t.test("a call that repeats an applied write under its id never says not applied", async (t) => {
  const { world, nodes, client, failed, everywhere } = scene();
  everywhere(() => "execute-and-drop");
  const requestId = present(
    parseRequestId((await failed(client.modify("n", INCR))).requestId ?? ""),
    "an id",
  );
  t.equal(world.revision, 1);
  const { client: id, sequence } = requestId;
  for (const again of [{ requestId }, { identity: { client: id, sequence, repeatableMs: 60_000 } }]) {
    const other = world.client({ timeoutMs: 300 });
    const repeat = async (more = {}, by = other) =>
      (await failed(by.modify("n", INCR, { ...again, ...more }))).failure;
    for (const code of ["no_space", "forbidden", "overloaded", "no_leader", "deadline_too_far"] as const) {
      everywhere(() => refusal(code, "not_applied", "refused"));
      t.match(await repeat(), { code, outcome: "unknown" });
    }
    t.match(await repeat({ signal: AbortSignal.abort() }), { outcome: "unknown" });
    const reader = other.limitedTo({ id: "web", role: "read-only", prefix: new Uint8Array() });
    t.match(await repeat({}, reader), { code: "forbidden", outcome: "unknown" });
    other.close();
    t.match(await repeat(), { code: "unavailable", outcome: "unknown" });
    for (const node of nodes) node.isFrozen = true;
    t.match(await repeat({}, world.client({ timeoutMs: 300 })), { code: "unavailable", outcome: "unknown" });
    for (const node of nodes) node.isFrozen = false;
  }
  everywhere(() => undefined);
  t.match(await world.resolve(world.client().modify("n", INCR, { requestId })), { repeated: true });
  t.equal(world.revision, 1);
});

t.test("the log's own refusal of a repeated call is certain", async (t) => {
  const { client, failed } = scene();
  const requestId = { client: new Uint8Array(16), sequence: 1, deadlineMs: 1_060_000 };
  const { failure } = await failed(client.put("k", "v", { ifRevision: 7, requestId }));
  t.match(failure, { code: "condition_failed", outcome: "not_applied" });
});

t.test("a change of members or keys that gets no answer may have been made", async (t) => {
  const { nodes, client, failed, everywhere } = scene();
  everywhere(() => "drop");
  const change = { epoch: 1, step: { kind: "remove", name: "n3" } } as const;
  t.equal((await failed(client.operator.changeMembers(change))).failure.outcome, "unknown");
  const dry = await failed(client.operator.changeMembers({ ...change, dryRun: true }));
  t.equal(dry.failure.outcome, "not_applied");
  const keys = await failed(client.operator.changeKeys(nodes[0].address, { kind: "new-pair" }));
  t.equal(keys.failure.outcome, "unknown");
});

t.test("a client whose call was refused is idle afterwards", async (t) => {
  const { world, nodes, client, failed } = scene();
  await failed(client.put("k", "v", { ifRevision: 7 }));
  const before = nodes.map((node) => node.received.length);
  await world.run(3_000);
  t.same(
    nodes.map((node) => node.received.length),
    before,
  );
});

t.test("when a large answer is lost, a transaction runs again only if it cannot write", async (t) => {
  const { world, failed, everywhere } = scene();
  const client = world.client({ timeoutMs: 9_000 });
  const value = new Uint8Array(5_000).fill(7);
  await world.resolve(client.put("large", value));
  const loseOneAnswer = (): void =>
    everywhere((request) => {
      if (request.kind !== "mutate") return undefined;
      everywhere(() => undefined);
      return "execute-and-drop";
    });
  const get = { get: "large" };

  loseOneAnswer();
  const [answer] = (await world.resolve(client.txn({ do: [get] }))).answers;
  t.ok(answer?.kind === "get" && answer.record && Buffer.from(value).equals(answer.record.value));

  loseOneAnswer();
  const writing = await failed(client.txn({ do: [get, { put: "k", value: "v" }] }));
  t.equal(writing.failure.code, "result_too_large");
  t.equal(world.revision, 2, "the write ran once");

  loseOneAnswer();
  const requestId = { client: new Uint8Array(16), sequence: 1, deadlineMs: 1_060_000 };
  const named = await failed(client.txn({ do: [get] }, { requestId }));
  t.equal(named.failure.code, "result_too_large", "an id of the caller is never replaced");
});

t.test("a transaction that runs again waits longer each time, and ends at its time-out", async (t) => {
  const { world, failed, everywhere } = scene();
  const client = world.client({ timeoutMs: 25_000 });
  await world.resolve(client.put("large", new Uint8Array(5_000)));
  const commands = new Set<string>();
  everywhere((request) => {
    if (request.kind !== "mutate" || commands.has(request.command.join())) return undefined;
    commands.add(request.command.join());
    return "execute-and-drop";
  });
  t.equal((await failed(client.txn({ do: [{ get: "large" }] }))).failure.code, "timeout");
  t.equal(commands.size, 4, "it waits for 2, 4 and 8 s, and then for the rest");
});

for (const [what, pausedMs, sleptMs] of [
  ["a short sleep", 20_000, 20_000],
  ["a night's sleep", 30_000_000, 30_000_000],
  ["a pause that stopped both clocks", 20_000, 0],
  ["a step of the wall clock", 0, 30_000_000],
] as const)
  t.test(`the first writes after ${what} are executed once`, async (t) => {
    const { world } = threeNodes();
    const client = world.client();
    await world.resolve(client.put("k", "v"));
    world.timeMs += pausedMs;
    world.sleptMs += sleptMs;
    await world.resolve(Promise.all([client.modify("n", INCR), client.modify("n", INCR)]));
    t.equal(world.revision, 3);
  });

t.test("an expired write that may have been executed is not sent under a new id", async (t) => {
  const { world, client, failed, everywhere } = scene();
  everywhere(() => {
    everywhere(() => undefined);
    return refusal("expired", "unknown", "too late");
  });
  t.match((await failed(client.put("k", "v"))).failure, { code: "expired", outcome: "unknown" });
  t.equal(world.revision, 0);
});

t.test("a call has the bytes that it was given, whenever it is encoded", async (t) => {
  const { world } = threeNodes();
  const client = world.client();
  const instants = {
    new: () => undefined,
    linked: () => undefined,
    idle: () => world.run(61_000),
    expired: () => (world.timeMs += 20_000),
  };
  for (const [instant, prepare] of Object.entries(instants)) {
    await prepare();
    const [key, value] = [Buffer.from(instant), Buffer.alloc(2_000, 1)];
    const calls = Promise.all([client.put(key, value), client.putAll([["other", value]])]);
    for (const bytes of [key, value]) bytes.fill(2);
    await world.resolve(calls);
    for (const name of [Buffer.from(instant), Buffer.from("other")]) {
      const read = world.client().get(name);
      name.fill(2);
      t.equal((await world.resolve(read)).record?.value[0], 1, instant);
    }
  }
});

t.test("bytes may come from another realm, but other arrays are refused", async (t) => {
  const { world, client, failed } = scene();
  const bytes = runInNewContext("new Uint8Array(16).fill(7)");
  const identity = { client: bytes, sequence: 1, repeatableMs: 9_000 };
  await world.resolve(client.put(bytes, bytes, { identity }));
  t.equal((await world.resolve(client.get(bytes))).record?.value.join(), bytes.join());
  t.equal((await failed(client.put("k", runInNewContext("new Uint16Array(1)")))).failure.code, "bad_request");
});

t.test("an error names the operation and the key", async (t) => {
  const { client, failed, everywhere } = scene();
  const named = (call: Promise<unknown>) => failed(call).then(({ operation, key }) => `${operation} ${key}`);
  t.equal(await named(client.put("seat", "v", { ifRevision: 7 })), "put seat");
  t.equal(await named(client.put("large", new Uint8Array(20_000_000))), "put large");
  everywhere(() => "drop");
  t.equal(await named(client.get("é")), "get é");
  t.equal(await named(client.range({ prefix: "app/" })), "range app/");
  t.equal(await named(client.txn({ do: [{ delete: "a" }] })), "txn a");
  t.equal(await named(client.revokeLease(1)), "lease-revoke undefined");
});

t.test("a restore keeps the prefix that it was given", async (t) => {
  const { world } = threeNodes();
  world.isUpgraded = true;
  const client = world.client();
  await world.resolve(client.put("a", "1"));
  const prefix = Buffer.from("a");
  const restore = await world.resolve(client.restore({ prefix, from: () => client.scan() }));
  prefix.fill("b");
  t.equal((await world.resolve(restore.plan().next())).done, true, "nothing differs");
});

t.test("a reply of the wrong kind is an error, and the write is not sent again", async (t) => {
  const { nodes, client, failed, everywhere } = scene();
  everywhere(() => ({ kind: "pong" }));
  const failure = {
    code: "bad_request",
    outcome: "unknown",
    message: /n\d sent an unexpected reply of kind pong/,
  };
  t.match(await failed(client.put("k", "v")), { failure });
  t.match(await failed(client.get("k")), { failure });
  t.match(await failed(client.principals()), { failure });
  t.equal(nodes.flatMap(({ received }) => received).filter(({ kind }) => kind === "mutate").length, 1);
});

t.test("a malformed report names its node, and an aborted one blames no old version", async (t) => {
  const { client, failed, everywhere } = scene();
  everywhere(() => ({ kind: "report", content: Uint8Array.of(255) }));
  t.match((await failed(client.operator.audit())).failure, {
    code: "bad_request",
    message: /n\d sent a malformed report/,
  });
  const signal = AbortSignal.abort();
  t.strictSame(
    (await failed(client.operator.audit({ signal }))).failure,
    (await failed(client.principals({ signal }))).failure,
  );
});
