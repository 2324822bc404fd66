import type { Modification } from "../../../client/arguments/operations.ts";
import { withStoredValue } from "../../../client/stored-value.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { VALUE_BYTES_MAX } from "../../../core/base/limits.ts";
import { choiceOf } from "../../../core/base/text/choice.ts";
import { utf8Text } from "../../../core/base/text/utf8.ts";
import { jsonBytes } from "../../../system/text/key-text.ts";
import { json, replayHeaders } from "../http/answer.ts";
import { CHANGE_PARAMETERS, KEY } from "../http/common-parameters.ts";
import { badRequest, refusal } from "../http/http-error.ts";
import { JsonFields } from "../http/json-fields.ts";
import { checkedKey, checkedValue, newTtlField, touchKey } from "../http/keys.ts";
import type { Fields, Parameter } from "../http/parameters.ts";
import type { Answer, Context, Input, Plan, Route } from "../http/route.ts";
import { ANYTHING, COUNT, FLAG, jsonContent, object, octets, orNull, TEXT } from "../http/schemas.ts";
import { requestFields } from "./request-fields.ts";
import { ENVELOPE_BYTES } from "./simple-writes.ts";

export const OPS = ["incr", "append", "prepend", "max", "min", "set-if-absent", "cas", "json-merge"] as const;
type Op = (typeof OPS)[number];

/** The operands of an op in JSON. */
export const MODIFICATION = { ...octets("arg"), "arg?": ANYTHING, ...octets("expected"), ...octets("new") };
/** The response to an op. */
export const MODIFIED = object({
  ok: FLAG,
  ...octets("key"),
  ...octets("old"),
  "old?": orNull(TEXT),
  ...octets("new"),
  changed: FLAG,
  revision: COUNT,
});

const FIELDS: readonly Parameter[] = [
  KEY,
  {
    name: "op",
    kind: "choice",
    values: OPS,
    describe: "the operation to apply; defaults to cas if expected is given",
  },
  { name: "arg", kind: "bytes", describe: "the operand of op; defaults to 1 for incr" },
  { name: "expected", kind: "bytes", describe: "cas: the expected current value" },
  { name: "new", kind: "bytes", describe: "cas: the new value; arg is an alias" },
  {
    name: "ttl",
    kind: "duration",
    describe: "the time to live if this request creates the key; an existing key keeps its own",
  },
];

/** `POST /kv/rmw`. */
export const SIMPLE_MODIFY: Route = {
  method: "POST",
  path: "/kv/rmw",
  access: "write",
  fence: true,
  parameters: [...FIELDS, ...CHANGE_PARAMETERS],
  bodyBytesMax: 2 * (VALUE_BYTES_MAX + ENVELOPE_BYTES),
  document: {
    tag: "keys and values",
    summary: "Modifies a key's current value on the server. Retries are safe with an Idempotency-Key.",
    body: {
      describe: "the same fields as in the query; use either the query or the body",
      content: {
        "application/json": object({
          ...octets("key"),
          "op?": { enum: OPS },
          ...MODIFICATION,
          "ttl?": TEXT,
        }),
        "application/x-www-form-urlencoded": object({
          key: TEXT,
          "op?": { enum: OPS },
          "arg?": TEXT,
          "expected?": TEXT,
          "new?": TEXT,
          "ttl?": TEXT,
        }),
      },
    },
    replies: {
      200: jsonContent("success; old is null if the key did not exist", MODIFIED),
      409: jsonContent("the value does not match the expected one, or is invalid for the op", object({})),
    },
  },
  plan: planModify,
};

async function planModify(input: Input): Promise<Plan> {
  const fields = await requestFields(input, FIELDS);
  const asked = fields instanceof JsonFields ? askedInJson(fields) : fields;
  const key = checkedKey(asked.bytes("key"), "pass it as key, in the body or the query");
  const change = modificationOf(asked);
  const lifetime = newTtlField(fields);
  return {
    touches: [touchKey("write", key)],
    act: async (context) => (await modify(context, { key, change, ...lifetime })).value,
  };
}

