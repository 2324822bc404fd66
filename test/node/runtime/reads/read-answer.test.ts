import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { BOUNDS, Bound } from "../../../../src/core/base/bounds.ts";
import { slot } from "../../../../src/core/base/ids.ts";
import { LEASES_PAGE_MAX } from "../../../../src/core/base/limits.ts";
import { keyTagOf } from "../../../../src/core/kv/access/certified.ts";
import { prefixGrant } from "../../../../src/core/kv/access/grants.ts";
import type { Operation } from "../../../../src/core/kv/command.ts";
import { WorkBudget } from "../../../../src/core/kv/history/work-budget.ts";
import { decodeReply, encodeReply } from "../../../../src/core/wire/client-codec.ts";
import { leasesAnswer } from "../../../../src/node/runtime/reads/leases-answer.ts";
import { readAnswer } from "../../../../src/node/runtime/reads/read-answer.ts";
import { Bench } from "../../../framework/fixtures/test-bench.ts";
import { command, put, text } from "../../../framework/fixtures/test-state.ts";

const READ = { id: 1, timeoutMs: 1, consistency: { level: "linearizable" } } as const;

/** The reply as its client decodes it. */
function leasePage(...read: Parameters<typeof leasesAnswer>) {
  const body = present(leasesAnswer(...read).run(new WorkBudget(new Bound(1e9))), "it is found");
  const head = {
    id: 1,
    applied: slot(1),
    revision: 1,
    leader: undefined,
    servedBy: "n1",
    freshness: undefined,
  };
  const reply = decodeReply(encodeReply({ ...head, body }));
  if (typeof reply === "string") throw new Error(reply);
  return reply.body;
}

t.test("reads return the remaining time of keys and leases", async (t) => {
  const bench = new Bench();
  const timed: Operation = { ...put("a", "1"), lifetime: { kind: "ttl", ttlMs: 500 } } as Operation;
  const leased: Operation = { ...put("b", "1"), lifetime: { kind: "lease", leaseId: 7 } } as Operation;
  const operations: Operation[] = [
    { kind: "lease-grant", leaseId: 7, ttlMs: 800 },
    { kind: "lease-grant", leaseId: 9, ttlMs: 900 },
    timed,
    leased,
    put("c", "1"),
  ];
  for (const [at, operation] of operations.entries())
    bench.one(1000, command(operation, { sequence: at + 1 }));
  const source = {
    bounds: BOUNDS,
    state: bench.state,
    revision: bench.machine.revision,
    machine: bench.machine,
    time: { timeMs: 1100 },
  };
  const get = (key: string) => readAnswer({ kind: "get", key: text(key), ...READ }, source);
  t.match(get("a"), { kind: "record", timeLeftMs: 400 });
  t.match(get("b"), { kind: "record", record: { leaseId: 7 }, timeLeftMs: 700 });
  t.notOk("timeLeftMs" in get("c"));
  const all = { start: new Uint8Array(0), end: undefined, limit: 9, bytesMax: 1000, keysOnly: true };
  const range = readAnswer({ kind: "range", ...all, ...READ }, source);
  const left = range.kind === "range" ? range.items.map(({ timeLeftMs }) => timeLeftMs) : [];
  t.strictSame(left, [400, 700, undefined], "of a range, too");
  const page = (from: number, limit: number, keysMax: number) =>
    leasePage({ kind: "leases", from, limit, keysMax, ...READ }, source);
  t.match(page(0, 1, 10), {
    leases: [{ id: 7, ttlMs: 800, timeLeftMs: 700, keyCount: 1, keys: [text("b")] }],
    more: true,
  });
  t.match(page(8, 5, 0), { leases: [{ id: 9, keyCount: 0, keys: [] }], more: false });
  t.match(page(10, 5, 0), { leases: [], more: false });
});

t.test("one reply has all keys of a lease that the reader may see", async (t) => {
  const bench = new Bench();
  const lifetime = { kind: "lease", leaseId: 7 } as const;
  const names = [...Array.from({ length: LEASES_PAGE_MAX }, (_, at) => `a/${at}`), "b"];
  const entries = names.map((name) => ({ key: text(name), value: text(""), lifetime }));
  bench.one(1000, command({ kind: "lease-grant", leaseId: 7, ttlMs: 800 }, { sequence: 1 }));
  bench.one(1000, command({ kind: "put-all", entries }, { sequence: 2 }));
  const source = {
    bounds: BOUNDS,
    state: bench.state,
    revision: 1,
    machine: bench.machine,
    time: { timeMs: 1000 },
  };
  const shownUnder = (prefix: string) => {
    const rights = {
      id: "u",
      role: "none",
      prefix: text(""),
      grants: [prefixGrant("read", text(prefix))],
    } as const;
    const answer = leasePage(
      { kind: "leases", from: 7, limit: 1, keysMax: 2 * LEASES_PAGE_MAX, rights, ...READ },
      source,
    );
    return answer.kind === "leases" ? answer.leases[0]?.keys.length : undefined;
  };
  t.same(["", "a/"].map(shownUnder), [LEASES_PAGE_MAX + 1, LEASES_PAGE_MAX]);
});

t.test("the list of principals has no verifiers", async (t) => {
  const bench = new Bench();
  const verifier = (seed: number) => new Uint8Array(32).fill(seed);
  const keyOf = (seed: number) => ({ format: 1, keyTag: keyTagOf(verifier(seed)) });
  const operations: Operation[] = [
    { kind: "principal-create", id: "zoe", role: "admin", prefix: text(""), verifier: verifier(1) },
    { kind: "principal-create", id: "ada", role: "read-only", prefix: text("app/"), verifier: verifier(2) },
    { kind: "principal-rotate", id: "zoe", verifier: verifier(3), graceMs: 500 },
    { kind: "principal-rotate", id: "ada", verifier: verifier(4), graceMs: 50 },
  ];
  for (const [at, operation] of operations.entries())
    bench.one(1000, command(operation, { sequence: at + 1 }));
  const source = {
    bounds: BOUNDS,
    state: bench.state,
    revision: bench.machine.revision,
    machine: bench.machine,
    time: { timeMs: 1100 },
  };
  t.strictSame(readAnswer({ kind: "principals", ...READ }, source), {
    kind: "principals",
    principals: [
      { id: "ada", role: "read-only", prefix: text("app/"), graceLeftMs: undefined, ...keyOf(4) },
      { id: "zoe", role: "admin", prefix: text(""), graceLeftMs: 400, ...keyOf(3) },
    ],
  });
});
