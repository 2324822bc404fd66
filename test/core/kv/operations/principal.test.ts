import t from "tap";
import type { Slot } from "../../../../src/core/base/ids.ts";
import { ROTATION_GRACE_MS_MAX } from "../../../../src/core/base/limits.ts";
import type { Operation } from "../../../../src/core/kv/command.ts";
import { invalidReason } from "../../../../src/core/kv/command.ts";
import { leaseIdsOf } from "../../../../src/core/kv/lease-id.ts";
import { Machine } from "../../../../src/core/kv/machine.ts";
import { Asker, Bench, code } from "../../../framework/fixtures/test-bench.ts";
import { batch, command, put, testCrypto, text } from "../../../framework/fixtures/test-state.ts";

const verifier = (seed: number): Uint8Array => new Uint8Array(32).fill(seed);
const create = (id: string, seed = 1, prefix = ""): Operation => {
  return { kind: "principal-create", id, role: "read-write", prefix: text(prefix), verifier: verifier(seed) };
};
const rotate = (id: string, seed: number, graceMs: number): Operation => {
  return { kind: "principal-rotate", id, verifier: verifier(seed), graceMs };
};
const revoke = (id: string): Operation => ({ kind: "principal-revoke", id });

function asked() {
  const bench = new Bench();
  let sequence = 0;
  const ask = (operation: Operation, stampMs = 0) =>
    bench.one(stampMs, command(operation, { sequence: ++sequence }));
  return { bench, ask, again: (operation: Operation) => bench.one(0, command(operation, { sequence })) };
}

t.test("a principal is created once, rotated, revoked, and then unknown", async (t) => {
  const { bench, ask } = asked();
  t.equal(code(ask(create("ada", 1, "app/"))), "result");
  t.equal(code(ask(create("ada", 2))), "principal_exists not_applied");
  t.same(bench.machine.principals.get("ada"), {
    role: "read-write",
    prefix: text("app/"),
    verifier: verifier(1),
    former: undefined,
  });
  t.equal(code(ask(rotate("ada", 2, 0))), "result");
  t.match(bench.machine.principals.get("ada"), {
    verifier: verifier(2),
    prefix: text("app/"),
    role: "read-write",
  });
  t.equal(code(ask(revoke("ada"))), "result");
  t.equal(bench.machine.principals.get("ada"), undefined);
  t.equal(code(ask(revoke("ada"))), "principal_not_found not_applied");
  t.equal(code(ask(rotate("ada", 3, 0))), "principal_not_found not_applied");
});

t.test("only the previous secret stays valid during the grace period", async (t) => {
  const { bench, ask } = asked();
  ask(create("ada", 1));
  ask(rotate("ada", 2, 5000), 1000);
  t.same(bench.machine.principals.get("ada")?.former, { verifier: verifier(1), untilMs: 6000 });
  ask(rotate("ada", 3, 100), 2000);
  t.same(bench.machine.principals.get("ada")?.former, { verifier: verifier(2), untilMs: 2100 });
  ask(rotate("ada", 4, 0), 2001);
  t.equal(bench.machine.principals.get("ada")?.former, undefined, "no grace ends the one under way");
});

t.test("principal changes take no revision and change no key, and retries have no effect", async (t) => {
  const { bench, ask, again } = asked();
  ask(put("a", "1"));
  ask(create("ada"));
  const result = { kind: "principal-create", revision: 1 };
  t.same(again(create("ada")), { kind: "result", result, repeated: true });
  t.equal(bench.machine.revision, 1);
  t.equal(bench.machine.keyCount, 1);
  t.equal(bench.state.meta.principalCount, 1);
});

t.test("a machine that starts from the rows knows the same principals, in order", async (t) => {
  const { bench, ask } = asked();
  for (const id of ["zoe", "ada", "bob"]) ask(create(id));
  ask(revoke("bob"));
  const again = new Machine(bench.state, bench.state.recovered(), testCrypto);
  t.same(again.principals.entries(), bench.machine.principals.entries());
  t.same(
    again.principals.entries().map(([id]) => id),
    ["ada", "zoe"],
  );
});

