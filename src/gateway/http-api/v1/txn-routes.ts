import { bytesOf } from "../../../client/arguments/key-bytes.ts";
import {
  type TxnCompare,
  type TxnDo,
  type TxnRequest,
  type TxnTest,
  txnOperation,
} from "../../../client/arguments/txn.ts";
import type { IntervalOptions, LifetimeOptions } from "../../../client/options.ts";
import type { TxnAnswer, TxnReply } from "../../../client/replies.ts";
import { present } from "../../../core/base/assert.ts";
import { TXN_BYTES_MAX, TXN_OPERATIONS_MAX } from "../../../core/base/limits.ts";
import { choiceOf } from "../../../core/base/text/choice.ts";
import { parseDecimal } from "../../../core/kv/arguments/decimal.ts";
import { type Json, printJson } from "../../../core/kv/arguments/json-text.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { choiceAccess } from "../../../core/kv/operations/txn/txn-steps.ts";
import { jsonBytes } from "../../../system/text/key-text.ts";
import { json, replayHeaders } from "../http/answer.ts";
import { tooMany } from "../http/body.ts";
import { CHANGE_PARAMETERS } from "../http/common-parameters.ts";
import { badRequest, HttpError } from "../http/http-error.ts";
import { isString, JsonFields } from "../http/json-fields.ts";
import {
  checkedKey,
  checkedValue,
  headOf,
  intervalField,
  lifetimeField,
  newTtlField,
  refuseEmptyBound,
} from "../http/keys.ts";
import type { Input, Plan, Route } from "../http/route.ts";
import { COUNT, FLAG, jsonContent, LEASE_ENDED, list, object } from "../http/schemas.ts";
import { askedInJson, modificationOf, OPS } from "../simple/simple-modify.ts";
import { ANSWERS, COMPARE, RELATIONS, STEP, STEPS } from "./txn-schemas.ts";

/** `POST /v1/txn` and `/v1/batch`. */
export const TXN_ROUTES: readonly Route[] = [
  {
    method: "POST",
    path: "/v1/txn",
    access: "write",
    fence: true,
    parameters: CHANGE_PARAMETERS,
    bodyBytesMax: 2 * TXN_BYTES_MAX,
    document: {
      tag: "several keys",
      summary: "Runs one of two lists of operations atomically, depending on whether all compares hold.",
      body: {
        describe: "the comparisons, and the operations to run on success or failure",
        content: {
          "application/json": object({ "compare?": list(COMPARE), "then?": list(STEP), "else?": list(STEP) }),
        },
      },
      replies: {
        200: jsonContent(
          "one of the branches was applied",
          object({ succeeded: FLAG, revision: COUNT, answers: ANSWERS }),
        ),
        404: LEASE_ENDED,
        409: jsonContent("a comparison failed, and there is no else branch", object({})),
      },
    },
    plan: planTxn,
  },
  {
    method: "POST",
    path: "/v1/batch",
    access: "write",
    fence: true,
    parameters: CHANGE_PARAMETERS,
    bodyBytesMax: 2 * TXN_BYTES_MAX,
    document: {
      tag: "several keys",
      summary: "Runs a list of operations atomically, at one revision.",
      body: {
        describe: "the operations",
        content: { "application/json": object({ operations: list(STEP) }) },
      },
      replies: { 200: jsonContent("done", object({ revision: COUNT, answers: ANSWERS })), 404: LEASE_ENDED },
    },
    plan: planBatch,
  },
];

const LISTS = ["compare", "then", "else"];

async function planTxn({ body }: Input): Promise<Plan> {
  const fields = new JsonFields(await body.list(TXN_OPERATIONS_MAX), LISTS);
  const request = requestOf(fields, "", { entries: 0 });
  const hasElse = fields.json("else") !== undefined;
  return {
    touches: choiceAccess(txnOperation(request)),
    act: async ({ client, change }) => {
      const reply = await client.txn(request, change);
      const { succeeded, revision } = reply;
      if (!succeeded && !hasElse)
        throw new HttpError(409, "condition_failed", "a comparison failed; nothing was changed", {
          headers: replayHeaders(reply),
        });
      return json({ succeeded, revision, answers: answersOf(request, reply) }, reply);
    },
  };
}

async function planBatch({ body }: Input): Promise<Plan> {
  const fields = new JsonFields(await body.list(TXN_OPERATIONS_MAX), ["operations"]);
  fields.need(fields.json("operations"), "operations");
  const request = { do: listOf(fields.items("operations"), "operations", { entries: 0 }, stepOf) };
  if (request.do.length === 0) throw badRequest("the request is empty; specify at least one operation");
  return {
    touches: choiceAccess(txnOperation(request)),
    act: async ({ client, change }) => {
      const reply = await client.txn(request, change);
      return json({ revision: reply.revision, answers: answersOf(request, reply) }, reply);
    },
  };
}

