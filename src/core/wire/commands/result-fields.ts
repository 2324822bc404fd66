import type protobuf from "protobufjs/minimal.js";
import { assert } from "../../base/assert.ts";
import { flag } from "../../kv/arguments/fields.ts";
import type { Result } from "../../kv/command.ts";
import { OPERATIONS } from "../../kv/operations/all.ts";
import type { ReplyHead } from "../clients/common-fields.ts";
import { countField, malformed } from "../fields.ts";
import type { AnswerOf } from "../reply-messages.ts";
import { kvd } from "../schema.generated.js";
import { DeclaredFields } from "./declared-fields.ts";

// A ResultReply has the fields in kvd.proto and those that the operation declares for its result.

const RESULTS = OPERATIONS.map(({ kind, resultType, result }) => {
  // Fields are written in field number order, and `repeated` falls between the result's fields.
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
    { head, answer }: { head: ReplyHead; answer: AnswerOf<"result"> },
    writer: protobuf.Writer,
  ): protobuf.Writer {
    const { result, repeated } = answer;
    const declared = BY_KIND.get(result.kind);
    assert(declared !== undefined, "every operation is declared");

    // Fields are listed explicitly, because spread objects encode ten times slower.
    const body = {
      id: head.id,
      applied: head.applied,
      revision: head.revision,
      servedBy: head.servedBy,
      leader: head.leader,
      kind: declared.resultType,
      resultRevision: result.revision,
    };
    kvd.ResultReply.encode(body, writer);
    return declared.written.encode(repeated ? { ...result, repeated } : result, writer);
  },
};

/** Decodes a `RESULT_REPLY`. Throws MalformedError for invalid input. */
export function readResultReply(reader: protobuf.Reader): readonly [kvd.ResultReply, AnswerOf<"result">] {
  const start = reader.pos;
  const body = kvd.ResultReply.decode(reader);
  reader.pos = start;
  const result = resultField(body, reader);
  return [body, body.repeated ? { kind: "result", result, repeated: true } : { kind: "result", result }];
}

function resultField(body: kvd.ResultReply, reader: protobuf.Reader): Result {
  const declared = BY_TYPE.get(body.kind) ?? malformed(`unknown result ${body.kind}`);
  const revision = countField(body.resultRevision, "revision");

  return declared.fields.take(ALL_FIELDS.receive(reader), { kind: declared.kind, revision }) as Result;
}
