import { unreachable } from "../../base/assert.ts";
import type {
  Compare,
  RecordTest,
  Relation,
  StepAnswer,
  TxnStep,
} from "../../kv/arguments/operation-parts.ts";
import type { KeyInterval } from "../../kv/key-record.ts";
import { wideIdOf } from "../../kv/lease-id.ts";
import { recordField } from "../clients/key-fields.ts";
import { lifetimeBody, lifetimeField, wideIdField } from "../clients/lease-fields.ts";
import { bytesField, countField, malformed, positiveField, wordField, wordNumber } from "../fields.ts";
import type { kvd } from "../schema.generated.js";
import { changeBody, changeField } from "./change-fields.ts";

const TARGETS: readonly Compare["target"][] = [
  "exists",
  "value",
  "version",
  "create-revision",
  "mod-revision",
  "lease",
  "integer",
];
/** Added to the target of a range compare, so that an older node rejects it instead of comparing a single key. */
const OVER_RANGE = 64;
const RELATIONS: readonly Relation[] = ["=", "!=", "<", ">"];
const ANSWERS: readonly StepAnswer["kind"][] = ["put", "delete", "delete-range", "get", "range", "txn"];
const STEPS = [
  "put",
  "delete",
  "delete-range",
  "get",
  "modify",
  "update",
  "range",
  "txn",
  "compare",
] as const;

type StepBody = kvd.TxnStep.$Properties;
type IntervalBody = Pick<StepBody, "key" | "bounded" | "end">;

function intervalBody({ start: key, end }: KeyInterval): IntervalBody {
  return end === undefined ? { key } : { key, bounded: true, end };
}

function intervalField({ key, bounded, end }: IntervalBody): KeyInterval {
  return { start: bytesField(key), end: bounded === true ? bytesField(end) : undefined };
}

export function compareBody(compare: Compare): kvd.Compare.$Properties {
  const target = wordNumber(TARGETS, compare.target);
  if ("key" in compare) return { key: compare.key, target, ...testBody(compare) };
  return { ...intervalBody(compare.range), target: target + OVER_RANGE, ...testBody(compare) };
}

function testBody(
  test: RecordTest,
): Pick<kvd.Compare.$Properties, "relation" | "value" | "number" | "wideLeaseId"> {
  if (test.target === "exists") return { number: test.exists ? 1 : 0 };
  const relation = wordNumber(RELATIONS, test.relation);
  return "value" in test
    ? { relation, value: test.value }
    : { relation, number: test.number, ...wideIdOf(test) };
}

export function compareField(body: kvd.Compare.$Properties): Compare {
  const target = body.target ?? 0;
  if (target < OVER_RANGE) return { key: bytesField(body.key), ...testField(body, target) };
  return { range: intervalField(body), ...testField(body, target - OVER_RANGE) };
}

function testField(body: kvd.Compare.$Properties, targetNumber: number): RecordTest {
  const target = wordField(TARGETS, targetNumber, "target");
  const number = countField(body.number ?? 0, "number");
  if (target === "exists") {
    if (number > 1) malformed(`exists is ${number}; expected 0 or 1`);
    return { target, exists: number === 1 };
  }
  const relation = wordField(RELATIONS, body.relation ?? 0, "relation");
  if (target === "value" || target === "integer") return { target, relation, value: bytesField(body.value) };
  return { target, relation, number, ...wideIdField(body.wideLeaseId) };
}

/**
 * Encodes the steps. The compares and steps of a nested transaction follow it in the same list, so the limit on
 * the fields of a message bounds them all before any is decoded.
 */
export function stepBodies(steps: readonly TxnStep[], bodies: StepBody[] = []): StepBody[] {
  for (const step of steps) {
    bodies.push(stepBody(step));
    if (step.kind !== "txn") continue;
    for (const compare of step.compares)
      bodies.push({ kind: wordNumber(STEPS, "compare"), compare: compareBody(compare) });
    stepBodies([...step.steps, ...step.otherwise], bodies);
  }
  return bodies;
}

function stepBody(step: TxnStep): StepBody {
  const kind = wordNumber(STEPS, step.kind);
  switch (step.kind) {
    case "put":
    case "update": {
      const { key, value = null, previous, lifetime } = step;
      return { kind, key, value, keepsValue: value === null, previous, ...lifetimeBody(lifetime) };
    }
    case "modify": {
      const { change, argument: value, expected } = changeBody(step.change);
      return { kind, key: step.key, value, previous: step.previous, ttlMs: step.newTtlMs, change, expected };
    }
    case "delete":
      return { kind, key: step.key, previous: step.previous };
    case "delete-range":
      return { kind, ...intervalBody(step) };
    case "get":
      return { kind, key: step.key };
    case "range":
      return { kind, ...intervalBody(step), limit: step.limit, keysOnly: step.keysOnly, counts: step.counts };
    case "txn":
      return {
        kind,
        compares: step.compares.length,
        steps: step.steps.length,
        otherwise: step.otherwise.length,
      };
    default:
      return unreachable(step);
  }
}

