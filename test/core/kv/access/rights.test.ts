import t from "tap";
import { keyAccess } from "../../../../src/core/kv/access/key-access.ts";
import { ROLES } from "../../../../src/core/kv/access/principal.ts";
import {
  adminRefusal,
  keyRefusal,
  narrowed,
  operationRefusal,
  type Rights,
} from "../../../../src/core/kv/access/rights.ts";
import { declarationOf, type Operation } from "../../../../src/core/kv/command.ts";
import { stepsOf } from "../../../../src/core/kv/operations/txn/txn-steps.ts";
import { CHANGE_KINDS, ChangeDraw } from "../../../../src/lab/workload/drawn-change.ts";
import { HotKeys } from "../../../../src/lab/workload/hot-keys.ts";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import { fc } from "../../../framework/fast-check.ts";
import { put, putAll, text } from "../../../framework/fixtures/test-state.ts";
import { operation } from "../../wire/operation-arbitraries.ts";

const rights = (role: Rights["role"], prefix = ""): Rights => ({ id: "ada", role, prefix: text(prefix) });
const SCOPED = rights("read-write", "app/");

const interval = (start: string, end: string | undefined) => ({
  access: "read" as const,
  start: text(start),
  end: end === undefined ? undefined : text(end),
});

t.test("an interval is inside a prefix only if all of it is, including its bounds", async (t) => {
  const inside = [
    interval("app/", "app0"),
    interval("app/a", "app/b"),
    interval("app/a", "app0"),
    keyAccess("read", text("app/")),
    keyAccess("read", text("app/a")),
  ];
  const outside = [
    interval("", undefined),
    interval("app/", undefined),
    interval("app/a", undefined),
    interval("app/", "app0\0"),
    interval("app", "app0"),
    interval("app.z", "app/b"),
    interval("app0", "app1"),
    keyAccess("read", text("app")),
    keyAccess("read", text("apple")),
    keyAccess("read", text("")),
  ];
  for (const touch of inside) t.equal(keyRefusal(SCOPED, touch), undefined);
  for (const touch of outside) t.match(keyRefusal(SCOPED, touch), /only keys that start with 'app\/'/);
});

t.test("a prefix of 0xff bytes has no upper bound, and an interval in it needs none", async (t) => {
  const high = { ...SCOPED, prefix: Uint8Array.of(0xff, 0xff) };
  t.equal(
    keyRefusal(high, { access: "read", start: Uint8Array.of(0xff, 0xff, 1), end: undefined }),
    undefined,
  );
  t.match(
    keyRefusal(high, { access: "read", start: Uint8Array.of(0xff, 0xfe), end: undefined }),
    /bytes ffff/,
  );
});

t.test("read-only reads, read-write writes, and an admin of all keys manages the cluster", async (t) => {
  const touch = keyAccess("write", text("a"));
  t.match(keyRefusal(rights("read-only"), touch), /ada is read-only.*role read-write/);
  t.equal(keyRefusal(rights("read-only"), { ...touch, access: "read" }), undefined);
  for (const role of ["read-write", "admin"] as const) t.equal(keyRefusal(rights(role), touch), undefined);
  t.equal(adminRefusal(rights("admin")), undefined);
  for (const other of [rights("read-write"), rights("read-only"), rights("admin", "app/")])
    t.match(adminRefusal(other), /role admin/);
});

const leaseId = 7;

/** The lab's random operations on keys under `app/`. A new operation is tested here as soon as the lab draws it. */
function drawnOperations(): readonly Operation[] {
  const hot = new HotKeys("app/");
  hot.granted(leaseId);
  const draw = new ChangeDraw(new SeededRandom(1), hot, () => "value");
  const drawn = CHANGE_KINDS.flatMap((kind) => Array.from({ length: 100 }, () => draw.draw(kind).operation));
  // The library makes this one by itself, from the delete of a range.
  return [
    ...drawn,
    { kind: "delete-shards", start: text("app/a"), end: text("app/b"), limit: 1, scope: text("") },
  ];
}

const OUTSIDE: Readonly<Record<string, Uint8Array>> = {
  key: text("other/k"),
  start: text("a"),
  end: text("b"),
};

/** A copy for each key and each bound of a range, at any depth, with that one moved out of the prefix. */
function withOneOutside<Part>(part: Part): Part[] {
  if (typeof part !== "object" || part === null || part instanceof Uint8Array) return [];
  return Object.entries(part).flatMap(([name, value]) =>
    (name in OUTSIDE ? [OUTSIDE[name]] : withOneOutside(value)).map((moved) =>
      Object.assign(Array.isArray(part) ? [] : {}, part, { [name]: moved }),
    ),
  );
}