/** Running count of a request's compares and operations, including nested transactions. */
interface Tally {
  entries: number;
}

/** `within` prefixes the list names in error messages. */
function requestOf(fields: JsonFields, within: string, tally: Tally): TxnRequest {
  return {
    if: listOf(fields.items("compare"), `${within}compare`, tally, compareOf),
    do: listOf(fields.items("then"), `${within}then`, tally, stepOf),
    else: listOf(fields.items("else"), `${within}else`, tally, stepOf),
  };
}

function listOf<Entry>(
  items: Iterable<Json> | undefined,
  where: string,
  tally: Tally,
  entryOf: (item: Json, where: string, tally: Tally) => Entry,
): readonly Entry[] {
  return Array.from(items ?? [], (item, index) => {
    if (++tally.entries > TXN_OPERATIONS_MAX) throw tooMany(TXN_OPERATIONS_MAX);
    return entryOf(item, `${where}[${index}]`, tally);
  });
}

const COMPARED = ["exists", "value", "version", "revision", "create_revision", "lease"] as const;
const BOUNDS = ["prefix", "start", "end"];

function compareOf(item: Json, where: string): TxnCompare {
  const fields = new JsonFields(item, ["key", ...BOUNDS, "is", ...COMPARED], where);
  const range = rangeOf(fields);
  const key = fields.bytes("key");
  if (key !== undefined && range !== undefined)
    throw badRequest(`${where}: a key and a range are mutually exclusive; specify one`);
  const subject = range === undefined ? { key: checkedKey(fields.need(key, "key"), "") } : { range };
  return { ...subject, ...testOf(fields, where) };
}

function testOf(fields: JsonFields, where: string): TxnTest {
  const named = COMPARED.filter((name) => fields.has(name) || fields.has(`${name}_b64`));
  const [target] = named;
  if (target === undefined || named.length > 1)
    throw badRequest(`${where}: specify one of ${COMPARED.join(", ")} to compare`);
  const is = RELATIONS.find((candidate) => candidate === (fields.text("is") ?? "="));
  if (is === undefined) throw badRequest(`${where}.is: one of ${RELATIONS.join(" ")} is required`);
  if (target === "exists") {
    if (is !== "=") throw badRequest(`${where}: a compare cannot have both 'exists' and 'is'`);
    return { exists: fields.need(fields.flag("exists"), target) };
  }
  if (target === "value") return { value: comparedValue(fields, where), is };
  if (target === "lease") return { ...fields.need(fields.leaseIds(target, 0), target), is };
  const number = fields.need(fields.integer(target, 0, Number.MAX_SAFE_INTEGER), target);
  if (target === "version") return { version: number, is };
  if (target === "revision") return { revision: number, is };
  return { createRevision: number, is };
}

function comparedValue(fields: JsonFields, where: string): Uint8Array | bigint {
  const value = fields.json("value");
  if (value === undefined || isString(value)) return fields.need(fields.bytes("value"), "value");
  const number = parseDecimal(printJson(value));
  if (number === undefined) throw badRequest(`${where}.value must be a string or a 64-bit integer`);
  return number;
}

/** Undefined if no range is specified. */
function rangeOf(fields: JsonFields): IntervalOptions | undefined {
  const { start, end, isNamed } = intervalField(fields);
  return isNamed ? { start, ...(end && { end }) } : undefined;
}

function stepOf(item: Json, where: string, tally: Tally): TxnDo {
  const any = new JsonFields(item, ["op", ...Object.values(STEP_NAMES).flat()], where);
  const op = choiceOf(any.text("op") ?? "", STEPS);
  if (op === undefined) throw badRequest(`${where}.op: one of ${STEPS.join(", ")} is required`);
  const fields = new JsonFields(item, ["op", ...STEP_NAMES[op]], where);
  if (op === "txn") return { txn: requestOf(fields, `${where}.`, tally) };
  if (op === "delete-range" || op === "range") {
    const range = rangeOf(fields);
    if (range === undefined)
      throw badRequest(`${where}: no range specified; pass a prefix, or start and end`);
    if (op === "range") return rangeStep(range, fields);
    refuseNullBound(fields, where);
    refuseEmptyBound(fields, fields.flag("all"), '"all":true');
    return { deleteRange: range };
  }
  const key = checkedKey(fields.need(fields.bytes("key"), "key"), "");
  if (op === "get") return { get: key };
  const previous = fields.flag("prev") ?? false;
  if (op === "delete") return { delete: key, previous };
  if (op === "put") return { put: key, previous, ...putParts(fields, where) };
  return { ...modificationOf(askedInJson(fields)), modify: key, previous, ...newTtlField(fields) };
}

