import { CHUNK_BYTES_MAX, SNAPSHOT_HASH_BYTES } from "../../base/limits.ts";
import {
  ballotField,
  bytesField,
  countField,
  malformed,
  positiveField,
  sizedField,
  slotField,
  textField,
  wordField,
  wordNumber,
} from "../fields.ts";
import { NAME_CHARACTERS_MAX } from "../leader-hint.ts";
import type { AnswerOf, SlotItem } from "../reply-messages.ts";
import type { kvd } from "../schema.generated.js";
import type { ReplyHead } from "./common-fields.ts";

// What a node stores: its log, the hash of its state, and its snapshots.

const SLOT_KINDS: readonly SlotItem["kind"][] = ["noop", "batch", "membership", "genesis", "damaged"];
/** More than the number of kinds of operation. */
const OPERATION_NAMES_MAX = 64;

export function logBody(head: ReplyHead, body: AnswerOf<"log">): kvd.LogReply.$Properties {
  const { firstKept, chosen, end, next, slots } = body;
  return { ...head, firstKept, chosen, end, next, slots: slots.map(slotBody) };
}

export function logField(body: kvd.LogReply): AnswerOf<"log"> {
  return {
    kind: "log",
    firstKept: slotField(body.firstKept, "first slot kept"),
    chosen: slotField(body.chosen, "chosen watermark"),
    end: slotField(body.end, "end"),
    next: slotField(body.next, "next slot"),
    slots: body.slots.map(slotItemField),
  };
}

function slotBody({ operations, kind, ...same }: SlotItem): kvd.SlotItem.$Properties {
  const counters = [...operations].map(([name, value]) => ({ name, value }));
  return { ...same, kind: wordNumber(SLOT_KINDS, kind), operations: counters };
}

function slotItemField(body: kvd.SlotItem.$Properties): SlotItem {
  const counted = body.operations ?? [];
  if (counted.length > OPERATION_NAMES_MAX) malformed(`a slot lists too many operations: ${counted.length}`);
  const operations = new Map<string, number>();
  for (const { name, value } of counted) {
    operations.set(
      textField(name ?? "", NAME_CHARACTERS_MAX, "operation"),
      positiveField(value ?? 0, "count"),
    );
  }
  return {
    slot: slotField(body.slot ?? 0, "slot"),
    ballot: ballotField(body.ballot ?? 0, "ballot"),
    kind: wordField(SLOT_KINDS, body.kind ?? 0, "kind of slot"),
    bytes: countField(body.bytes ?? 0, "bytes"),
    commands: countField(body.commands ?? 0, "commands"),
    operations,
  };
}

export function hashBody(head: ReplyHead, body: AnswerOf<"state-hash">): kvd.StateHashReply.$Properties {
  const { watermark, at, state, isScrubbing = false } = body;
  return { ...head, watermark, at, isScrubbing, known: state !== undefined, ...(state ?? {}) };
}

export function hashField(body: kvd.StateHashReply): AnswerOf<"state-hash"> {
  const state = { hash: countField(body.hash, "hash"), keys: countField(body.keys, "keys") };
  return {
    kind: "state-hash",
    watermark: slotField(body.watermark, "watermark"),
    at: slotField(body.at, "requested watermark"),
    state: body.known ? state : undefined,
    ...(body.isScrubbing && { isScrubbing: true }),
  };
}

export function snapshotBody(
  head: ReplyHead,
  { offered }: AnswerOf<"snapshot">,
): kvd.SnapshotReply.$Properties {
  return offered === undefined ? { ...head, making: true } : { ...head, ...offered };
}

export function snapshotField(body: kvd.SnapshotReply): AnswerOf<"snapshot"> {
  if (body.making) return { kind: "snapshot", offered: undefined };
  if (body.manifest.length === 0) malformed("a snapshot without a manifest");
  const hash = sizedField(body.hash, SNAPSHOT_HASH_BYTES, "hash");
  const chunks = countField(body.chunks, "chunks");
  return { kind: "snapshot", offered: { manifest: body.manifest, hash, chunks } };
}

export function chunkBody(head: ReplyHead, { content }: AnswerOf<"chunk">): kvd.ChunkReply.$Properties {
  return { ...head, gone: content === undefined, content: content ?? null };
}

export function chunkField({ gone, content }: kvd.ChunkReply): AnswerOf<"chunk"> {
  if (content.length > CHUNK_BYTES_MAX) malformed(`a chunk of ${content.length} bytes is too large`);
  return { kind: "chunk", content: gone ? undefined : bytesField(content) };
}
