import fc from "fast-check";
import type { Conflict, Failure } from "../../../src/core/base/errors.ts";
import type { Ballot, GroupId, NodeId, Slot } from "../../../src/core/base/ids.ts";
import { LOAD_GROUPINGS, LOAD_ORDERS } from "../../../src/core/base/load-report.ts";
import { ROLES } from "../../../src/core/kv/access/principal.ts";
import type { FieldTypes, StoredType } from "../../../src/core/kv/arguments/fields.ts";
import type { StepAnswer } from "../../../src/core/kv/arguments/operation-parts.ts";
import { AUDIT_KINDS } from "../../../src/core/kv/audit/entry.ts";
import type { RequestIdentity, Result } from "../../../src/core/kv/command.ts";
import type { KeyRecord } from "../../../src/core/kv/key-record.ts";
import { OPERATIONS } from "../../../src/core/kv/operations/all.ts";
import { firstCursor } from "../../../src/core/kv/shards/page.ts";
import type { Value } from "../../../src/core/paxos/value.ts";
import type { MemberStep } from "../../../src/core/wire/member-messages.ts";
import type {
  EventItem,
  Freshness,
  RangeItem,
  Reply,
  ReplyBody,
  SlotItem,
} from "../../../src/core/wire/reply-messages.ts";
import type { ChangeKeysRequest, Consistency, Request } from "../../../src/core/wire/request-messages.ts";
import { LINEARIZABLE } from "../../../src/core/wire/request-messages.ts";
import { membershipOf } from "../paxos/fixtures.ts";

const COUNT_MAX = Number.MAX_SAFE_INTEGER;

export const count = fc.oneof(
  fc.constantFrom(0, 1, 127, 128, 2 ** 32 - 1, 2 ** 32, COUNT_MAX),
  fc.maxSafeNat(),
);
export const positive = count.map((value) => Math.max(1, value));
export const slot = count.map((value) => value as Slot);
export const amount = fc.oneof(
  count,
  fc.double({ min: 0, max: 1e9, noNaN: true }).map((value) => value + 0),
);
export const node = fc.integer({ min: 1, max: 1023 }).map((value) => value as NodeId);
export const usedBallot = fc
  .tuple(fc.oneof(fc.constantFrom(1, 2 ** 43 - 1), fc.integer({ min: 1, max: 2 ** 43 - 1 })), node)
  .map(([round, id]) => (round * 1024 + id) as Ballot);
export const ballot = fc.oneof(fc.constant(0 as Ballot), usedBallot);
export const digest = fc.oneof(fc.constantFrom(0, 2 ** 32 - 1), fc.integer({ min: 0, max: 2 ** 32 - 1 }));
export const group = fc.oneof(fc.constantFrom(0, 2 ** 32 - 1), fc.nat());
export const name = fc.string({ maxLength: 60, unit: "grapheme" });

/** Generates ordinary objects, never ones without a prototype. */
export function shape<T>(model: { [Key in keyof T]: fc.Arbitrary<T[Key]> }): fc.Arbitrary<T> {
  return fc.record(model, { noNullPrototype: true }) as fc.Arbitrary<T>;
}

/** The same, with an owner or without one. */
export function owned<T extends object>(
  made: fc.Arbitrary<T>,
): fc.Arbitrary<T & { readonly owner?: string }> {
  return fc
    .tuple(made, fc.constantFrom("", "ada"))
    .map(([one, owner]) => (owner === "" ? one : { ...one, owner }));
}

/** Generates byte arrays with their own buffers; those of fast-check may share one. */
export function bytes(lengths: { readonly minLength?: number; readonly maxLength: number }) {
  return fc.uint8Array(lengths).map((value) => new Uint8Array(value));
}

export const value: fc.Arbitrary<Value> = fc.oneof(
  fc.constant<Value>({ kind: "noop", bytes: new Uint8Array(0) }),
  shape({
    kind: fc.constantFrom("batch" as const, "membership" as const, "genesis" as const),
    bytes: bytes({ maxLength: 300 }),
  }),
);

