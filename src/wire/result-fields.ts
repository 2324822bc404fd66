import type protobuf from "protobufjs/minimal.js";
import { assert } from "../base/assert.ts";
import type { Result } from "../kv/command.ts";
import { flag } from "../kv/fields.ts";
import { OPERATIONS } from "../kv/operations/all.ts";
import { put } from "../kv/operations/put.ts";
import { DeclaredFields } from "./declared-fields.ts";
import { countField, malformed, positiveField } from "./fields.ts";
import { recordField } from "./record-fields.ts";
import type { ReplyHead } from "./reply-fields.ts";
import type { ReplyBody } from "./reply-messages.ts";
import { kvd } from "./schema.generated.js";

type ResultAnswer = Extract<ReplyBody, { kind: "result" }>;

// A ResultReply has the fields in kvd.proto and those that the operation declares for its result. Most results are
// those of puts, which only the generated code handles, in half the time.

const RESULTS = OPERATIONS.map(({ kind, resultType, result }) => {
  // `repeated` is among the numbers of the fields, so it is written with them.
  return {
    kind,
    resultType,
    fields: new DeclaredFields(result),
    written: new DeclaredFields({ ...result, repeated: flag(24) }),
  };
});
const BY_KIND = new Map(RESULTS.map((one) => [one.kind, one]));
const BY_TYPE = new Map(RESULTS.map((one) => [one.resultType, one]));
/** The fields of all results, by number. The decoder knows which of them apply only after it has read them all. */
const ALL_FIELDS = new DeclaredFields(
  Object.fromEntries(
    OPERATIONS.flatMap(({ result }) => Object.values(result).map((field) => [field.number, field])),
  ),
);

/** A result's reply, for `encodePayload`. */
export const RESULT_REPLY = {
  encode(
    { head, answer }: { head: ReplyHead; answer: ResultAnswer },
    writer: protobuf.Writer,
  ): protobuf.Writer {
    const { result, repeated = false } = answer;
    const declared = BY_KIND.get(result.kind);
    assert(declared !== undefined, "every operation is declared");
    const isPut = result.kind === "put";
    // Spelled out field by field: spread objects were measured to encode ten times slower.
    const body = {
      id: head.id,
      applied: head.applied,
      revision: head.revision,
      servedBy: head.servedBy,
      leader: head.leader,
      kind: declared.resultType,
      resultRevision: result.revision,
      createRevision: isPut ? result.createRevision : 0,
      version: isPut ? result.version : 0,
      previous: isPut ? (result.previous ?? null) : null,
      repeated: isPut && repeated,
    };
    kvd.ResultReply.encode(body, writer);
    return isPut ? writer : declared.written.encode({ ...result, repeated }, writer);
  },
};

/** Reads what `RESULT_REPLY` wrote; throws MalformedError for anything else. */
export function readResultReply(reader: protobuf.Reader): readonly [kvd.ResultReply, ResultAnswer] {
  const start = reader.pos;
  const body = kvd.ResultReply.decode(reader);
  reader.pos = start;
  const result = resultField(body, reader);
  return [body, body.repeated ? { kind: "result", result, repeated: true } : { kind: "result", result }];
}

function resultField(body: kvd.ResultReply, reader: protobuf.Reader): Result {
  const declared = BY_TYPE.get(body.kind) ?? malformed(`result ${body.kind} is not known`);
  const revision = countField(body.resultRevision, "revision");
  if (declared.kind !== put.kind)
    return declared.fields.take(ALL_FIELDS.receive(reader), { kind: declared.kind, revision }) as Result;
  return {
    kind: "put",
    revision,
    createRevision: positiveField(body.createRevision, "create revision"),
    version: positiveField(body.version, "version"),
    previous: recordField(body.previous),
  };
}
