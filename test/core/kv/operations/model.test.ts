import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import { txnOperation } from "../../../../src/client/arguments/txn.ts";
import type { Slot } from "../../../../src/core/base/ids.ts";
import { ROLES } from "../../../../src/core/kv/access/principal.ts";
import type {
  Change,
  Compare,
  Condition,
  Lifetime,
  TxnStep,
} from "../../../../src/core/kv/arguments/operation-parts.ts";
import type { Operation } from "../../../../src/core/kv/command.ts";
import { invalidReason } from "../../../../src/core/kv/command.ts";
import type { ChangeRecord, EventReader } from "../../../../src/core/kv/history/change-record.ts";
import { EventHistory } from "../../../../src/core/kv/history/event-history.ts";
import { keyText } from "../../../../src/core/kv/key-text.ts";
import { Machine } from "../../../../src/core/kv/machine.ts";
import { Overlay } from "../../../../src/core/kv/memtable/overlay.ts";
import { executionKey, Model } from "../../../../src/lab/oracles/reference/model.ts";
import { ShownPast } from "../../../../src/lab/oracles/reference/shown-past.ts";
import { fc } from "../../../framework/fast-check.ts";
import { Bench } from "../../../framework/fixtures/test-bench.ts";
import { batch, command, TestState, testCrypto, text } from "../../../framework/fixtures/test-state.ts";
import { flushRows } from "../flush-rows.ts";
import { changesOf } from "../recorded.ts";

const KEYS = ["a", "ab", "b", "c"];
const key = fc.constantFrom(...KEYS).map(text);
const value = fc.constantFrom("", "1", "-7", "9223372036854775807", "x", '{"a":1}').map(text);
const document = fc.constantFrom("1", '{"a":null}', '{"b":{"c":[2]}}').map(text);
const number = fc.constantFrom("1", "-7", "9223372036854775807").map(text);
const revision = fc.integer({ min: 0, max: 12 });
const relation = fc.constantFrom("=" as const, "!=" as const, "<" as const, ">" as const);
const interval = fc
  .constantFrom(["", undefined], ["a", "b"], ["ab", "c"], ["b", undefined])
  .map(([start, end]) => ({
    start: text(start ?? ""),
    end: end === undefined ? undefined : text(end),
  }));

const condition: fc.Arbitrary<Condition> = fc.oneof(
  revision.map((number) => ({ kind: "revision" as const, revision: number })),
  value.map((expected) => ({ kind: "value" as const, value: expected })),
);
const conditional = fc.option(condition, { nil: undefined }).map((made) => (made ? { condition: made } : {}));

const principalId = fc.constantFrom("ada", "zoe");
const verifier = fc.constantFrom(1, 2).map((seed) => new Uint8Array(32).fill(seed));
const ttlMs = fc.constantFrom(100, 150, 400, 1000);
const newTtlMs = fc.constantFrom(0, 100, 400);
const leaseId = fc.constantFrom(1, 2, 7);
const lifetime: fc.Arbitrary<Lifetime> = fc.oneof(
  ttlMs.map((made) => ({ kind: "ttl" as const, ttlMs: made })),
  leaseId.map((made) => ({ kind: "lease" as const, leaseId: made })),
  newTtlMs.map((made) => ({ kind: "kept" as const, newTtlMs: made })),
);
const lived = fc.option(lifetime, { nil: undefined }).map((made) => (made ? { lifetime: made } : {}));

const compare: fc.Arbitrary<Compare> = fc.oneof(
  fc.record({ target: fc.constant("exists" as const), key, exists: fc.boolean() }),
  fc.record({ target: fc.constant("value" as const), key, relation, value }),
  fc.record({
    target: fc.constantFrom("version" as const, "create-revision" as const, "mod-revision" as const),
    key,
    relation,
    number: revision,
  }),
);
const change: fc.Arbitrary<Change> = fc.oneof(
  fc.record({ kind: fc.constantFrom("incr" as const, "max" as const, "min" as const), argument: number }),
  fc.record({
    kind: fc.constantFrom("append" as const, "prepend" as const, "set-if-absent" as const),
    argument: value,
  }),
  fc.record({ kind: fc.constant("cas" as const), expected: value, argument: value }),
  fc.record({ kind: fc.constant("json-merge" as const), argument: document }),
);
const step: fc.Arbitrary<TxnStep> = fc.oneof(
  fc
    .tuple(key, value, fc.boolean(), lived)
    .map(([key, value, previous, rest]) => ({ kind: "put" as const, key, value, previous, ...rest })),
  fc.record({ kind: fc.constant("modify" as const), key, change, previous: fc.boolean(), newTtlMs }),
  fc.record({ kind: fc.constant("delete" as const), key, previous: fc.boolean() }),
  fc.record({ kind: fc.constant("get" as const), key }),
  interval.map((within) => ({ kind: "delete-range" as const, ...within })),
);
const steps = fc.array(step, { maxLength: 3 });