export const identity: fc.Arbitrary<RequestIdentity> = fc
  .record({
    client: bytes({ minLength: 16, maxLength: 16 }),
    sequence: positive,
    acknowledged: count,
    deadlineMs: fc.maxSafeNat().map((value) => Math.min(value, COUNT_MAX - 30_000)),
  })
  .map((made) => ({ ...made, acknowledged: Math.min(made.acknowledged, made.sequence - 1) }));

const slotItem: fc.Arbitrary<SlotItem> = shape({
  slot,
  ballot,
  kind: fc.constantFrom("noop", "batch", "membership", "genesis", "damaged"),
  bytes: count,
  commands: count,
  operations: fc
    .uniqueArray(fc.tuple(name, positive), { maxLength: 3, selector: ([word]) => word })
    .map((counted) => new Map(counted)),
});
export const shortBytes = bytes({ maxLength: 40 });
export const interval = shape({ start: shortBytes, end: fc.option(shortBytes, { nil: undefined }) });
const consistency: fc.Arbitrary<Consistency> = fc.oneof(
  fc.constant({ level: "linearizable" } as const),
  shape({ level: fc.constant("linearizable" as const), minRevision: positive }),
  shape({ level: fc.constant("sequential" as const), token: slot }),
  shape({ level: fc.constant("sequential" as const), token: slot, minRevision: positive }),
  fc.constant({ level: "stale" } as const),
  shape({ level: fc.constant("stale" as const), maxStalenessMs: amount, minRevision: positive }),
);

const rangeRequest = {
  kind: fc.constant("range" as const),
  id: count,
  timeoutMs: amount,
  start: bytes({ maxLength: 40 }),
  end: fc.option(bytes({ maxLength: 40 }), { nil: undefined }),
  limit: fc.integer({ min: 1, max: 2 ** 32 - 1 }),
  bytesMax: fc.integer({ min: 1, max: 2 ** 32 - 1 }),
  keysOnly: fc.boolean(),
  consistency,
};

const memberStep: fc.Arbitrary<MemberStep> = fc.oneof(
  shape({
    kind: fc.constant("add" as const),
    name,
    address: shape({ host: fc.constantFrom("127.0.0.1", "::1"), port: fc.integer({ min: 1, max: 65_535 }) }),
    vote: fc.boolean(),
  }),
  shape({ kind: fc.constantFrom("promote" as const, "remove" as const), name }),
  shape({ kind: fc.constant("update" as const), name, key: bytes({ minLength: 32, maxLength: 32 }) }),
  shape({ kind: fc.constant("update" as const), name, address: fc.constant({ host: "db1", port: 7400 }) }),
);

const keyChange: fc.Arbitrary<ChangeKeysRequest["change"]> = fc.oneof(
  shape({ kind: fc.constant("certificate" as const), text: fc.string() }),
  shape({ kind: fc.constant("new-pair" as const) }),
  shape({
    kind: fc.constantFrom(
      "add-cluster-key" as const,
      "use-cluster-key" as const,
      "keep-cluster-key" as const,
    ),
    key: bytes({ minLength: 32, maxLength: 32 }),
  }),
);

