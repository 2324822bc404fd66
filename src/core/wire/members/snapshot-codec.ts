import type protobuf from "protobufjs/minimal.js";
import { unreachable } from "../../base/assert.ts";
import type { GroupId, Slot } from "../../base/ids.ts";
import { CHUNK_BYTES_MAX, SNAPSHOT_HASH_BYTES } from "../../base/limits.ts";
import {
  amountField,
  bytesField,
  groupField,
  malformed,
  sizedField,
  slotField,
  wordField,
  wordNumber,
} from "../fields.ts";
import { decodeBytes, encodePayload, MESSAGE_TYPE } from "../payload.ts";
import { kvd } from "../schema.generated.js";

/** A snapshot that is still being written. */
export interface OfferedDraft {
  readonly id: Uint8Array;
  /** This many can be asked for. */
  readonly chunks: number;
  /** An estimate of its final size. */
  readonly bytesMax: number;
}

/** Messages between members about snapshots. The hash of its manifest identifies a snapshot, and so does the id of its draft. */
export type SnapshotMessage =
  /** Asks for a snapshot that covers at least the slots below `least`, because no log has them any more. */
  | {
      readonly kind: "snapshot-ask";
      readonly least: Slot;
      /** The snapshot of which the sender already has chunks; undefined accepts any. */
      readonly hash: Uint8Array | undefined;
    }
  /** The answer: a manifest, or that a snapshot is being made, or that the member has none. */
  | {
      readonly kind: "snapshot-offer";
      readonly answer: "offered";
      readonly manifest: Uint8Array;
      readonly draftId?: Uint8Array | undefined;
    }
  | { readonly kind: "snapshot-offer"; readonly answer: "making"; readonly draft?: OfferedDraft | undefined }
  | { readonly kind: "snapshot-offer"; readonly answer: "none" }
  | { readonly kind: "chunk-ask"; readonly hash: Uint8Array; readonly index: number }
  /** `content` undefined: there is no such snapshot any more. */
  | {
      readonly kind: "chunk";
      readonly hash: Uint8Array;
      readonly index: number;
      readonly content: Uint8Array | undefined;
    };

export interface ReceivedSnapshotMessage {
  readonly group: GroupId;
  readonly message: SnapshotMessage;
}

const ANSWERS = ["offered", "making", "none"] as const;

/** The payload, in memory of its own. */
export function encodeSnapshotMessage(group: GroupId, message: SnapshotMessage): Uint8Array {
  const type = MESSAGE_TYPE[message.kind];
  switch (message.kind) {
    case "snapshot-ask":
      return encodePayload(type, kvd.SnapshotAsk, {
        group,
        least: message.least,
        hash: message.hash ?? null,
      });
    case "snapshot-offer": {
      const answer = wordNumber(ANSWERS, message.answer);
      return encodePayload(type, kvd.SnapshotOffer, { group, answer, ...offerBody(message) });
    }
    case "chunk-ask":
      return encodePayload(type, kvd.ChunkAsk, { group, hash: message.hash, index: message.index });
    case "chunk": {
      const { hash, index, content } = message;
      const body = { group, hash, index, gone: content === undefined, content: content ?? null };
      return encodePayload(type, kvd.Chunk, body);
    }
    default:
      return unreachable(message);
  }
}

function offerBody(
  offer: Extract<SnapshotMessage, { kind: "snapshot-offer" }>,
): kvd.SnapshotOffer.$Properties {
  if (offer.answer === "offered") return { manifest: offer.manifest, draft: offer.draftId ?? null };
  if (offer.answer === "none" || offer.draft === undefined) return {};
  const { id, chunks, bytesMax } = offer.draft;
  return { draft: id, chunks, bytesMax };
}

/** Decodes a message, whose bytes are views of `payload`, or says why it is malformed. Never throws. */
export function decodeSnapshotMessage(payload: Uint8Array): ReceivedSnapshotMessage | string {
  return decodeBytes(payload, readMessage);
}

function readMessage(reader: protobuf.Reader): ReceivedSnapshotMessage {
  const type = reader.uint32();
  switch (type) {
    case MESSAGE_TYPE["snapshot-ask"]:
      return readAsk(kvd.SnapshotAsk.decode(reader));
    case MESSAGE_TYPE["snapshot-offer"]:
      return readOffer(kvd.SnapshotOffer.decode(reader));
    case MESSAGE_TYPE["chunk-ask"]: {
      const { group, hash, index } = kvd.ChunkAsk.decode(reader);
      return from(group, { kind: "chunk-ask", hash: hashField(hash), index });
    }
    case MESSAGE_TYPE.chunk: {
      const { group, hash, index, gone, content } = kvd.Chunk.decode(reader);
      if (content.length > CHUNK_BYTES_MAX) malformed(`a chunk of ${content.length} bytes is too large`);
      const bytes = gone ? undefined : bytesField(content);
      return from(group, { kind: "chunk", hash: hashField(hash), index, content: bytes });
    }
    default:
      return malformed(`message type ${type} is not a snapshot message`);
  }
}

function readAsk({ group, least, hash }: kvd.SnapshotAsk): ReceivedSnapshotMessage {
  const wanted = hash.length === 0 ? undefined : hashField(hash);
  return from(group, { kind: "snapshot-ask", least: slotField(least, "least"), hash: wanted });
}

function readOffer(body: kvd.SnapshotOffer): ReceivedSnapshotMessage {
  const answer = wordField(ANSWERS, body.answer, "answer");
  const kind = "snapshot-offer";
  const { group, manifest, chunks } = body;
  const id = body.draft.length === 0 ? undefined : hashField(body.draft);
  if (answer === "none") return from(group, { kind, answer });
  if (answer === "making")
    return from(group, {
      kind,
      answer,
      draft: id && { id, chunks, bytesMax: amountField(body.bytesMax, "size") },
    });
  if (manifest.length === 0) malformed("an offer without a manifest");
  return from(group, { kind, answer, manifest, draftId: id });
}

function hashField(value: Uint8Array): Uint8Array {
  return sizedField(value, SNAPSHOT_HASH_BYTES, "hash");
}

function from(group: number, message: SnapshotMessage): ReceivedSnapshotMessage {
  return { group: groupField(group), message };
}