const operation: fc.Arbitrary<Operation> = fc.oneof(
  fc.tuple(key, value, fc.boolean(), conditional, lived).map(([key, value, previous, ...rest]) => ({
    kind: "put" as const,
    key,
    value,
    previous,
    ...rest[0],
    ...rest[1],
  })),
  fc
    .tuple(key, fc.boolean(), conditional)
    .map(([key, previous, rest]) => ({ kind: "delete" as const, key, previous, ...rest })),
  fc
    .tuple(interval, fc.constantFrom("up-to" as const, "exactly" as const), fc.integer({ min: 1, max: 4 }))
    .map(([within, kind, keys]) => ({ kind: "delete-range" as const, ...within, extent: { kind, keys } })),
  fc
    .tuple(interval, fc.integer({ min: 0, max: 3 }), fc.constantFrom(1, 1, 2))
    .map(([within, limit, stepKeys]) => ({
      kind: "clear-range" as const,
      ...within,
      limit,
      stepKeys,
      scope: undefined,
    })),
  fc.constant({
    kind: "put-all" as const,
    entries: KEYS.map((one) => ({ key: text(one), value: text("1") })),
  }),
  fc
    .array(
      fc.tuple(key, value, lived).map(([key, value, rest]) => ({ key, value, ...rest })),
      { maxLength: 3 },
    )
    .map((entries) => ({ kind: "put-all" as const, entries })),
  fc.record({
    kind: fc.constant("modify" as const),
    key,
    change,
    returnsValue: fc.boolean(),
    previous: fc.boolean(),
  }),
  fc.record({
    kind: fc.constant("txn" as const),
    compares: fc.array(compare, { maxLength: 2 }),
    steps,
    otherwise: steps,
  }),
  fc.record({ kind: fc.constant("touch" as const), key, ttlMs }),
  fc.record({
    kind: fc.constant("lease-grant" as const),
    leaseId: fc.constantFrom(0, 0, 1, 2, 7),
    ttlMs,
  }),
  fc.record({ kind: fc.constantFrom("lease-keep-alive" as const, "lease-revoke" as const), leaseId }),
  fc.record({ kind: fc.constant("compact" as const), revision: fc.integer({ min: 0, max: 30 }) }),
  fc.record({
    kind: fc.constant("principal-create" as const),
    id: principalId,
    role: fc.constantFrom(...ROLES),
    prefix: key,
    verifier,
  }),
  fc.record({ kind: fc.constant("principal-rotate" as const), id: principalId, verifier, graceMs: ttlMs }),
  fc.record({ kind: fc.constant("principal-revoke" as const), id: principalId }),
);

/** The answer to a request over a range whose delete is under way. */
const NOT_YET = { kind: "failure", code: "overloaded", conflict: undefined } as const;

const slot = fc.record({
  operations: fc.array(
    operation.filter((made) => invalidReason(made) === undefined),
    { maxLength: 4 },
  ),
  /** Whether the first command comes again, as a repeat of a lost answer would. */
  repeats: fc.boolean(),
  flushes: fc.boolean(),
  /** Cluster time since the slot before. */
  elapsedMs: fc.constantFrom(0, 1, 50, 99, 100, 300),
  /** Whether another machine goes on from what is flushed. */
  restarts: fc.boolean(),
  flushesInPause: fc.boolean(),
});

