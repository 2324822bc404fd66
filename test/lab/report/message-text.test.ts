import { ok } from "node:assert/strict";
import t from "tap";
import { nodeId, ROOT_GROUP } from "../../../src/core/base/ids.ts";
import type { Message } from "../../../src/core/paxos/messages.ts";
import { messageText, slotsText } from "../../../src/lab/report/message-text.ts";
import { part } from "../../../src/lab/report/record-fields.ts";
import { recordStep } from "../../../src/node/recorder/step-record.ts";
import type { Json, JsonObject } from "../../../src/node/recorder/trace-line.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { fc } from "../../framework/fast-check.ts";
import { message } from "../../framework/fixtures/message-arbitraries.ts";
import { step } from "../../framework/fixtures/steps.ts";

const OPTIONS = { node: "n1", crypto: new SystemCrypto() };
const [STEP] = await fc.sample(step, { numRuns: 1 });

function recorded(message: Message): JsonObject {
  if (STEP === undefined) throw new Error("no step");
  const input = { kind: "received", from: nodeId(2), message } as const;
  return part(recordStep({ ...STEP, group: ROOT_GROUP, input }, 0, OPTIONS).input, "message");
}

t.test("every message has a short text with its kind and without missing fields", async (t) => {
  const kinds = new Set<string>();
  await fc.assert(
    fc.property(message, (message) => {
      const text = messageText(recorded(message));
      kinds.add(message.kind);
      ok(text.startsWith(message.kind), text);
      ok(!text.includes("?") || text.includes("put"), text);
      ok(!text.includes("\n"), text);
    }),
    { numRuns: 1000 },
  );
  t.equal(kinds.size, 14);
});

t.test("a record from elsewhere may lack anything", async (t) => {
  const hostile = fc.dictionary(fc.string(), fc.jsonValue() as fc.Arbitrary<Json>);
  const kind = fc.constantFrom("promise", "accept", "accepted", "chosen", "heartbeat-ack", "toString", "");
  await fc.assert(
    fc.property(hostile, kind, (fields, kind) => typeof messageText({ ...fields, kind }) === "string"),
    { numRuns: 300 },
  );
  t.equal(messageText({ kind: "accept" }), "accept ? #? ?, chosen <?");
  t.equal(messageText({ kind: "toString" }), "toString");
});

t.test("runs of slots are drawn together", async (t) => {
  t.equal(slotsText([]), "");
  t.equal(slotsText([3]), "#3");
  t.equal(slotsText([3, 4, 5, 9, 11, 12], 2), "#3..5 #9 #11..12 and 2 more");
});