export const request: fc.Arbitrary<Request> = fc.oneof(
  shape({
    kind: fc.constant("map" as const),
    id: count,
    timeoutMs: amount,
    known: count,
    consistency: fc.constant(LINEARIZABLE),
  }),
  shape({
    kind: fc.constant("copy-page" as const),
    id: count,
    timeoutMs: amount,
    epoch: count,
    cursor: bytes({ minLength: 1, maxLength: 40 }).map(firstCursor),
    consistency: fc.constant(LINEARIZABLE),
    group: fc.integer({ min: 1, max: 9999 }).map((id) => id as GroupId),
  }),
  shape({
    kind: fc.constant("mutate" as const),
    id: count,
    timeoutMs: amount,
    command: bytes({ minLength: 1, maxLength: 400 }),
    forwarded: fc.boolean(),
  }),
  shape({
    kind: fc.constant("mutate" as const),
    id: count,
    timeoutMs: amount,
    command: bytes({ minLength: 1, maxLength: 400 }),
    forwarded: fc.constant(true),
    clientLink: fc.integer().filter((link) => link !== 0),
  }),
  shape({
    kind: fc.constant("get" as const),
    id: count,
    timeoutMs: amount,
    key: bytes({ maxLength: 40 }),
    consistency,
  }),
  shape({
    kind: fc.constant("get" as const),
    id: count,
    timeoutMs: amount,
    key: bytes({ maxLength: 40 }),
    consistency,
    revision: positive,
  }),
  shape(rangeRequest),
  shape({ ...rangeRequest, revision: positive }),
  shape({
    kind: fc.constant("leases" as const),
    id: count,
    timeoutMs: amount,
    from: count,
    limit: fc.integer({ min: 1, max: 2 ** 32 - 1 }),
    keysMax: fc.nat(),
    consistency,
  }),
  shape({
    kind: fc.constant("side-log" as const),
    id: count,
    timeoutMs: amount,
    consistency: fc.constant(LINEARIZABLE),
    question: shape({ from: count }),
  }),
  shape({
    kind: fc.constant("audit" as const),
    id: count,
    timeoutMs: amount,
    consistency: fc.constant(LINEARIZABLE),
    question: shape({
      sinceMs: fc.option(count, { nil: undefined }),
      untilMs: fc.option(count, { nil: undefined }),
      who: fc.option(name, { nil: undefined }),
      what: fc.option(fc.constantFrom(...AUDIT_KINDS), { nil: undefined }),
      prefix: fc.option(bytes({ minLength: 1, maxLength: 40 }), { nil: undefined }),
      before: fc.option(count, { nil: undefined }),
      limit: count,
    }),
  }),
  shape({
    kind: fc.constant("load" as const),
    id: count,
    timeoutMs: amount,
    question: shape({
      node: name,
      by: fc.constantFrom(...LOAD_GROUPINGS),
      depth: count,
      sort: fc.constantFrom(...LOAD_ORDERS),
      limit: count,
    }),
  }),
  shape({ kind: fc.constant("floor" as const), id: count, timeoutMs: amount, consistency }),
  shape({ kind: fc.constant("principals" as const), id: count, timeoutMs: amount, consistency }),
  shape({
    kind: fc.constant("watch" as const),
    id: count,
    timeoutMs: amount,
    start: bytes({ maxLength: 40 }),
    end: fc.option(bytes({ maxLength: 40 }), { nil: undefined }),
    from: count,
    skip: fc.nat(),
    previous: fc.boolean(),
    limit: fc.integer({ min: 1, max: 2 ** 32 - 1 }),
    bytesMax: fc.integer({ min: 1, max: 2 ** 32 - 1 }),
    waitMs: amount,
    consistency,
  }),
  shape({
    kind: fc.constant("history" as const),
    id: count,
    timeoutMs: amount,
    key: bytes({ maxLength: 40 }),
    before: count,
    limit: fc.integer({ min: 1, max: 2 ** 32 - 1 }),
    bytesMax: fc.integer({ min: 1, max: 2 ** 32 - 1 }),
    consistency,
  }),
  shape({ kind: fc.constant("status" as const), id: count }),
  shape({ kind: fc.constant("measure" as const), id: count }),
  shape({ kind: fc.constantFrom("ping" as const, "cancel" as const), id: count }),
  shape({ kind: fc.constant("ping" as const), id: count, wantsVote: fc.constant(true as const) }),
  shape({ kind: fc.constant("hand-over" as const), id: count, timeoutMs: amount, to: name }),
  shape({ kind: fc.constantFrom("stand" as const, "members" as const), id: count, timeoutMs: amount }),
  shape({
    kind: fc.constant("change-members" as const),
    id: count,
    timeoutMs: amount,
    epoch: count,
    step: memberStep,
    dryRun: fc.boolean(),
  }),
  shape({ kind: fc.constant("shorten-log" as const), id: count, timeoutMs: amount, keep: count }),
  shape({ kind: fc.constant("age" as const), id: count, timeoutMs: amount, ageMs: amount }),
  shape({ kind: fc.constant("state-hash" as const), id: count, timeoutMs: amount, at: slot }),
  shape({ kind: fc.constant("backup" as const), id: count, untilMs: count }),
  shape({ kind: fc.constant("refetch" as const), id: count, timeoutMs: amount }),
  shape({ kind: fc.constant("change-keys" as const), id: count, timeoutMs: amount, change: keyChange }),
  shape({
    kind: fc.constant("log" as const),
    id: count,
    timeoutMs: amount,
    from: slot,
    limit: fc.integer({ min: 1, max: 2 ** 32 - 1 }),
  }),
  shape({
    kind: fc.constant("snapshot" as const),
    id: count,
    timeoutMs: amount,
    least: slot,
    maxAgeMs: amount,
  }),
  shape({ kind: fc.constant("recording" as const), id: count, timeoutMs: amount, page: count }),
  shape({
    kind: fc.constant("chunk" as const),
    id: count,
    timeoutMs: amount,
    hash: bytes({ minLength: 32, maxLength: 32 }),
    index: fc.nat(),
  }),
);