t.test("role and prefix restrict every key of every operation", async (t) => {
  const onKeys = drawnOperations().filter(
    (made) => made.kind !== "change-access" && withOneOutside(made).length > 0,
  );
  const wrong = new Set<string>();
  for (const made of onKeys) {
    const expect = (holds: boolean, rule: string) => holds || wrong.add(`${made.kind}: ${rule}`);
    const fencedBy = (key: string) => ({ ...made, fence: { key: text(key), token: 1 } }) as Operation;
    const onlyReads =
      made.kind === "txn" && stepsOf(made).every(({ kind }) => ["get", "range", "txn"].includes(kind));
    expect(operationRefusal(SCOPED, made) === undefined, "is allowed inside the prefix");
    expect(operationRefusal(SCOPED, fencedBy("app/lock")) === undefined, "is allowed under a fence");
    expect(
      (operationRefusal(rights("read-only", "app/"), made) === undefined) === onlyReads,
      "needs its role",
    );
    for (const moved of [...withOneOutside(made), fencedBy("other/lock")]) {
      expect(/only keys/.test(operationRefusal(SCOPED, moved) ?? ""), "names the prefix");
      for (const role of ROLES)
        expect(operationRefusal(rights(role, "app/"), moved) !== undefined, `is refused outside to ${role}`);
    }
  }
  t.same([...wrong], []);
  const tested = new Set(onKeys.map(({ kind }) => kind));
  const untested = (await fc.sample(operation, { numRuns: 500 })).filter(
    (made) => !tested.has(made.kind) && Array.isArray(declarationOf(made).access(made)),
  );
  t.same([...new Set(untested.map(({ kind }) => kind))], [], "the lab draws every operation on keys");
});

t.test("only an admin of all keys may compact the history", async (t) => {
  const compact: Operation = { kind: "compact", revision: 1 };
  t.equal(operationRefusal(rights("admin"), compact), undefined);
  for (const other of [rights("read-write"), rights("admin", "app/")])
    t.match(operationRefusal(other, compact), /role admin/);
});

t.test("leases need write permission, and a prefix-restricted principal can use only its own", async (t) => {
  const operations: Operation[] = [
    { kind: "lease-grant", leaseId: 0, ttlMs: 1000 },
    { kind: "lease-keep-alive", leaseId },
    { kind: "lease-revoke", leaseId },
  ];
  for (const made of operations) {
    t.equal(operationRefusal(SCOPED, made), undefined);
    t.match(operationRefusal(rights("read-only"), made), /read-write/);
    t.same(narrowed(SCOPED, made), { ...made, owner: "ada" });
    t.equal(narrowed(rights("read-write"), made), made);
  }
  const entry = { key: text("app/a"), value: text("1") };
  const step = { kind: "put", ...entry, previous: false, lifetime: { kind: "lease", leaseId } } as const;
  const puts: Operation[] = [
    step,
    { kind: "put-all", entries: [{ key: text("app/b"), value: text("1") }, step] },
    { kind: "txn", compares: [], steps: [step], otherwise: [] },
    { kind: "txn", compares: [], steps: [], otherwise: [step] },
  ];
  for (const made of puts) {
    t.same(narrowed(SCOPED, made), { ...made, owner: "ada" }, made.kind);
    t.equal(narrowed(rights("read-write"), made), made);
  }
  const timed = { ...put("app/a", "1"), lifetime: { kind: "ttl", ttlMs: 1000 } } as const;
  for (const unchanged of [put("app/a", "1"), timed, putAll({ "app/a": "1" })])
    t.equal(narrowed(SCOPED, unchanged), unchanged);
});

t.test("only an admin of all keys may change principals", async (t) => {
  const verifier = new Uint8Array(32);
  const operations: Operation[] = [
    { kind: "principal-create", id: "x", role: "read-only", prefix: text("app/"), verifier },
    { kind: "principal-rotate", id: "ada", verifier, graceMs: 0 },
    { kind: "principal-revoke", id: "x" },
    { kind: "change-access", change: { kind: "give-role", id: "ada", name: "root" } },
  ];
  for (const made of operations) {
    t.equal(operationRefusal(rights("admin"), made), undefined);
    for (const other of [rights("read-write"), rights("admin", "app/")])
      t.match(operationRefusal(other, made), /role admin/);
  }
});
