import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import type { NodeId } from "../../../../src/core/base/ids.ts";
import {
  decodeHello,
  decodeHelloReply,
  encodeHello,
  encodeHelloReply,
} from "../../../../src/core/wire/members/hello-codec.ts";
import type { PeerHello } from "../../../../src/core/wire/members/hello-messages.ts";
import { payloadKind } from "../../../../src/core/wire/payload.ts";
import { fc } from "../../../framework/fast-check.ts";
import { hello, helloReply } from "../../../framework/fixtures/hello-arbitraries.ts";
import { survivesDamage } from "../../../framework/fixtures/hostile-bytes.ts";

t.test("hellos and their replies round-trip", async () => {
  await fc.assert(
    fc.property(hello, (hello) => deepStrictEqual(decodeHello(encodeHello(hello)), hello)),
    { numRuns: 300 },
  );
  await fc.assert(
    fc.property(helloReply, (reply) => deepStrictEqual(decodeHelloReply(encodeHelloReply(reply)), reply)),
    { numRuns: 300 },
  );
});

t.test("a hello is refused on an open link", async (t) => {
  t.equal(payloadKind(encodeHello({ kind: "client", clusterId: new Uint8Array(0) })), undefined);
});

t.test("a member without an identity is refused with a reason", async (t) => {
  const good: PeerHello = {
    kind: "peer",
    clusterId: new Uint8Array(32),
    node: 1 as NodeId,
    incarnation: new Uint8Array(16),
    startCount: 1,
    nonce: new Uint8Array(8),
    witnessPromised: 0,
    witnessAccepted: 0,
    witnessEnd: 0,
    groupWitnesses: [],
    isCopy: false,
  };
  const bad: readonly [Partial<PeerHello>, RegExp][] = [
    [{ clusterId: new Uint8Array(31) }, /cluster id has 31/],
    [{ node: 0 as NodeId }, /node 0/],
    [{ node: 1024 as NodeId }, /node 1024/],
    [{ incarnation: new Uint8Array(17) }, /incarnation has 17/],
    [{ startCount: 0 }, /start count 0/],
    [{ nonce: new Uint8Array(0) }, /nonce has 0/],
    [{ witnessPromised: 1 }, /witnessed promise 1/],
    [{ witnessAccepted: 2048 }, /witnessed ballot 2048/],
  ];
  for (const [part, reason] of bad) {
    t.match(decodeHello(encodeHello({ ...good, ...part })), reason);
    t.match(decodeHelloReply(encodeHelloReply({ ...good, ...part })), reason);
  }
  t.match(decodeHello(encodeHelloReply({ kind: "refused", code: "busy", message: "" })), /not a hello/);
  t.match(decodeHelloReply(encodeHello({ kind: "client", clusterId: new Uint8Array(0) })), /not an answer/);
  t.match(decodeHello(encodeHello({ kind: "client", clusterId: new Uint8Array(3) })), /cluster id has 3/);
});

t.test("corrupt hellos are refused without throwing", async (t) => {
  survivesDamage(t, decodeHello, (await fc.sample(hello, { numRuns: 200 })).map(encodeHello));
  survivesDamage(t, decodeHelloReply, (await fc.sample(helloReply, { numRuns: 200 })).map(encodeHelloReply));
});
