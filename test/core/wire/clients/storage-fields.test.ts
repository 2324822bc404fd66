import t from "tap";
import { BALLOT_ZERO, type Slot, slot } from "../../../../src/core/base/ids.ts";
import { CHUNK_BYTES_MAX, LOG_PAGE_SLOTS_MAX } from "../../../../src/core/base/limits.ts";
import { decodeReply, encodeReply } from "../../../../src/core/wire/client-codec.ts";
import type { ReplyBody, SlotItem } from "../../../../src/core/wire/reply-messages.ts";

const ITEM: SlotItem = {
  slot: slot(1),
  ballot: BALLOT_ZERO,
  kind: "noop",
  bytes: 0,
  commands: 0,
  operations: new Map(),
};

function passedSlots(...slots: readonly SlotItem[]): unknown {
  const head = { id: 1, applied: slot(0), revision: 0, leader: undefined, servedBy: "n1" };
  const marks = { firstKept: slot(1), chosen: slot(2), end: slot(2), next: slot(2) };
  const reply = decodeReply(encodeReply({ ...head, body: { kind: "log", ...marks, slots } }));
  return typeof reply === "string" ? reply : reply.body;
}

t.test("an invalid slot is refused", async (t) => {
  t.match(passedSlots(ITEM), { kind: "log", slots: [ITEM] });
  t.match(passedSlots({ ...ITEM, kind: "void" as "noop" }), /kind of slot/);
  t.match(passedSlots({ ...ITEM, bytes: -1 }), /bytes -1/);
  t.match(passedSlots({ ...ITEM, operations: new Map([["put", 0]]) }), /count 0/);
  const many = Array.from({ length: 65 }, (_, index) => [`${index}`, 1] as const);
  t.match(passedSlots({ ...ITEM, operations: new Map(many) }), /a slot lists too many operations: 65/);
});

t.test("a page with too many slots is refused before it is decoded", async (t) => {
  t.match(passedSlots(...Array.from({ length: LOG_PAGE_SLOTS_MAX }, () => ITEM)), { kind: "log" });
  t.match(passedSlots(...Array.from({ length: LOG_PAGE_SLOTS_MAX + 9 }, () => ITEM)), /fields/);
});

function passedHash(hash: number | undefined): unknown {
  const state = hash === undefined ? undefined : { hash, keys: 1 };
  const body = { kind: "state-hash", watermark: slot(3), at: slot(2), state } as const;
  const head = { id: 1, applied: slot(3), revision: 0, leader: undefined, servedBy: "n1" };
  const reply = decodeReply(encodeReply({ ...head, body }));
  return typeof reply === "string" ? reply : reply.body;
}

t.test("a zero hash is distinct from an unknown hash", async (t) => {
  t.match(passedHash(0), { at: 2, state: { hash: 0, keys: 1 } });
  t.match(passedHash(undefined), { at: 2, state: undefined });
  t.match(passedHash(Number.MAX_SAFE_INTEGER), { state: { hash: Number.MAX_SAFE_INTEGER } });
  t.match(passedHash(-1), /hash -1/);
});

function passed(body: ReplyBody): unknown {
  const head = { id: 1, applied: 0 as Slot, revision: 0, leader: undefined, servedBy: "n1" };
  const reply = decodeReply(encodeReply({ ...head, body }));
  return typeof reply === "string" ? reply : reply.body;
}

t.test("a pending snapshot and a missing chunk are distinguished from empty ones", async (t) => {
  t.same(passed({ kind: "snapshot", offered: undefined }), { kind: "snapshot", offered: undefined });
  t.same(passed({ kind: "chunk", content: undefined }), { kind: "chunk", content: undefined });
  const content = new Uint8Array(0);
  t.same(passed({ kind: "chunk", content }), { kind: "chunk", content });
});

t.test("a missing manifest, an invalid hash and an oversized chunk are refused", async (t) => {
  const offered = { manifest: Uint8Array.of(1), hash: new Uint8Array(32), chunks: 1 };
  const [hash, manifest] = [new Uint8Array(3), new Uint8Array(0)];
  t.match(passed({ kind: "snapshot", offered: { ...offered, hash } }), /hash has 3 bytes/);
  t.match(passed({ kind: "snapshot", offered: { ...offered, manifest } }), /without a manifest/);
  t.match(passed({ kind: "chunk", content: new Uint8Array(CHUNK_BYTES_MAX + 1) }), /a chunk of/);
});