export const hint = shape({
  name,
  host: fc.string({ minLength: 1, maxLength: 40 }),
  port: fc.integer({ min: 1, max: 65_535 }),
});
const optionalHint = fc.option(hint, { nil: undefined });

export const record: fc.Arbitrary<KeyRecord> = fc
  .record<KeyRecord>({
    value: bytes({ maxLength: 1300 }),
    createRevision: positive,
    modRevision: positive,
    version: positive,
    leaseId: count,
  })
  .map((made) => ({ ...made, modRevision: Math.max(made.createRevision, made.modRevision) }));
const optionalRecord = fc.option(record, { nil: undefined });

const status = shape({
  id: node,
  name,
  endpoint: name,
  clusterId: bytes({ minLength: 32, maxLength: 32 }),
  role: fc.constantFrom("follower" as const, "candidate" as const, "leader" as const),
  serving: fc.boolean(),
  ballot: name,
  leader: optionalHint,
  chosen: slot,
  applied: slot,
  stateDurable: slot,
  firstKept: slot,
  end: slot,
  digest,
  stateHash: count,
  revision: count,
  keys: count,
  timeMs: amount,
  leaderLeaseMs: count,
  leased: fc.boolean(),
  logBytes: count,
  stateBytes: count,
  startCount: positive,
  damaged: count,
  version: name,
  alarms: fc.array(name, { maxLength: 3 }),
  voters: fc.array(name, { maxLength: 3 }),
  peers: fc.array(
    shape({
      name,
      up: fc.boolean(),
      rttMs: amount,
      loss: amount,
      path: shape({
        datagramBytes: count,
        acked: count,
        lost: count,
        largeLost: count,
        windowBytes: count,
        queuedBytes: count,
        keysAgeMs: positive,
      }),
    }),
    { maxLength: 4 },
  ),
  counters: fc.array(fc.tuple(name, amount), { maxLength: 4 }).map((entries) => new Map(entries)),
  measures: shape({
    wallMs: amount,
    figures: fc.array(fc.tuple(name, amount), { maxLength: 3 }).map((entries) => new Map(entries)),
    settings: fc.array(fc.tuple(name, name), { maxLength: 3 }).map((entries) => new Map(entries)),
    timings: fc
      .array(fc.tuple(name, fc.array(count, { maxLength: 4 })), { maxLength: 3 })
      .map((entries) => new Map(entries)),
  }),
});

const plainAnswer: fc.Arbitrary<StepAnswer> = fc.oneof(
  shape({
    kind: fc.constant("put" as const),
    createRevision: positive,
    version: positive,
    previous: optionalRecord,
  }),
  shape({ kind: fc.constant("delete" as const), deleted: fc.boolean(), previous: optionalRecord }),
  shape({ kind: fc.constant("delete-range" as const), count }),
  shape({ kind: fc.constant("get" as const), record: optionalRecord }),
  shape({
    kind: fc.constant("range" as const),
    items: fc.array(shape({ key: bytes({ minLength: 1, maxLength: 40 }), record }), { maxLength: 2 }),
    more: fc.boolean(),
    count: fc.option(count, { nil: undefined }),
  }),
);

