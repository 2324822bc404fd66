import { unreachable } from "../../base/assert.ts";
import type { Compare, Relation, StepAnswer, TxnStep } from "../../kv/arguments/operation-parts.ts";
import { recordField } from "../clients/key-fields.ts";
import { lifetimeBody, lifetimeField } from "../clients/lease-fields.ts";
import { bytesField, countField, malformed, positiveField, wordField, wordNumber } from "../fields.ts";
import type { kvd } from "../schema.generated.js";
import { changeBody, changeField } from "./change-fields.ts";

const TARGETS: readonly Compare["target"][] = [
  "exists",
  "value",
  "version",
  "create-revision",
  "mod-revision",
];
const RELATIONS: readonly Relation[] = ["=", "!=", "<", ">"];
const ANSWERS: readonly StepAnswer["kind"][] = ["put", "delete", "delete-range", "get"];
const STEPS: readonly TxnStep["kind"][] = ["put", "delete", "delete-range", "get", "modify"];

export function compareBody(compare: Compare): kvd.Compare.$Properties {
  const { key } = compare;
  const target = wordNumber(TARGETS, compare.target);
  switch (compare.target) {
    case "exists":
      return { key, target, number: compare.exists ? 1 : 0 };
    case "value":
      return { key, target, relation: wordNumber(RELATIONS, compare.relation), value: compare.value };
    case "version":
    case "create-revision":
    case "mod-revision":
      return { key, target, relation: wordNumber(RELATIONS, compare.relation), number: compare.number };
    default:
      return unreachable(compare);
  }
}

export function compareField(body: kvd.Compare.$Properties): Compare {
  const key = bytesField(body.key);
  const target = wordField(TARGETS, body.target ?? 0, "target");
  const number = countField(body.number ?? 0, "number");
  if (target === "exists") {
    if (number > 1) malformed(`exists is ${number}; expected 0 or 1`);
    return { target, key, exists: number === 1 };
  }
  const relation = wordField(RELATIONS, body.relation ?? 0, "relation");
  if (target === "value") return { target, key, relation, value: bytesField(body.value) };
  return { target, key, relation, number };
}

/** A step as it is sent. */
export function stepBody(step: TxnStep): kvd.TxnStep.$Properties {
  const kind = wordNumber(STEPS, step.kind);
  switch (step.kind) {
    case "put":
      return {
        kind,
        key: step.key,
        value: step.value,
        previous: step.previous,
        ...lifetimeBody(step.lifetime),
      };
    case "modify": {
      const { change, argument: value, expected } = changeBody(step.change);
      return { kind, key: step.key, value, previous: step.previous, ttlMs: step.newTtlMs, change, expected };
    }
    case "delete":
      return { kind, key: step.key, previous: step.previous };
    case "delete-range":
      return step.end === undefined
        ? { kind, key: step.start }
        : { kind, key: step.start, bounded: true, end: step.end };
    case "get":
      return { kind, key: step.key };
    default:
      return unreachable(step);
  }
}

/** Reads what `stepBody` gave; throws MalformedError for anything else. */
export function stepField(body: kvd.TxnStep.$Properties): TxnStep {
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
    case "modify": {
      const change = changeField({ ...body, argument: body.value });
      return { kind, key, change, previous, newTtlMs: countField(body.ttlMs ?? 0, "time to live") };
    }
    case "delete":
      return { kind, key, previous };
    case "delete-range":
      return { kind, start: key, end: body.bounded === true ? bytesField(body.end) : undefined };
    case "get":
      return { kind, key };
    default:
      return unreachable(kind);
  }
}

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
    default:
      return unreachable(answer);
  }
}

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
