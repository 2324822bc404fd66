import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { BOUNDS, Bound } from "../../../../src/core/base/bounds.ts";
import { CLUSTER_LATEST } from "../../../../src/core/base/cluster-version.ts";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { Expiries } from "../../../../src/core/kv/expiries.ts";
import { WorkBudget } from "../../../../src/core/kv/history/work-budget.ts";
import { OwnedShards } from "../../../../src/core/kv/shards/owned-shards.ts";
import type { ReplyBody } from "../../../../src/core/wire/reply-messages.ts";
import { isPast, type PastRequest, pastAnswer } from "../../../../src/node/runtime/reads/past-answer.ts";
import { TestState, text } from "../../../framework/fixtures/test-state.ts";
import { EventLog } from "../metrics/event-log.ts";

const LINEARIZABLE = { level: "linearizable" } as const;

/** Keys that are changed at revisions 1 to 8, the first three of which are forgotten. */
function past() {
  const events = new EventLog();
  for (const keys of [
    ["old", "gone", "later", "late delete"],
    ["a"],
    ["-gone"],
    ["a", "b"],
    ["-a"],
    ["later"],
    ["a", "gone"],
    ["-late delete"],
  ])
    events.change(...keys);
  events.compacted = 3;
  const expiries = new Expiries({ leases: () => [], expiries: () => [] });
  const machine = {
    floor: 0,
    expiries,
    ownedShards: new OwnedShards(ROOT_GROUP, undefined),
    clusterVersion: CLUSTER_LATEST,
  } as const;
  return {
    bounds: BOUNDS,
    events,
    state: stateOf(events),
    machine,
    time: { timeMs: 0 },
    clock: { wallMs: () => 0 },
  };
}

/** The state after these changes. */
function stateOf({ all }: EventLog): TestState {
  const state = new TestState();
  for (const { key, record, revision } of all) {
    const row = { table: "tombstones", key, revision: record === undefined ? revision : undefined } as const;
    state.write([{ table: "keys", key, record }, row], state.meta);
  }
  return state;
}

function answer(request: PastRequest, source: ReturnType<typeof past>): ReplyBody {
  return present(pastAnswer(request, source).run(new WorkBudget(new Bound(10_000))), "a short past");
}

function shown(answer: ReplyBody): string {
  if (answer.kind === "failure") return `${answer.failure.code} ${answer.failure.oldest ?? ""}`.trim();
  if (answer.kind === "record") return answer.record === undefined ? "absent" : value(answer.record.value);
  if (answer.kind === "range") {
    if (answer.counted !== undefined) return `${answer.counted.keys} at ${answer.counted.revision}`;
    const items = answer.items.map(({ key, record }) => `${value(key)}=${value(record.value)}`);
    return `${items.join(" ")}${answer.more ? " ..." : ""}`;
  }
  if (answer.kind !== "history") return answer.kind;
  const events = answer.events.map(({ revision, record }) => `${record === undefined ? "-" : ""}${revision}`);
  return `${events.join(" ")}${answer.more ? " ..." : ""}`;
}

function value(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString();
}

t.test("a key's changes are paginated newest first, down to the compacted revision", async (t) => {
  const source = past();
  const page = { kind: "history", id: 1, timeoutMs: 1, consistency: LINEARIZABLE } as const;
  const history = (key: string, before = 0, limit = 10, bytesMax = 1000): string =>
    shown(answer({ ...page, key: text(key), before, limit, bytesMax }, source));
  t.equal(history("a"), "7 -5 4");
  t.equal(history("a", 7), "-5 4");
  t.equal(history("a", 0, 2), "7 -5 ...");
  t.equal(history("a", 0, 10, 1), "7 ...", "an event at least");
  t.equal(history("a", 4), "", "nothing is left of it");
  t.equal(history("a", 3), "compacted 4");
  t.equal(history("old"), "");
  t.equal(history("none"), "");
  t.equal(history("a", 100), "7 -5 4");
});