const answer: fc.Arbitrary<StepAnswer> = fc.oneof(
  { weight: 5, arbitrary: plainAnswer },
  shape({
    kind: fc.constant("txn" as const),
    succeeded: fc.boolean(),
    answers: fc.array(plainAnswer, { maxLength: 2 }),
  }),
);

/** An arbitrary for each type of result field. */
export const STORED: { readonly [Type in StoredType]: fc.Arbitrary<FieldTypes[Type]> } = {
  flag: fc.boolean(),
  count,
  positive,
  bytesIfAny: fc.option(bytes({ maxLength: 60 }), { nil: undefined }),
  record: optionalRecord,
  answers: fc.array(answer, { maxLength: 5 }),
};

/** A result of any operation. */
export const result = fc.oneof(
  ...OPERATIONS.map(({ kind, result }) => {
    const fields = Object.entries(result).map(([name, { type }]) => [name, STORED[type]] as const);
    return shape<object>({ kind: fc.constant(kind), revision: count, ...Object.fromEntries(fields) });
  }),
) as fc.Arbitrary<Result>;

const conflict: fc.Arbitrary<Conflict> = fc.oneof(
  shape({ kind: fc.constant("revision" as const), revision: count }),
  shape({ kind: fc.constant("count" as const), count }),
);

const failed = fc
  .tuple(
    shape({
      code: fc.constantFrom(
        "no_leader" as const,
        "expired" as const,
        "condition_failed" as const,
        "compacted" as const,
      ),
      outcome: fc.constantFrom("not_applied" as const, "unknown" as const),
      retryable: fc.boolean(),
      message: name,
    }),
    fc.option(conflict, { nil: undefined }),
    positive,
  )
  .map(([made, stands, oldest]): Failure => {
    if (stands !== undefined) return { ...made, conflict: stands };
    return made.code === "compacted" ? { ...made, oldest } : made;
  });

const event: fc.Arbitrary<EventItem> = fc
  .record<EventItem>({
    key: bytes({ minLength: 1, maxLength: 40 }),
    revision: positive,
    record: optionalRecord,
    previousRevision: count,
    previous: optionalRecord,
  })
  .map((made) => ({ ...made, previousRevision: Math.min(made.previousRevision, made.revision - 1) }))
  .chain((made) =>
    fc.constantFrom<EventItem>(
      made,
      { ...made, wallMs: 1 },
      { ...made, wallMs: 9, effectiveRevision: 2 ** 50, effectiveMs: 7 },
      { ...made, wallMs: 2 ** 48 - 1, author: { kind: "lease" } },
      { ...made, wallMs: 2 ** 41, author: { kind: "principal", id: "ada" } },
    ),
  );

const itemKey = bytes({ minLength: 1, maxLength: 40 });
const rangeItem: fc.Arbitrary<RangeItem> = fc.oneof(
  shape({ key: itemKey, record }),
  shape({ key: itemKey, record, timeLeftMs: count }),
);