t.test("every operation matches a simple map model in any batching, and retries have no effect", async () => {
  await fc.assert(
    fc.property(fc.array(slot, { maxLength: 25 }), (slots) => {
      const model = new Model();
      const steady = new Bench();
      const disk = new TestState();
      const overlay = new Overlay(disk, 1 as Slot);
      let other = new Machine(overlay, disk.recovered(), testCrypto);
      const flush = (limit: Slot): void => {
        overlay.seal();
        for (let flushBatch = overlay.nextFlush(limit); flushBatch; flushBatch = overlay.nextFlush(limit)) {
          disk.write(flushRows(flushBatch), flushBatch.meta);
          overlay.flushed(flushBatch.watermark);
        }
      };
      let sequence = 0;
      let stampMs = 0;
      for (const { operations, repeats, flushes, flushesInPause, elapsedMs, restarts } of slots) {
        stampMs += elapsedMs;
        const commands = operations.map((made) => command(made, { sequence: ++sequence }));
        const all = repeats ? [...commands, ...commands.slice(0, 1)] : commands;
        const at = steady.slot as Slot;
        const applied = steady.apply(stampMs, ...all);
        model.apply(at, batch(stampMs, ...all));
        const expected = all.map(({ identity }, index) => {
          const key = executionKey(identity.client, identity.sequence);
          const outcome = model.executionOf(key)?.outcome ?? NOT_YET;
          const isRepeat = index >= commands.length && outcome?.kind === "result";
          return isRepeat ? { ...outcome, repeated: true } : outcome;
        });
        deepStrictEqual(applied.outcomes.map(withoutMessage), expected);
        deepStrictEqual(applied.effects.meta, model.metaAt(at + 1));
        deepStrictEqual(contentOf(steady.state), contentOfModel(model));
        deepStrictEqual(sorted(steady.state.expiries), sorted(model.endsAt(at + 1)));
        deepStrictEqual(sorted(steady.state.leases), sorted(model.leasesAt(at + 1)));
        deepStrictEqual(sorted(steady.state.principals), sorted(model.principalsAt(at + 1)));

        const work = other.applying(at, batch(stampMs, ...all), () => true);
        let step = work.next();
        for (; step.done !== true; step = work.next()) if (flushesInPause) flush(at);
        const again = step.value;
        deepStrictEqual(again, applied, "the same over an overlay, with a pause wherever one is allowed");
        overlay.add(again.effects);
        for (const history of [
          new EventHistory(steady.state, steady.machine),
          new EventHistory(overlay, other),
        ])
          deepStrictEqual(changesMade(history), changesOfModel(model));
        if (!flushes) continue;
        flush((at + 1) as Slot);
        if (restarts) other = new Machine(overlay, disk.recovered(), testCrypto);
      }
    }),
    { numRuns: 400 },
  );
});

/** The model has no error messages. */
function withoutMessage(outcome: ReturnType<Bench["one"]>) {
  if (outcome.kind === "result") return outcome;
  const { code, conflict } = outcome.failure;
  return { kind: "failure", code, conflict };
}

function changesMade(history: EventReader) {
  const { compacted } = history;
  const all = [...history.events(compacted + 1)].map(changeText);
  return {
    all: all.sort(),
    ofKeys: KEYS.map((key) => changesOf(history, key).map(changeText)),
  };
}

function changesOfModel(model: Model) {
  const { revision, compacted } = model.metaAt(model.watermark);
  const changesBy = (lastChangeOf: Model["lastChangeOf"]) =>
    KEYS.map((key) => {
      const own: string[] = [];
      for (let at = revision; at > compacted; at--) {
        const change = lastChangeOf(key, at);
        if (change?.revision === at)
          own.push(changeText({ ...change, key: text(key), wallMs: 0, author: 0 }));
      }
      return own;
    });
  const past = new ShownPast(model);
  // The history lacks the delete of a key that is not removed yet. A read waits for that.
  const isWaiting = (key: string) => past.recordAt(key, revision) !== model.recordAtRevision(key, revision);
  const stored = changesBy((key, at) => model.lastChangeOf(key, at));
  const shown = changesBy((key, at) => past.lastChangeOf(key, at));
  return {
    all: stored.flat().sort(),
    ofKeys: KEYS.map((key, index) => shown[index]?.slice(isWaiting(key) ? 1 : 0)),
  };
}

function changeText({ key, revision, record, previousRevision }: ChangeRecord): string {
  return JSON.stringify([keyText(key), revision, record, previousRevision]);
}

function contentOf(state: TestState) {
  return [...state.range(new Uint8Array(0), undefined)].map(([key, record]) => [keyText(key), record]);
}

function contentOfModel(model: Model) {
  const all = [...model.keys()].sort().map((key) => [key, model.recordAt(key, model.watermark)] as const);
  return all.filter(([, record]) => record !== undefined);
}

function sorted<Key, Content>(map: ReadonlyMap<Key, Content>) {
  return [...map].sort(([left], [right]) => (left < right ? -1 : 1));
}

t.test("the model, like the machine, refuses a nested compare before an earlier step fails", async (t) => {
  const nested = { if: [{ key: "text", value: 1, is: ">" }], do: [{ get: "text" }] } as const;
  const failing = txnOperation({ do: [{ put: "absent", keepValue: true }, { txn: nested }] });
  const operations = [txnOperation({ do: [{ put: "text", value: "x" }] }), failing];
  const commands = operations.map((made, at) => command(made, { sequence: at + 1 }));
  const [model, bench] = [new Model(), new Bench()];
  model.apply(bench.slot as Slot, batch(0, ...commands));
  t.match(bench.apply(0, ...commands).outcomes[1], { failure: { code: "bad_value" } });
  t.match(model.executionOf(executionKey(commands[0]?.identity.client as Uint8Array, 2)), {
    outcome: { code: "bad_value" },
  });
});