t.test("a record can be read at any retained revision", async (t) => {
  const source = past();
  const get = { kind: "get", id: 1, timeoutMs: 1, consistency: LINEARIZABLE } as const;
  const at = (key: string, revision: number): string =>
    shown(answer({ ...get, key: text(key), revision }, source));
  t.equal(at("a", 4), "4");
  t.equal(at("a", 5), "absent");
  t.equal(at("gone", 5), "absent", "created anew within the window");
  t.equal(at("later", 5), "1", "written before the window, and overwritten within it");
  t.equal(at("a", 3), "2", "the compacted revision itself");
  t.equal(at("a", 2), "compacted 4");
  t.equal(at("a", 9), "bad_request");
  const consistency = { level: "sequential", token: 0 as never } as const;
  const ahead = answer({ ...get, key: text("a"), revision: 9, consistency }, source);
  t.match(ahead, { failure: { code: "behind", retryable: true } }, "another replica may be there");
  source.events.lacksOldRecords = true;
  t.equal(at("later", 5), "compacted 6");
});

t.test("a range can be read at any retained revision", async (t) => {
  const source = past();
  const page = { kind: "range", id: 1, timeoutMs: 1, keysOnly: false, consistency: LINEARIZABLE } as const;
  const at = (start: string, end: string | undefined, revision: number, limit = 100): string => {
    const interval = { start: text(start), end: end === undefined ? undefined : text(end) };
    return shown(answer({ ...page, ...interval, limit, bytesMax: 1000, revision }, source));
  };
  t.equal(at("a", "c", 4), "a=4 b=4");
  t.equal(at("a", "c", 4, 1), "a=4 ...");
  t.equal(at("a", "c", 5), "b=4");
  t.equal(at("a", "c", 7), "a=7 b=4");
  t.equal(at("a", "c", 3), "a=2");
  t.equal(at("a", "c", 2), "compacted 4");
  t.equal(at("a", "c", 9), "bad_request");
  t.equal(at("a", "later", 7), "a=7 b=4 gone=7 late delete=1");
  source.events.lacksOldRecords = true;
  t.equal(at("a", "later", 7), "compacted 8", "of one key it is forgotten what it was");
  t.match(
    answer({ ...page, start: text("a"), end: undefined, limit: 100, bytesMax: 1000, revision: 7 }, source),
    { failure: { message: /^this node lacks a record that was valid at revision 7 and was replaced at 8,/ } },
  );
  t.equal(at("later", undefined, 6), "later=6 old=1");
});

const COUNT = {
  kind: "range",
  id: 1,
  timeoutMs: 1,
  start: text(""),
  end: undefined,
  limit: 1,
  bytesMax: 1,
  keysOnly: true,
  counts: true,
  consistency: LINEARIZABLE,
} as const;

t.test("keys are counted at any retained revision, even without their old records", async (t) => {
  const source = past();
  source.events.lacksOldRecords = true;
  const counts = [2, 3, 4, 5, 7, 8, 9].map((revision) => shown(answer({ ...COUNT, revision }, source)));
  t.same(counts, ["compacted 4", "4 at 3", "5 at 4", "4 at 5", "6 at 7", "5 at 8", "bad_request"]);
});

t.test(
  "a count of current keys keeps its revision across iterations, unless that is compacted",
  async (t) => {
    const countDuring = (meanwhile: (events: EventLog) => void): string => {
      const source = past();
      const count = pastAnswer(COUNT, source);
      t.equal(count.run(new WorkBudget(new Bound(2))), undefined, "an iteration is bounded");
      source.events.change("-a", "-old", "z");
      const later = stateOf(source.events);
      source.state.heads = (start, end) => later.heads(start, end);
      source.state.tombstones = (start, end) => later.tombstones(start, end);
      meanwhile(source.events);
      return shown(present(count.run(new WorkBudget(new Bound(1000))), "a short past"));
    };
    t.equal(
      countDuring(() => undefined),
      "5 at 8",
    );
    t.equal(
      countDuring((events) => Object.assign(events, { compacted: 9 })),
      "behind",
    );
  },
);

t.test("a current read is not treated as a historical read", async (t) => {
  const get = { kind: "get", id: 1, timeoutMs: 1, key: text("a"), consistency: LINEARIZABLE } as const;
  t.notOk(isPast(get));
  t.ok(isPast({ ...get, revision: 1 }));
  t.notOk(isPast({ kind: "principals", id: 1, timeoutMs: 1, consistency: LINEARIZABLE }));
});
