import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import { ROOT_GROUP } from "../../../src/core/base/ids.ts";
import { DEFAULT_LEADER_POLICY } from "../../../src/core/base/leader-policy.ts";
import { Principals } from "../../../src/core/kv/access/principals.ts";
import { AuditTrail } from "../../../src/core/kv/audit/trail.ts";
import { Draft } from "../../../src/core/kv/draft.ts";
import { Expiries } from "../../../src/core/kv/expiries.ts";
import { Authors } from "../../../src/core/kv/history/authors.ts";
import type { ChangeRecord } from "../../../src/core/kv/history/change-record.ts";
import type { KeyRecord } from "../../../src/core/kv/key-record.ts";
import { runToEnd } from "../../../src/core/kv/pausable.ts";
import { OwnedShards } from "../../../src/core/kv/shards/owned-shards.ts";
import { SideLog } from "../../../src/core/kv/side-log.ts";
import type { Row } from "../../../src/core/kv/slot-effects.ts";
import { fc } from "../../framework/fast-check.ts";
import { TestState } from "../../framework/fixtures/test-state.ts";

const text = (words: string): Uint8Array => new Uint8Array(Buffer.from(words, "latin1"));

function changeText({ key, revision, record, previousRevision }: ChangeRecord): string {
  const gone = record === undefined ? " gone" : "";
  const after = previousRevision === 0 ? "" : ` after ${previousRevision}`;
  return `${Buffer.from(key).toString("latin1")}@${revision}${gone}${after}`;
}

function draftOver(keys: Readonly<Record<string, string>>) {
  const state = new TestState();
  let revision = 0;
  for (const [key, value] of Object.entries(keys)) {
    const record = {
      value: text(value),
      createRevision: ++revision,
      modRevision: revision,
      version: 1,
      leaseId: 0,
    };
    state.keys.set(key, [text(key), record]);
  }
  const draft = new Draft(state, {
    ownedShards: new OwnedShards(ROOT_GROUP, undefined),
    inheritResults: () => false,
    revision,
    keyCount: revision,
    lastLeaseId: 0,
    compacted: 0,
    leaderLeaseMs: 0,
    leaderPolicy: DEFAULT_LEADER_POLICY,
    timeMs: 0,
    wallMs: 0,
    authors: new Authors(),
    expiries: new Expiries(state.recovered()),
    principals: new Principals([]),
    audit: new AuditTrail([]),
    sideLog: new SideLog([], 0),
  });
  return { state, draft };
}

const names = (items: Iterable<readonly [Uint8Array, KeyRecord]>): string[] =>
  [...items].map(([key, { value }]) => `${Buffer.from(key).toString("latin1")}=${Buffer.from(value)}`);
const rowsIn = (draft: Draft, table: Row["table"]): Row[] =>
  draft.rows().filter((row) => row.table === table);
const changesOf = (draft: Draft): string[] =>
  draft.rows().flatMap((row) => (row.table === "events" ? row.events.map(changeText) : []));
const all = { start: new Uint8Array(0), end: undefined };

t.test("each request takes one revision, however many keys it changes", async (t) => {
  const { draft } = draftOver({ a: "1" });
  draft.begin();
  t.equal(draft.put(text("b"), text("2")).modRevision, 2);
  const previous = draft.get(text("a"));
  t.match(
    { previous, record: draft.put(text("a"), text("3")) },
    {
      record: { modRevision: 2, createRevision: 1, version: 2 },
      previous: { value: text("1") },
    },
  );
  draft.begin();
  t.equal(draft.delete(text("x")), undefined);
  t.equal(draft.revision, 2, "nothing to delete is no change");
  t.match(draft.delete(text("a")), { modRevision: 2 });
  t.equal(draft.revision, 3);
  t.equal(draft.keyCount, 1);
  t.same(changesOf(draft), ["b@2", "a@2 after 1", "a@3 gone after 2"]);
  t.same(rowsIn(draft, "tombstones"), [{ table: "tombstones", key: text("a"), revision: 3 }]);
  t.equal(rowsIn(draft, "keys").length, 2);
});

t.test("a re-created key continues its change history, unless that was compacted", async (t) => {
  const { state, draft } = draftOver({ a: "1", b: "2", c: "3", d: "4", e: "5" });
  state.deleted.set("x", 2);
  state.deleted.set("y", 3);
  draft.compact(2);
  for (const key of ["x", "y", "z"]) {
    draft.begin();
    draft.put(text(key), text("1"));
  }
  draft.begin();
  draft.delete(text("a"));
  draft.begin();
  draft.put(text("a"), text("2"));
  t.same(changesOf(draft), ["x@6", "y@7 after 3", "z@8", "a@9 gone after 1", "a@10 after 9"]);
  const gone = (key: string) => ({ table: "tombstones", key: text(key), revision: undefined });
  t.same(
    rowsIn(draft, "tombstones"),
    [gone("y"), gone("a")],
    "the one that is forgotten may be there or not",
  );
});

t.test("undo removes later changes completely, and keeps earlier ones", async (t) => {
  const { draft } = draftOver({ a: "1", b: "2" });
  draft.begin();
  draft.put(text("c"), text("3"));
  draft.begin();
  draft.remember();
  draft.put(text("c"), text("4"));
  draft.put(text("d"), text("5"));
  draft.delete(text("c"));
  draft.delete(text("a"));
  runToEnd(draft.deleteFound(["b", "d"].map((key) => ({ key: text(key), modRevision: 3 }))));
  t.same(names(draft.range(all)), []);
  runToEnd(draft.undo());
  t.same(names(draft.range(all)), ["a=1", "b=2", "c=3"]);
  t.same([draft.revision, draft.keyCount], [3, 3]);
  t.same([rowsIn(draft, "keys").length, rowsIn(draft, "tombstones").length], [1, 0]);
  t.same(changesOf(draft), ["c@3"]);
  draft.put(text("d"), text("6"));
  t.equal(draft.revision, 4);
});

const someKey = fc.string({ unit: fc.constantFrom("a", "b", "\xff"), minLength: 1, maxLength: 2 });

t.test("a range read merges the slot's changes with the state, in byte order", async () => {
  await fc.assert(
    fc.property(
      fc.array(someKey),
      fc.array(fc.tuple(someKey, fc.boolean())),
      fc.tuple(someKey, fc.option(someKey)),
      (before, changes, [start, end]) => {
        const { state, draft } = draftOver(Object.fromEntries(before.map((key) => [key, "0"])));
        const expected = new Map([...state.keys.keys()].map((key) => [key, "0"]));
        for (const [key, lives] of changes) {
          draft.begin();
          if (lives) draft.put(text(key), text("1"));
          else draft.delete(text(key));
          if (lives) expected.set(key, "1");
          else expected.delete(key);
        }
        const within = [...expected].filter(([key]) => key >= start && (end === null || key < end)).sort();
        const interval = { start: text(start), end: end === null ? undefined : text(end) };
        deepStrictEqual(
          names(draft.range(interval)),
          within.map(([key, value]) => `${key}=${value}`),
        );
        deepStrictEqual(draft.keyCount, expected.size);
      },
    ),
    { numRuns: 300 },
  );
});