/** Encoders write null for an unset field, but `jq` also does for a misspelled one, and the delete would have no bound. */
function refuseNullBound(fields: JsonFields, where: string): void {
  if (fields.bytes("prefix") !== undefined) return;
  for (const name of ["start", "end"])
    if ((fields.has(name) || fields.has(`${name}_b64`)) && fields.bytes(name) === undefined)
      throw badRequest(
        `${where}.${name} is null, which would delete all keys up to the ${name} of the store; pass a key, or omit ${name} if you intend that`,
      );
}

function rangeStep(range: IntervalOptions, fields: JsonFields): TxnDo {
  const limit = fields.integer("limit", 0, Number.MAX_SAFE_INTEGER) ?? Number.MAX_SAFE_INTEGER;
  return { range, limit, keysOnly: fields.flag("keys_only") ?? false, count: fields.flag("count") ?? false };
}

function putParts(
  fields: JsonFields,
  where: string,
): LifetimeOptions & { keepLease: boolean } & ({ value: Uint8Array } | { keepValue: true }) {
  const value = fields.bytes("value");
  const lifetime = { ...lifetimeField(fields), keepLease: fields.flag("keep_lease") ?? false };
  if (lifetime.keepLease && (lifetime.leaseId ?? lifetime.ttlMs) !== undefined)
    throw badRequest(`${where}: keep_lease and lease or ttl are mutually exclusive; specify one`);
  if (!fields.flag("keep_value")) return { value: checkedValue(fields.need(value, "value")), ...lifetime };
  if (value !== undefined)
    throw badRequest(`${where}: value and keep_value are mutually exclusive; specify one`);
  return { keepValue: true, ...lifetime };
}

const MODIFY_NAMES = ["key", "arg", "expected", "new", "ttl", "prev"];
const STEP_NAMES: Readonly<Record<(typeof STEPS)[number], readonly string[]>> = {
  ...(Object.fromEntries(OPS.map((op) => [op, MODIFY_NAMES])) as Record<(typeof OPS)[number], string[]>),
  put: ["key", "value", "ttl", "lease", "keep_ttl", "keep_value", "keep_lease", "prev"],
  delete: ["key", "prev"],
  "delete-range": [...BOUNDS, "all"],
  get: ["key"],
  range: [...BOUNDS, "limit", "keys_only", "count"],
  txn: LISTS,
};

function answersOf(request: TxnRequest, ran: Pick<TxnReply, "succeeded" | "answers">): readonly object[] {
  const steps = (ran.succeeded ? request.do : request.else) ?? [];
  return ran.answers.map((answer, at) =>
    answerOf(answer, present(steps[at], "each operation has an answer")),
  );
}

function answerOf(answer: TxnAnswer, step: TxnDo): object {
  switch (answer.kind) {
    case "put": {
      const { createRevision, version, previous } = answer;
      return { op: "put", ...keyOf(step), create_revision: createRevision, version, ...previousOf(previous) };
    }
    case "delete":
      return { op: "delete", ...keyOf(step), deleted: answer.deleted, ...previousOf(answer.previous) };
    case "delete-range":
      return { op: "delete-range", deleted: answer.count };
    case "get":
      return {
        op: "get",
        ...keyOf(step),
        record: answer.record === undefined ? null : recordOf(answer.record),
      };
    case "range": {
      const shown = "range" in step && step.keysOnly ? headOf : recordOf;
      const items = answer.items.map(({ key, record }) => ({ ...jsonBytes("key", key), ...shown(record) }));
      return { op: "range", items, more: answer.more, count: answer.count ?? null };
    }
    case "txn":
      return {
        op: "txn",
        succeeded: answer.succeeded,
        answers: answersOf("txn" in step ? step.txn : {}, answer),
      };
  }
}

function keyOf(step: TxnDo): object {
  if ("put" in step) return jsonBytes("key", bytesOf(step.put));
  if ("modify" in step) return jsonBytes("key", bytesOf(step.modify));
  if ("delete" in step) return jsonBytes("key", bytesOf(step.delete));
  return "get" in step ? jsonBytes("key", bytesOf(step.get)) : {};
}

function previousOf(record: KeyRecord | undefined): Readonly<Record<string, unknown>> {
  return record === undefined ? {} : { previous: recordOf(record) };
}

function recordOf(record: KeyRecord): Readonly<Record<string, unknown>> {
  return { ...jsonBytes("value", record.value), ...headOf(record) };
}