/** The inverse of `stepBodies`. Throws MalformedError for invalid input. */
export function stepsField(bodies: readonly StepBody[]): readonly TxnStep[] {
  let at = 0;
  const next = (): StepBody => bodies[at++] ?? malformed("a nested transaction is incomplete");
  const steps: TxnStep[] = [];
  while (at < bodies.length) steps.push(stepField(next));
  return steps;
}

function stepField(next: () => StepBody): TxnStep {
  const body = next();
  const kind = wordField(STEPS, body.kind ?? 0, "step");
  const key = bytesField(body.key);
  const previous = body.previous === true;
  switch (kind) {
    case "put":
      return {
        kind,
        key,
        value: bytesField(body.value),
        previous,
        ...lifetimeField(body.ttlMs, body.leaseId),
      };
    case "update": {
      const value = body.keepsValue === true ? undefined : bytesField(body.value);
      return { kind, key, value, previous, ...lifetimeField(body.ttlMs, body.leaseId) };
    }
    case "modify": {
      const change = changeField({ ...body, argument: body.value });
      return { kind, key, change, previous, newTtlMs: countField(body.ttlMs ?? 0, "time to live") };
    }
    case "delete":
      return { kind, key, previous };
    case "delete-range":
      return { kind, ...intervalField(body) };
    case "get":
      return { kind, key };
    case "range": {
      const limit = countField(body.limit ?? 0, "limit");
      return {
        kind,
        ...intervalField(body),
        limit,
        keysOnly: body.keysOnly === true,
        counts: body.counts === true,
      };
    }
    case "txn":
      return {
        kind,
        compares: times(body.compares, () =>
          compareField(next().compare ?? malformed("a compare is missing")),
        ),
        steps: times(body.steps, () => stepField(next)),
        otherwise: times(body.otherwise, () => stepField(next)),
      };
    case "compare":
      return malformed("expected an operation, got a compare");
    default:
      return unreachable(kind);
  }
}

/** Does not preallocate, because the count is untrusted. */
function times<Item>(count: number | null | undefined, read: () => Item): readonly Item[] {
  const items: Item[] = [];
  while (items.length < (count ?? 0)) items.push(read());
  return items;
}

/** Encodes the result of a step. */
export function answerBody(answer: StepAnswer): kvd.StepAnswer.$Properties {
  const kind = wordNumber(ANSWERS, answer.kind);
  switch (answer.kind) {
    case "put": {
      const { createRevision, version, previous } = answer;
      return { kind, createRevision, version, record: previous ?? null };
    }
    case "delete":
      return { kind, deleted: answer.deleted, record: answer.previous ?? null };
    case "delete-range":
      return { kind, count: answer.count };
    case "get":
      return { kind, record: answer.record ?? null };
    case "range": {
      const { items, more, count } = answer;
      return { kind, items: [...items], more, counted: count !== undefined, count: count ?? 0 };
    }
    case "txn":
      return { kind, succeeded: answer.succeeded, answers: answer.answers.map(answerBody) };
    default:
      return unreachable(answer);
  }
}

/** The inverse of `answerBody`. Throws MalformedError for invalid input. */
export function answerField(body: kvd.StepAnswer.$Properties): StepAnswer {
  const kind = wordField(ANSWERS, body.kind ?? 0, "answer");
  switch (kind) {
    case "put":
      return { kind, ...createdField(body), previous: recordField(body.record) };
    case "delete":
      return { kind, deleted: body.deleted === true, previous: recordField(body.record) };
    case "delete-range":
      return { kind, count: countField(body.count ?? 0, "count") };
    case "get":
      return { kind, record: recordField(body.record) };
    case "range": {
      const items = (body.items ?? []).map(({ key, record }) => {
        return { key: bytesField(key), record: recordField(record) ?? malformed("an item without a record") };
      });
      const count = body.counted === true ? countField(body.count ?? 0, "count") : undefined;
      return { kind, items, more: body.more === true, count };
    }
    case "txn":
      return { kind, succeeded: body.succeeded === true, answers: (body.answers ?? []).map(answerField) };
    default:
      return unreachable(kind);
  }
}

interface CreatedBody {
  readonly createRevision?: number | null | undefined;
  readonly version?: number | null | undefined;
}

function createdField({ createRevision, version }: CreatedBody): {
  readonly createRevision: number;
  readonly version: number;
} {
  return {
    createRevision: positiveField(createRevision ?? 0, "create revision"),
    version: positiveField(version ?? 0, "version"),
  };
}