/**
 * Reads the fields of a JSON object. `arg` may be a number or an object there, since most people write
 * `{"op":"incr","arg":5}` and `{"op":"json-merge","arg":{}}`.
 */
export function askedInJson(fields: JsonFields): Fields {
  if (fields.has("expected") && fields.json("expected") === undefined)
    throw badRequest("expected is null; to create a key use op: set-if-absent");
  return {
    bytes: (name) => (name === "arg" ? fields.document(name) : fields.bytes(name)),
    text: (name) => fields.text(name),
  };
}

/** Parses the operation from `op`, `arg`, `expected` and `new`. Throws a 400 if they are inconsistent. */
export function modificationOf(asked: Fields): Modification {
  const argument = asked.bytes("arg");
  const replacement = asked.bytes("new");
  const expected = asked.bytes("expected");
  const op = opOf(asked, expected !== undefined);
  if (op !== "cas" && (expected ?? replacement) !== undefined)
    throw badRequest(`expected and new apply only to cas, not to ${op}`);
  if (op === "cas") {
    const value = replacement ?? argument;
    const isTwice = replacement !== undefined && argument !== undefined;
    if (expected === undefined || value === undefined || isTwice)
      throw badRequest("cas requires expected and new: the current value and its replacement");
    return { op, expected: checkedValue(expected), argument: checkedValue(value) };
  }
  if (op === "incr") return { op, argument: argument === undefined ? 1n : wholeOf(argument, op) };
  if (argument === undefined) throw badRequest(`${op} requires arg`);
  if (op === "max" || op === "min") return { op, argument: wholeOf(argument, op) };
  return { op, argument: checkedValue(argument) };
}

function opOf(asked: Fields, isCas: boolean): Op {
  const text = asked.text("op");
  if (text === undefined && isCas) return "cas";
  const op = choiceOf(text ?? "", OPS);
  if (op === undefined) throw badRequest(`op=${text ?? ""}: one of ${OPS.join(", ")} is required`);
  return op;
}

function wholeOf(bytes: Uint8Array, op: Op): bigint {
  const text = utf8Text(bytes) ?? "";
  if (/^-?\d{1,19}$/.test(text)) return BigInt(text);
  throw badRequest(`arg=${text.slice(0, 40)}: ${op} requires a 64-bit integer`);
}

export interface Modify {
  readonly key: Uint8Array;
  readonly change: Modification;
  /** Applies only if the modification creates the key. */
  readonly ttlMs?: number;
}

/** The response to a modification, and the revision of the record's last change. */
export async function modify(
  { client, change: how, read }: Context,
  { key, change, ...lifetime }: Modify,
): Promise<{ readonly value: Answer; readonly modRevision: number }> {
  try {
    const reply = await client.modify(key, change, { ...how, ...lifetime, previous: true });
    const { previous, value, revision, changed, modRevision } = reply;
    const old = previous === undefined ? { old: null } : jsonBytes("old", previous.value);
    const made = value === undefined ? {} : jsonBytes("new", value);
    const told = { ok: true, ...jsonBytes("key", key), ...old, ...made, changed, revision };
    return { value: json(told, reply), modRevision };
  } catch (error) {
    if (!(error instanceof KvdError) || error.failure.code !== "condition_failed")
      return withStoredValue(client, key, error);
    // The current value, which may have changed since the comparison.
    const { record } = await client.get(key, read("linearizable"));
    const current =
      record === undefined
        ? { current: null, current_revision: 0 }
        : { ...jsonBytes("current", record.value), current_revision: record.modRevision };
    const headers = replayHeaders(error.failure);
    const { conflict } = error.failure;
    const details = { ...current, ...(conflict === undefined ? {} : { conflict }) };
    throw refusal(409, "condition_failed", error.message, { details, headers, cause: error });
  }
}
