import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { concatBytes } from "../../../../src/core/base/bytes.ts";
import {
  decodeAnyReply,
  decodeAnyRequest,
  encodeAnyReply,
  encodeReply,
  encodeRequest,
} from "../../../../src/core/wire/client-codec.ts";
import { routedPayload } from "../../../../src/core/wire/clients/shard-codec.ts";
import {
  decodeBatch,
  decodeCommand,
  encodeAnyCommand,
  encodeBatch,
  encodeCommand,
} from "../../../../src/core/wire/commands/command-codec.ts";
import { readFastBatch } from "../../../../src/core/wire/fast-path/fast-commands.ts";
import { readFastReply, writeFastReply } from "../../../../src/core/wire/fast-path/fast-replies.ts";
import { readFastRequest, writeFastRequest } from "../../../../src/core/wire/fast-path/fast-requests.ts";
import type { Reply } from "../../../../src/core/wire/reply-messages.ts";
import type { Request } from "../../../../src/core/wire/request-messages.ts";
import { declarationOf } from "../../../../src/core/wire/requests.ts";
import { fc } from "../../../framework/fast-check.ts";
import {
  count,
  hint,
  identity,
  name,
  positive,
  record,
  reply,
  request,
  shape,
  slot,
} from "../../../framework/fixtures/arbitraries.ts";
import { del, put } from "../../../framework/fixtures/test-state.ts";
import { bal } from "../../../framework/storage/storage-fixture.ts";

/** A field that no version knows. It leaves the bytes behind it to the general decoder. */
const UNKNOWN = Uint8Array.of(15 * 8, 0);

const BATCH = encodeBatch(
  { stampMs: 5, wallMs: 1.5, stampBallot: bal(1) },
  [put("a", "v".repeat(130)), put("b", ""), del("a"), put("c", "1", true), put("", "2")].map(
    (operation, at) =>
      encodeCommand(
        { client: new Uint8Array(16).fill(at >> 1), sequence: at + 1, acknowledged: at, deadlineMs: 9 * at },
        operation,
      ),
  ),
);

t.test("only commands other than puts without options go to the general decoder", async (t) => {
  let others = 0;
  const batch = readFastBatch(BATCH, (bytes) => {
    others++;
    return decodeCommand(bytes);
  });
  t.same([batch?.commands.length, others], [5, 2]);
});

function* variantsOf(bytes: Uint8Array) {
  for (const [at, byte] of bytes.entries()) {
    yield bytes.subarray(0, at);
    for (const other of [byte + 1, byte - 1, byte ^ 0x80, 0, 10, 18, 26, 0x43, 0x7f, 0xff])
      yield bytes.with(at, other);
  }
}

/** Around the lengths at which a field's length takes another byte, and at which the general writer takes over. */
const sized = fc
  .constantFrom(0, 1, 120, 127, 128, 895, 896, 1023, 1024)
  .map((length) => new Uint8Array(length).fill(length));
const head = {
  id: count,
  applied: slot,
  revision: count,
  servedBy: name,
  leader: fc.option(hint, { nil: undefined }),
};
const usualReply = fc.tuple(shape(head), record).map(
  ([head, { modRevision: revision, createRevision, version }]): Reply => ({
    ...head,
    body: { kind: "result", result: { kind: "put", revision, createRevision, version, previous: undefined } },
  }),
);
const usualRequest = fc
  .tuple(count, positive, fc.uint8Array({ minLength: 1 }))
  .map(([id, timeoutMs, command]): Request => ({ kind: "mutate", id, timeoutMs, command, forwarded: false }));

t.test(
  "the fast encoders give the bytes of the general encoders, also after later ones were written",
  async () => {
    const pairs = [
      ...(await fc.sample(fc.tuple(identity, sized, sized), { numRuns: 200 })).map(
        ([identity, key, value]) => {
          const operation = { kind: "put", key, value, previous: false } as const;
          return [encodeCommand(identity, operation), encodeAnyCommand(identity, operation)];
        },
      ),
      ...(await fc.sample(fc.oneof(usualReply, reply), { numRuns: 400 })).map((one) => [
        encodeReply(one),
        encodeAnyReply(one),
      ]),
      ...(await fc.sample(fc.oneof(usualRequest, request), { numRuns: 400 })).map((one) => [
        encodeRequest(one),
        routedPayload(declarationOf(one).encode(one), one),
      ]),
    ];
    for (const [fast, general] of pairs) deepStrictEqual(fast, general);
  },
);

t.test("whatever it decodes from a mutated or truncated batch matches the general decoder", async () => {
  for (const bytes of variantsOf(BATCH)) {
    const batch = readFastBatch(bytes, decodeCommand);
    if (batch !== undefined) deepStrictEqual(batch, decodeBatch(concatBytes([UNKNOWN, bytes])));
  }
});

t.test(
  "usual requests and replies take the fast path, and changed ones are read as the general decoder reads them",
  async () => {
    for (const [messages, readFast, readAny] of [
      [
        (await fc.sample(usualRequest, { numRuns: 20 })).map(writeFastRequest),
        readFastRequest,
        decodeAnyRequest,
      ],
      [(await fc.sample(usualReply, { numRuns: 20 })).map(writeFastReply), readFastReply, decodeAnyReply],
    ] as const) {
      for (const message of messages) {
        const whole = present(message, "it takes the fast path");
        deepStrictEqual(readFast(whole), readAny(whole));
        for (const bytes of variantsOf(whole)) {
          const read = readFast(bytes);
          if (read !== undefined) deepStrictEqual(read, readAny(bytes));
        }
      }
    }
  },
);
