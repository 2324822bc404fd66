import t from "tap";
import { CLUSTER_LATEST } from "../../../../src/core/base/cluster-version.ts";
import { AUDIT_PAGE_MAX, MESSAGE_BYTES_MAX } from "../../../../src/core/base/limits.ts";
import { encodeShape } from "../../../../src/core/base/shape.ts";
import { AUDIT_KINDS, type AuditNote } from "../../../../src/core/kv/audit/entry.ts";
import { AUDIT_ANSWER, type AuditQuestion, auditPage } from "../../../../src/core/kv/audit/page.ts";
import { AuditTrail } from "../../../../src/core/kv/audit/trail.ts";
import { fc } from "../../../framework/fast-check.ts";
import { text } from "../../../framework/fixtures/test-state.ts";

const SOURCE = "10.0.0.1";

function note(who: string, detail: string, wallMs = 1): AuditNote {
  return { what: "key", who, source: SOURCE, wallMs, detail };
}

function deletion(who: string, prefix: string, { isOpen = false, revision = 1, wallMs = 1 } = {}): AuditNote {
  const deleted = { start: text(`${prefix}/`), end: text(`${prefix}0`), count: 5, revision, isOpen };
  return { what: "delete-range", who, source: SOURCE, wallMs, detail: "", deleted };
}

t.test("the steps of a range delete are one entry, with the revision of the first", async (t) => {
  const trail = new AuditTrail([]);
  trail.add(deletion("app", "a", { isOpen: true, revision: 7 }));
  trail.add(deletion("app", "b", { revision: 8 }));
  trail.add(deletion("web", "a", { revision: 9 }));
  trail.add(deletion("app", "a", { revision: 10 }));
  trail.add(deletion("app", "a", { isOpen: true, revision: 11 }));
  trail.add(deletion("app", "a", { revision: 12, wallMs: 100_000 }));
  t.same(
    trail.newestFirst().map(({ who, deleted }) => `${who} ${deleted?.count} at ${deleted?.revision}`),
    ["app 5 at 12", "app 5 at 11", "web 5 at 9", "app 5 at 8", "app 10 at 7"],
  );
});

t.test("a flood evicts only its own entries, and their number is reported", async (t) => {
  const trail = new AuditTrail([]);
  trail.setLimit(100);
  trail.add(note("admin", "created app"));
  trail.add(deletion("web", "w"));
  for (let count = 0; count < 1_000; count++) trail.add(deletion("app", "a"));
  trail.add(note("admin", "revoked app"));
  const entries = trail.newestFirst().toReversed();
  t.equal(entries.length, 100);
  t.match(entries.slice(0, 4), [
    { id: 1 },
    { id: 2 },
    { who: "app", droppedBefore: 903 },
    { droppedBefore: 0 },
  ]);
  t.equal(trail.dropped, 903);
});

t.test("a trail that restarts from its rows goes on like one that never stopped", async (t) => {
  const step = fc.oneof(
    fc.record({
      who: fc.constantFrom("a", "b", "c"),
      what: fc.constantFrom(...AUDIT_KINDS.slice(0, 2)),
      isOpen: fc.boolean(),
    }),
    fc.integer({ min: 1, max: 8 }),
  );
  const property = fc.property(fc.array(step, { minLength: 20, maxLength: 60 }), (steps) => {
    const steady = new AuditTrail([]);
    const disk = new Map<number, Uint8Array>();
    return steps.every((one) => {
      const restarted = new AuditTrail(
        [...disk].sort(([left], [right]) => left - right).map(([id, body]) => ({ id, body })),
      );
      for (const trail of [steady, restarted]) {
        if (typeof one === "number") trail.setLimit(one);
        else trail.add(one.what === "compact" ? note(one.who, "x") : deletion(one.who, "p", one));
      }
      const rows = restarted.takeRows(CLUSTER_LATEST);
      for (const { id, body } of rows) body === undefined ? disk.delete(id) : disk.set(id, body);
      return (
        JSON.stringify(rows) === JSON.stringify(steady.takeRows(CLUSTER_LATEST)) &&
        restarted.dropped === steady.dropped
      );
    });
  });
  await t.resolves(fc.assert(property, { numRuns: 50 }));
});

t.test("a page has the newest entries that pass every filter", async (t) => {
  const trail = new AuditTrail([]);
  trail.add(note("admin", "created app", 10));
  trail.add(deletion("app", "app", { wallMs: 20 }));
  trail.add(deletion("admin", "web", { wallMs: 30 }));
  const all = { sinceMs: undefined, untilMs: undefined, who: undefined, what: undefined };
  const ids = (filter: Partial<AuditQuestion>): string => {
    const page = auditPage(trail, { ...all, prefix: undefined, before: undefined, limit: 9, ...filter });
    return `${page.entries.map(({ id }) => id)}${page.more ? "+" : ""}`;
  };
  t.same([ids({}), ids({ limit: 2 }), ids({ before: 2 })], ["3,2,1", "3,2+", "1"]);
  t.same([ids({ sinceMs: 20 }), ids({ untilMs: 20 })], ["3,2", "2,1"]);
  t.same([ids({ who: "admin" }), ids({ who: "admin", what: "key" })], ["3,1", "1"]);
  t.same(
    ["", "ap", "app/x", "app0"].map((prefix) => ids({ prefix: text(prefix) })),
    ["3,2", "2", "2", ""],
  );
});

t.test("a page of long entries fits in a message", async (t) => {
  const trail = new AuditTrail([]);
  for (let index = 0; index < AUDIT_PAGE_MAX; index++) trail.add(note("admin", "r".repeat(4_500)));
  const all = { sinceMs: undefined, untilMs: undefined, who: undefined, what: undefined };
  const page = auditPage(trail, { ...all, prefix: undefined, before: undefined, limit: AUDIT_PAGE_MAX });
  t.ok(encodeShape(AUDIT_ANSWER, page).length < MESSAGE_BYTES_MAX);
  t.same([page.entries[0]?.id, page.more], [AUDIT_PAGE_MAX, true]);
});
