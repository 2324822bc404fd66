import type { GroupId } from "../../base/ids.ts";
import type { Message } from "../../paxos/messages.ts";
import { decodeBytes, readerByType } from "../payload.ts";
import type { PeerCodec } from "./group-message.ts";
import { LEARNING } from "./learning-codec.ts";
import { PHASE_ONE } from "./phase-one-codec.ts";
import { PHASE_TWO } from "./phase-two-codec.ts";
import { NO_PIGGYBACK, type Received } from "./received.ts";

const CODECS: { readonly [Kind in Message["kind"]]: PeerCodec<Kind> } = {
  ...PHASE_ONE,
  ...PHASE_TWO,
  ...LEARNING,
};
const readPeer = readerByType<Received>(Object.values(CODECS), "known between members");

/** Encodes a peer message into a new buffer. */
export function encodePeer(group: GroupId, message: Message, piggyback = NO_PIGGYBACK): Uint8Array {
  return (CODECS[message.kind] as PeerCodec<Message["kind"]>).encode(group, message, piggyback);
}

/** Decodes a member's message, whose values are views of `payload`, or returns a parse error. Never throws. */
export function decodePeer(payload: Uint8Array): Received | string {
  return decodeBytes(payload, readPeer);
}
