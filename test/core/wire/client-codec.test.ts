import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import {
  decodeReply,
  decodeRequest,
  encodeReply,
  encodeRequest,
} from "../../../src/core/wire/client-codec.ts";
import { payloadKind } from "../../../src/core/wire/payload.ts";
import { REQUESTS } from "../../../src/core/wire/requests.ts";
import { fc } from "../../framework/fast-check.ts";
import { reply, request } from "../../framework/fixtures/arbitraries.ts";
import { survivesDamage } from "../../framework/fixtures/hostile-bytes.ts";

t.test("every request round-trips", async (t) => {
  const seen = new Set<string>();
  await fc.assert(
    fc.property(request, (request) => {
      seen.add(request.kind);
      const payload = encodeRequest(request);
      deepStrictEqual(payloadKind(payload), "request");
      deepStrictEqual(decodeRequest(payload), request);
    }),
    { numRuns: 800 },
  );
  t.equal(seen.size, Object.keys(REQUESTS).length);
});

t.test("every reply round-trips", async (t) => {
  const seen = new Set<string>();
  await fc.assert(
    fc.property(reply, (reply) => {
      seen.add(reply.body.kind);
      const payload = encodeReply(reply);
      deepStrictEqual(payloadKind(payload), "reply");
      deepStrictEqual(decodeReply(payload), reply);
    }),
    { numRuns: 800 },
  );
  t.equal(seen.size, 20);
});

t.test("corrupt requests and replies are refused without throwing", async (t) => {
  survivesDamage(t, decodeRequest, (await fc.sample(request, { numRuns: 300 })).map(encodeRequest));
  survivesDamage(t, decodeReply, (await fc.sample(reply, { numRuns: 300 })).map(encodeReply));
});

t.test("a write may name no principal that is too long for its binding", async (t) => {
  const write = { kind: "mutate", id: 1, timeoutMs: 1, command: Uint8Array.of(1), forwarded: false } as const;
  const decoded = (length: number) =>
    decodeRequest(encodeRequest({ ...write, principal: "p".repeat(length) }));
  t.match(decoded(255), { principal: "p".repeat(255) });
  t.type(decoded(256), "string");
});
