import { type ClusterVersion, sharedVersion } from "../../base/cluster-version.ts";
import type { GroupId, Slot } from "../../base/ids.ts";
import { CHUNK_BYTES_MAX, SNAPSHOT_HASH_BYTES } from "../../base/limits.ts";
import { converted, sized, slot, unchecked } from "../declared-message.ts";
import { amountField, bytesField, groupField, malformed, wordField, wordNumber } from "../fields.ts";
import { decodeBytes, encodePayload, MESSAGE_TYPE, readerByType } from "../payload.ts";
import { kvd } from "../schema.generated.js";
import { declaredInGroup, type GroupCodec, type InGroup } from "./group-message.ts";

/** A snapshot that is still being written. */
export interface OfferedDraft {
  readonly id: Uint8Array;
  /** Number of chunks available so far. */
  readonly chunks: number;
  /** An estimate of its final size. */
  readonly bytesMax: number;
  /** The snapshot will have at least this version. */
  readonly clusterVersion: ClusterVersion;
}

/**
 * A sentinel hash that a member requests to report that it has all slots below `least`. A "none" response stops the
 * reports.
 */
export const NO_SNAPSHOT = new Uint8Array(SNAPSHOT_HASH_BYTES);

/** Peer messages for snapshot transfer. A snapshot is identified by its manifest hash or its draft ID. */
export type SnapshotMessage =
  /** Requests a snapshot that covers at least the slots below `least`, because no log has them anymore. */
  | {
      readonly kind: "snapshot-ask";
      readonly least: Slot;
      /** The partially received snapshot to resume; undefined accepts any. */
      readonly hash: Uint8Array | undefined;
    }
  /** The response: a manifest, or a status indicating that a snapshot is in progress or unavailable. */
  | {
      readonly kind: "snapshot-offer";
      readonly answer: "offered";
      readonly manifest: Uint8Array;
      readonly draftId?: Uint8Array | undefined;
      /** The size of the sender's own state. */
      readonly stateBytes?: number | undefined;
    }
  | { readonly kind: "snapshot-offer"; readonly answer: "making"; readonly draft?: OfferedDraft | undefined }
  | { readonly kind: "snapshot-offer"; readonly answer: "none" }
  | { readonly kind: "chunk-ask"; readonly hash: Uint8Array; readonly index: number }
  /** `content` is undefined if the snapshot no longer exists. */
  | {
      readonly kind: "chunk";
      readonly hash: Uint8Array;
      readonly index: number;
      readonly content: Uint8Array | undefined;
    };

type MessageOf<Kind> = Extract<SnapshotMessage, { kind: Kind }>;
type Offer = MessageOf<"snapshot-offer">;

const ANSWERS = ["offered", "making", "none"] as const;

export const SNAPSHOT_HASH = sized("hash", SNAPSHOT_HASH_BYTES);
const hashIfAny = (hash: Uint8Array) => (hash.length === 0 ? undefined : SNAPSHOT_HASH(hash));

export const CHUNK_CONTENT = converted(
  ({ gone, content }: Pick<kvd.Chunk, "gone" | "content">) => {
    if (content.length > CHUNK_BYTES_MAX) malformed(`a chunk of ${content.length} bytes is too large`);
    return gone ? undefined : bytesField(content);
  },
  (content) => ({ gone: content === undefined, content }),
);

const CODECS: { readonly [Kind in SnapshotMessage["kind"]]: GroupCodec<MessageOf<Kind>> } = {
  "snapshot-ask": declaredInGroup("snapshot-ask", kvd.SnapshotAsk, { least: slot("least"), hash: hashIfAny }),
  "snapshot-offer": {
    type: MESSAGE_TYPE["snapshot-offer"],
    encode(group, offer) {
      const body = { group, answer: wordNumber(ANSWERS, offer.answer), ...offerBody(offer) };
      return encodePayload(MESSAGE_TYPE[offer.kind], kvd.SnapshotOffer, body);
    },
    read(reader) {
      const body = kvd.SnapshotOffer.decode(reader);
      return { group: groupField(body.group), message: offerField(body) };
    },
  },
  "chunk-ask": declaredInGroup("chunk-ask", kvd.ChunkAsk, { hash: SNAPSHOT_HASH, index: unchecked }),
  chunk: declaredInGroup("chunk", kvd.Chunk, {
    hash: SNAPSHOT_HASH,
    index: unchecked,
    content: CHUNK_CONTENT,
  }),
};
const readMessage = readerByType<InGroup<SnapshotMessage>>(Object.values(CODECS), "a snapshot message");

/** Encodes the message into a new buffer. */
export function encodeSnapshotMessage(group: GroupId, message: SnapshotMessage): Uint8Array {
  return (CODECS[message.kind] as GroupCodec<SnapshotMessage>).encode(group, message);
}

/** Decodes a message, whose bytes are views of `payload`, or returns a parse error. Never throws. */
export function decodeSnapshotMessage(payload: Uint8Array): InGroup<SnapshotMessage> | string {
  return decodeBytes(payload, readMessage);
}

function offerBody(offer: Offer): kvd.SnapshotOffer.$Properties {
  if (offer.answer === "offered")
    return { manifest: offer.manifest, draft: offer.draftId ?? null, bytesMax: offer.stateBytes ?? null };
  if (offer.answer === "none" || offer.draft === undefined) return {};
  const { id, ...draft } = offer.draft;
  return { draft: id, ...draft };
}

function offerField(body: kvd.SnapshotOffer): Offer {
  const answer = wordField(ANSWERS, body.answer, "answer");
  const kind = "snapshot-offer";
  const { manifest, chunks } = body;
  const id = hashIfAny(body.draft);
  if (answer === "none") return { kind, answer };
  if (answer === "making") {
    const [bytesMax, clusterVersion] = [
      amountField(body.bytesMax, "size"),
      sharedVersion(body.clusterVersion),
    ];
    return { kind, answer, draft: id && { id, chunks, bytesMax, clusterVersion } };
  }
  if (manifest.length === 0) malformed("an offer without a manifest");
  return { kind, answer, manifest, draftId: id, stateBytes: amountField(body.bytesMax, "size") || undefined };
}
