import { assert } from "../../base/assert.ts";
import { copyBytes } from "../../base/bytes.ts";
import { readU16, readU32, writeU16, writeU32 } from "../packets/octets.ts";
import { DATAGRAM_BYTES_MAX, DATAGRAM_BYTES_SAFE, PACKET_OFFSET } from "../packets/packet.ts";
import type { Protection } from "../packets/protection.ts";
import { windowMin } from "../path/path.ts";
import type { Remote } from "./keyring.ts";

/**
 * The greeting that each side of a handshake sends, as an unencrypted packet's payload
 * (plain-handshake.ts) or within an encrypted one (sealed-handshake.ts):
 *
 * ```
 * 0  sender         u32  the connection id that the other side is to write into its packets; 0 in a refusal
 * 4  window         u32  charged bytes (path.ts) that may be in flight towards the sender
 * 8  datagramBytes  u16  the largest datagram that the sender takes
 * 10 features       u8   bit 0: the sender knows ChaCha20-Poly1305; other bits are ignored
 * 11 messageBytes   u24  the longest message that the sender reassembles
 * 14 length         u16
 * 16 body, then zeros
 * ```
 *
 * Older versions read the features as the highest byte of the message size, and then keep to their own, smaller limit.
 */
const OFFSET = { sender: 0, window: 4, datagramBytes: 8, features: 10, length: 14, body: 16 } as const;
const KNOWS_CHACHA = 1 << 24;
const MESSAGE_BYTES_MASK = 0xff_ffff;

/** Size of a greeting's header. */
export const GREETING_OVERHEAD_BYTES = OFFSET.body;

/**
 * Every hello has this length and no answer is longer, so a forged hello cannot amplify traffic. Source: RFC
 * 9000, 8.1.
 */
export const HELLO_BYTES = DATAGRAM_BYTES_SAFE;

/** The offset of the initiator's connection id in every hello, encrypted or not. */
export const HELLO_SENDER_AT = PACKET_OFFSET.payload;

/** Initial hello retransmission interval, doubled on each retry. */
export const HELLO_REPEAT_MS = 100;
/** Overall handshake timeout. */
export const HANDSHAKE_TIMEOUT_MS = 3000;

export interface Greeting {
  readonly sender: number;
  readonly windowBytes: number;
  readonly datagramBytesMax: number;
  readonly knowsChaCha: boolean;
  readonly messageBytesMax: number;
  readonly body: Uint8Array;
}

/** The initiator's side of a handshake. */
export interface Opening {
  /** The datagram to send, HELLO_BYTES long. */
  readonly hello: Uint8Array;
  /** Decodes a hello response, or returns undefined if it is invalid. */
  read(datagram: Uint8Array, nowMs: number): Answer | undefined;
  /** Adds the responder's cookie to an encrypted hello. */
  readonly onCookie?: (cookie: Uint8Array) => void;
}

export interface Answer {
  readonly greeting: Greeting;
  readonly remote: Remote;
  /** Packet protection for the link that the reply establishes. */
  readonly protection: Protection;
}

export interface Reply {
  readonly datagram: Uint8Array;
  /** Packet protection for the link, used once the initiator has confirmed the reply. */
  readonly protection: Protection;
}

/** A valid hello, as received by the responder. */
export interface Arrival {
  readonly greeting: Greeting;
  readonly remote: Remote;
  /** Builds the reply that carries `own`; undefined when the hello's public keys are of low order. */
  answer(own: Greeting): Reply | undefined;
}

/** The greeting for a rejected handshake. */
export function refusalGreeting(body: Uint8Array): Greeting {
  return { sender: 0, windowBytes: 0, datagramBytesMax: 0, knowsChaCha: false, messageBytesMax: 0, body };
}

export function isRefusal(greeting: Greeting): boolean {
  return greeting.sender === 0;
}

/** Writes the greeting to `target`, which must be zeroed. */
export function writeGreeting(target: Uint8Array, greeting: Greeting): void {
  const { body } = greeting;
  assert(OFFSET.body + body.length <= target.length, `a handshake body of ${body.length} bytes is too long`);
  assert(greeting.datagramBytesMax <= DATAGRAM_BYTES_MAX, "the datagram size fits 16 bits");
  assert(greeting.messageBytesMax <= MESSAGE_BYTES_MASK, "the message size fits 24 bits");
  writeU32(target, OFFSET.sender, greeting.sender);
  writeU32(target, OFFSET.window, Math.min(greeting.windowBytes, 0xffffffff));
  writeU16(target, OFFSET.datagramBytes, greeting.datagramBytesMax);
  writeU32(target, OFFSET.features, (greeting.knowsChaCha ? KNOWS_CHACHA : 0) | greeting.messageBytesMax);
  writeU16(target, OFFSET.length, body.length);
  target.set(body, OFFSET.body);
}

/** Reads a greeting; undefined when it is malformed. */
export function readGreeting(payload: Uint8Array): Greeting | undefined {
  if (payload.length < OFFSET.body || payload.length > HELLO_BYTES) return undefined;
  const end = OFFSET.body + readU16(payload, OFFSET.length);
  if (end > payload.length) return undefined;
  for (let index = end; index < payload.length; index++) if (payload[index] !== 0) return undefined;
  return {
    sender: readU32(payload, OFFSET.sender),
    windowBytes: Math.max(windowMin(), readU32(payload, OFFSET.window)),
    datagramBytesMax: Math.max(DATAGRAM_BYTES_SAFE, readU16(payload, OFFSET.datagramBytes)),
    knowsChaCha: (readU32(payload, OFFSET.features) & KNOWS_CHACHA) !== 0,
    messageBytesMax: readU32(payload, OFFSET.features) & MESSAGE_BYTES_MASK,
    body: copyBytes(payload.subarray(OFFSET.body, end)),
  };
}