t.test("a stored principal does not pin the datagram it came in", async (t) => {
  const { bench, ask } = asked();
  const datagram = new Uint8Array(60_000);
  const made = create("ada") as Extract<Operation, { kind: "principal-create" }>;
  ask({ ...made, verifier: datagram.subarray(5, 37), prefix: datagram.subarray(50, 60) });
  const { prefix, verifier } = bench.machine.principals.get("ada") ?? {};
  for (const bytes of [prefix, verifier]) t.ok((bytes?.buffer.byteLength ?? 60_000) < 2000);
});

const created = { kind: "principal-create", id: "ada", role: "admin", verifier: verifier(1) } as const;
const rotated = { kind: "principal-rotate", id: "ada", verifier: verifier(1) } as const;

t.test("a principal's id must be safe in a token, a header and a shell", async (t) => {
  for (const id of ["a", "A-b_9", "x".repeat(64)]) t.equal(invalidReason(create(id)), undefined, id);
  for (const id of ["", ".http", "a.", "a..b", "a b", "ä", "a\n", "x".repeat(65)])
    t.match(invalidReason(create(id)), { code: "bad_request" }, JSON.stringify(id));
});

t.test("verifier size, prefix length and grace period are validated", async (t) => {
  const prefix = (length: number) => ({ ...created, prefix: new Uint8Array(length) });
  t.equal(invalidReason(prefix(1920)), undefined);
  t.match(invalidReason(prefix(1921)), { code: "too_large" });
  t.match(invalidReason({ ...prefix(0), verifier: new Uint8Array(31) }), { code: "bad_request" });
  for (const graceMs of [0, ROTATION_GRACE_MS_MAX])
    t.equal(invalidReason({ ...rotated, graceMs }), undefined);
  for (const graceMs of [-1, 0.5, ROTATION_GRACE_MS_MAX + 1])
    t.match(invalidReason({ ...rotated, graceMs }), { code: "bad_request" });
  t.match(invalidReason({ ...rotated, graceMs: 0, verifier: new Uint8Array(33) }), {
    code: "bad_request",
  });
});

t.test("a lease keeps etcd's id when its owner is created again", async (t) => {
  const asker = new Asker();
  const ids = leaseIdsOf(-1n);
  const grant: Operation = { kind: "lease-grant", ttlMs: 1000, owner: "ada", ...ids };
  for (const operation of [create("ada"), grant, revoke("ada"), create("ada")]) asker.askUpgraded(operation);
  t.same(asker.bench.machine.expiries.lease(ids.leaseId), {
    ttlMs: 1000,
    expiresMs: 1000,
    wideLeaseId: "-1",
  });
});

t.test("a principal expires by cluster time or by the wall clock, whichever comes first", async (t) => {
  const change = {
    kind: "add-expiring-principal",
    id: "job",
    role: "admin",
    prefix: text(""),
    grants: [],
    verifier: verifier(1),
    passwordHash: "",
    ttlMs: 1000,
  } as const;
  const existsAt = (stampMs: number, wallMs: number): boolean => {
    const asker = new Asker();
    asker.askUpgraded({ kind: "change-access", change }, undefined, 50_000);
    asker.askUpgraded(rotate("job", 2, 0), undefined, 50_000);
    // As after a restart, or a restore.
    const { state, slot } = asker.bench;
    const machine = new Machine(state, state.recovered(), testCrypto);
    machine.apply(slot as Slot, { ...batch(stampMs), wallMs });
    return machine.principals.get("job") !== undefined;
  };
  t.same([existsAt(999, 50_999), existsAt(1000, 1), existsAt(1, 51_000)], [true, false, false]);
});