const body: fc.Arbitrary<ReplyBody> = fc.oneof(
  shape({ kind: fc.constant("result" as const), result }),
  shape({ kind: fc.constant("report" as const), content: bytes({ maxLength: 40 }) }),
  shape({ kind: fc.constant("floor" as const), floor: count, compacted: count }),
  shape({ kind: fc.constant("record" as const), record: optionalRecord }),
  shape({ kind: fc.constant("record" as const), record, timeLeftMs: count }),
  shape({
    kind: fc.constant("principals" as const),
    principals: fc.array(
      shape({
        id: name,
        role: fc.constantFrom(...ROLES),
        prefix: bytes({ maxLength: 40 }),
        graceLeftMs: fc.option(count, { nil: undefined }),
        format: fc.constantFrom(1 as const, 2 as const),
        keyTag: fc.nat().map((tag) => tag.toString(16)),
      }),
      { maxLength: 3 },
    ),
  }),
  shape({
    kind: fc.constant("leases" as const),
    leases: fc.array(
      owned(
        shape({
          id: positive,
          ttlMs: positive,
          timeLeftMs: count,
          keyCount: count,
          keys: fc.array(bytes({ minLength: 1, maxLength: 40 }), { maxLength: 3 }),
        }),
      ),
      { maxLength: 3 },
    ),
    more: fc.boolean(),
  }),
  shape({
    kind: fc.constant("range" as const),
    items: fc.array(rangeItem, { maxLength: 5 }),
    more: fc.boolean(),
  }),
  shape({
    kind: fc.constant("events" as const),
    events: fc.array(event, { maxLength: 4 }),
    next: positive,
    skip: fc.nat(),
  }),
  shape({
    kind: fc.constant("history" as const),
    events: fc.array(event, { maxLength: 4 }),
    more: fc.boolean(),
  }),
  shape({ kind: fc.constant("status" as const), status }),
  fc.constant<ReplyBody>({ kind: "pong" }),
  fc.integer({ min: 1 }).map((waitMs): ReplyBody => ({ kind: "pong", waitMs })),
  fc.integer({ min: 1 }).map((heldFrom): ReplyBody => ({ kind: "pong", heldFrom })),
  shape({
    kind: fc.constant("pong" as const),
    vote: shape({
      ballot: usedBallot,
      epoch: count,
      index: fc.option(
        positive.map((index) => index as Slot),
        { nil: undefined },
      ),
    }),
  }),
  shape({ kind: fc.constant("handed-over" as const), to: name }),
  shape({ kind: fc.constant("shortening" as const), below: slot }),
  shape({ kind: fc.constant("age" as const), last: count }),
  shape({
    kind: fc.constant("state-hash" as const),
    watermark: slot,
    at: slot,
    state: fc.option(shape({ hash: count, keys: count }), { nil: undefined }),
  }),
  shape({
    kind: fc.constant("log" as const),
    firstKept: slot,
    chosen: slot,
    end: slot,
    next: slot,
    slots: fc.array(slotItem, { maxLength: 3 }),
  }),
  shape({
    kind: fc.constant("members" as const),
    view: shape({
      clusterId: bytes({ minLength: 32, maxLength: 32 }),
      genesis: fc.constantFrom(membershipOf(1), membershipOf(3)),
      membership: fc.constantFrom(membershipOf(2), membershipOf(5)),
      settled: fc.boolean(),
      clusterKeys: fc.option(
        fc.array(bytes({ minLength: 32, maxLength: 32 }), { minLength: 1, maxLength: 2 }),
        { nil: undefined },
      ),
    }).map(({ clusterKeys, ...view }) => (clusterKeys === undefined ? view : { ...view, clusterKeys })),
  }),
  shape({
    kind: fc.constant("snapshot" as const),
    offered: fc.option(
      shape({
        manifest: bytes({ minLength: 1, maxLength: 40 }),
        hash: bytes({ minLength: 32, maxLength: 32 }),
        chunks: fc.integer({ min: 0, max: 2 ** 32 - 1 }),
      }),
      { nil: undefined },
    ),
  }),
  shape({
    kind: fc.constant("chunk" as const),
    content: fc.option(bytes({ maxLength: 40 }), { nil: undefined }),
  }),
  shape({ kind: fc.constant("failure" as const), failure: failed }),
);

const level = fc.constantFrom("linearizable" as const, "sequential" as const, "stale" as const);
const freshness: fc.Arbitrary<Freshness> = fc.oneof(shape({ level }), shape({ level, ageMs: amount }));

/** The kinds of answers that say how fresh they are. */
const FRESH: readonly ReplyBody["kind"][] = ["record", "range", "floor", "leases", "principals"];

export const reply: fc.Arbitrary<Reply> = fc
  .tuple(
    shape({ id: count, body, applied: slot, revision: count, leader: optionalHint, servedBy: name }),
    fc.option(freshness, { nil: undefined }),
  )
  .map(
    ([made, fresh]): Reply =>
      fresh === undefined || !FRESH.includes(made.body.kind) ? made : { ...made, freshness: fresh },
  );
