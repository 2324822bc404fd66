import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import type { Ballot, GroupId, Slot } from "../../../../src/core/base/ids.ts";
import type { Message } from "../../../../src/core/paxos/messages.ts";
import { decodePeer, encodePeer } from "../../../../src/core/wire/members/peer-codec.ts";
import { NO_PIGGYBACK } from "../../../../src/core/wire/members/received.ts";
import { payloadKind } from "../../../../src/core/wire/payload.ts";
import { fc } from "../../../framework/fast-check.ts";
import { amount, group } from "../../../framework/fixtures/arbitraries.ts";
import { survivesDamage } from "../../../framework/fixtures/hostile-bytes.ts";
import { message } from "../../../framework/fixtures/message-arbitraries.ts";

const GROUP = 0 as GroupId;
const BALLOT = 1025 as Ballot;
const at = (value: number): Slot => value as Slot;

t.test("every message round-trips", async (t) => {
  const seen = new Set<string>();
  await fc.assert(
    fc.property(group, message, amount, (group, message, timeMs) => {
      seen.add(message.kind);
      const payload = encodePeer(group as GroupId, message, { ...NO_PIGGYBACK, timeMs });
      deepStrictEqual(payloadKind(payload), "peer");
      const expected = {
        group,
        message,
        timeMs: message.kind === "heartbeat" ? timeMs : 0,
        state: undefined,
        rests: false,
        durableEnd: 0,
      };
      const decoded = decodePeer(payload);
      deepStrictEqual(decoded, expected);
    }),
    { numRuns: 1500 },
  );
  t.equal(seen.size, 14);
});

t.test("a value travels byte for byte, and is a view of the payload", async (t) => {
  for (const length of [0, 1, 127, 128, 1199, 1200, 1201, 65_536, 1_048_576]) {
    const bytes = new Uint8Array(length).map((_, index) => index % 251);
    const accept: Message = {
      kind: "accept",
      ballot: BALLOT,
      slot: at(7),
      chosen: at(6),
      value: { kind: "batch", bytes },
    };
    const payload = encodePeer(GROUP, accept);
    const decoded = decodePeer(payload);
    if (typeof decoded === "string" || decoded.message.kind !== "accept") throw new Error("not an accept");
    t.same(Buffer.from(decoded.message.value.bytes), Buffer.from(bytes));
    if (length > 0) t.equal(decoded.message.value.bytes.buffer, payload.buffer, "not copied");
    t.ok(payload.length <= length + 42, `${payload.length - length} bytes around ${length}`);
  }
});

t.test("payloads made one after the other do not share memory", async (t) => {
  const first = encodePeer(GROUP, { kind: "fetch", from: at(1) });
  const copy = new Uint8Array(first);
  encodePeer(GROUP, { kind: "fetch", from: at(2) });
  t.same(first, copy);
});

t.test("negative zero is never decoded", async (t) => {
  const decoded = decodePeer(encodePeer(GROUP, { kind: "fetch", from: at(-0) }));
  t.ok(typeof decoded !== "string" && decoded.message.kind === "fetch" && Object.is(decoded.message.from, 0));
});

t.test("a payload that is not a member's message is refused", async (t) => {
  t.match(decodePeer(new Uint8Array(0)), /not protobuf/);
  t.match(decodePeer(Uint8Array.of(0)), /type 0 is not known/);
  t.match(decodePeer(Uint8Array.of(32)), /type 32 is not known/);
  t.match(decodePeer(new Uint8Array(5 * 1024 * 1024)), /bytes are more than/);
});

t.test("a field from a newer version is ignored", async (t) => {
  const payload = encodePeer(GROUP, { kind: "fetch", from: at(9) });
  const newer = new Uint8Array([...payload, 0xf8, 0x7f, 1]);
  const message = { kind: "fetch", from: 9 };
  t.strictSame(decodePeer(newer), {
    group: GROUP,
    message,
    timeMs: 0,
    state: undefined,
    rests: false,
    durableEnd: 0,
  });
});

t.test("corrupt payloads are refused without throwing", async (t) => {
  const samples = (await fc.sample(message, { numRuns: 400 })).map((sample) => encodePeer(GROUP, sample));
  survivesDamage(t, decodePeer, samples);
});
