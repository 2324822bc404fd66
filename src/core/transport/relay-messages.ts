// The messages of a WebSocket over which a gateway relays datagrams. A binary message is a member's id and one datagram to or
// from that member. A text message goes only to the client, and is `RelayedMembers` in JSON.

import { readU16, writeU16 } from "./packets/octets.ts";
import { DATAGRAM_BYTES_MAX } from "./packets/packet.ts";

export const RELAY_PATH = "/v1/relay";
const ID_BYTES = 2;
export const RELAY_MESSAGE_BYTES_MAX = ID_BYTES + DATAGRAM_BYTES_MAX;
/** Each side drops datagrams while this much waits for the stream. It holds the windows of several links. */
export const RELAY_BACKLOG_BYTES_MAX = 2 * 2 ** 20;

/**
 * The first message of a connection, which is sent again when it changes. Each member has the `HOST:PORT` by which the nodes name it
 * to clients. The gateway's own node comes first.
 */
export type RelayedMembers = readonly { readonly id: number; readonly endpoint: string }[];

export function encodeRelayed(id: number, datagram: Uint8Array): Uint8Array {
  const message = new Uint8Array(ID_BYTES + datagram.length);
  writeU16(message, 0, id);
  message.set(datagram, ID_BYTES);
  return message;
}

/** The datagram is a view of the message. */
export function decodeRelayed({
  buffer,
  byteOffset,
  length,
}: Uint8Array): readonly [id: number, datagram: Uint8Array] {
  const message = new Uint8Array(buffer, byteOffset, length);
  return [length < ID_BYTES ? 0 : readU16(message, 0), message.subarray(ID_BYTES)];
}
