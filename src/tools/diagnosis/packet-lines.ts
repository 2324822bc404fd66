import { copyBytes } from "../../core/base/bytes.ts";
import { BALLOT_ZERO } from "../../core/base/ids.ts";
import { CIPHERS, type Crypto, TAG_BYTES } from "../../core/base/seams.ts";
import { hintText } from "../../core/transport/handshake/hint.ts";
import { AckBlock } from "../../core/transport/packets/ack-ranges.ts";
import { CipherProtection, KEY_LIFETIME } from "../../core/transport/packets/cipher-protection.ts";
import {
  DATAGRAM_OFFSET,
  FRAGMENT_OFFSET,
  FRAME_TYPE,
  frameEnd,
  readFragmentPosition,
  WHOLE_OFFSET,
} from "../../core/transport/packets/frame.ts";
import {
  MAGIC_BITS,
  numberOf,
  PACKET_BYTES_MIN,
  PACKET_OFFSET,
  PACKET_TYPE,
  PACKET_VERSION,
  PHASE_BIT,
  receiverOf,
} from "../../core/transport/packets/packet.ts";
import { decodeRequest } from "../../core/wire/client-codec.ts";
import { decodeQuiescence } from "../../core/wire/members/quiescence-codec.ts";
import { MESSAGE_TYPE } from "../../core/wire/payload.ts";

const TYPE_NAMES = new Map(Object.entries(PACKET_TYPE).map(([name, type]) => [type as number, name]));
const MESSAGE_NAMES = new Map(Object.entries(MESSAGE_TYPE).map(([name, type]) => [type as number, name]));

/** Decodes captured packets with the secrets of their links, following key updates. */
export class PacketReader {
  readonly #crypto: Crypto;
  readonly #secrets: ReadonlyMap<number, Uint8Array>;
  readonly #protections = new Map<number, CipherProtection>();
  readonly #acks = new AckBlock();

  constructor(secrets: ReadonlyMap<number, Uint8Array>, crypto: Crypto) {
    this.#secrets = secrets;
    this.#crypto = crypto;
  }

  /** Formats a datagram as one line. Undefined for non-kvd traffic. */
  read(datagram: Uint8Array, wallMs: number): string | undefined {
    const version = datagram[PACKET_OFFSET.version] ?? 0;
    if (datagram.length < PACKET_BYTES_MIN || (version & MAGIC_BITS) !== (PACKET_VERSION & MAGIC_BITS))
      return undefined;
    if (version !== PACKET_VERSION) return `version ${version & ~MAGIC_BITS} of the protocol`;
    const type = (datagram[PACKET_OFFSET.type] ?? 0) & ~PHASE_BIT;
    const name = TYPE_NAMES.get(type) ?? `type ${type}`;
    if (type === PACKET_TYPE.hint) return `${name}: ${hintText(datagram.subarray(PACKET_OFFSET.payload))}`;
    if (type !== PACKET_TYPE.data) return name;
    const receiver = receiverOf(datagram);
    const head = `${name} ${receiver.toString(16).padStart(8, "0")} #${numberOf(datagram)}`;
    return `${head} ${this.#contents(datagram, receiver, wallMs)}`;
  }

  #contents(datagram: Uint8Array, receiver: number, wallMs: number): string {
    const payload = this.#open(datagram, receiver, wallMs);
    if (payload === undefined)
      return this.#secrets.has(receiver) ? "(not sealed with its secret)" : "(sealed)";
    const frames = this.#acks.read(payload, 0);
    const texts = this.#acks.count === 0 ? [] : [`ack ..${this.#acks.highs[0]}`];
    for (let at = frames; at >= 0 && at < payload.length;) {
      const end = frameEnd(payload, at);
      if (end < 0) return "(malformed)";
      const isPadding = payload[at] === FRAME_TYPE.ping && texts.at(-1) === "ping";
      if (!isPadding) texts.push(frameText(payload, at, end));
      at = end;
    }
    return texts.join(", ");
  }

  /** An unencrypted packet has zeros after its checksum, which is very unlikely in the tag of an encrypted one. */
  #open(datagram: Uint8Array, receiver: number, wallMs: number): Uint8Array | undefined {
    const secret = this.#secrets.get(receiver);
    if (secret === undefined) {
      const isPlain = datagram.subarray(-TAG_BYTES + 4).every((byte) => byte === 0);
      return isPlain ? datagram.subarray(PACKET_OFFSET.payload, -TAG_BYTES) : undefined;
    }
    const known = this.#protections.get(receiver);
    if (known !== undefined) return known.open(copyBytes(datagram));
    // The cipher is named only in the encrypted handshake, so use the first one that decrypts a packet.
    const deps = { crypto: this.#crypto, keyLifetime: KEY_LIFETIME };
    for (const cipher of CIPHERS) {
      const protection = new CipherProtection(deps, { cipher, sending: secret, receiving: secret }, wallMs);
      const payload = protection.open(copyBytes(datagram));
      if (payload === undefined) continue;
      this.#protections.set(receiver, protection);
      return payload;
    }
    return undefined;
  }
}

function frameText(payload: Uint8Array, at: number, end: number): string {
  switch (payload[at]) {
    case FRAME_TYPE.whole:
      return messageName(payload, at + WHOLE_OFFSET.body, end);
    case FRAME_TYPE.datagram:
      return messageName(payload, at + DATAGRAM_OFFSET.body, end);
    case FRAME_TYPE.fragment: {
      const { index, count } = readFragmentPosition(payload, at);
      const body = at + FRAGMENT_OFFSET.body;
      return `${index === 0 ? messageName(payload, body, end) : `${end - body}B`} (piece ${index + 1} of ${count})`;
    }
    case FRAME_TYPE.ping:
      return "ping";
    case FRAME_TYPE.abandon:
      return "abandon";
    default:
      return "close";
  }
}

function messageName(payload: Uint8Array, body: number, end: number): string {
  const type = payload[body] ?? 0;
  return `${MESSAGE_NAMES.get(type) ?? `message ${type}`} ${end - body}B${groupDetail(payload.subarray(body, end))}`;
}

/** Empty for other messages, and for the first piece of a long one. */
function groupDetail(message: Uint8Array): string {
  if (message[0] === MESSAGE_TYPE.groupRequest) {
    const request = decodeRequest(message);
    return typeof request === "string" ? "" : ` (${request.kind} for group ${request.group})`;
  }
  const rest = message[0] === MESSAGE_TYPE.rest ? decodeQuiescence(message) : "";
  return typeof rest === "string"
    ? ""
    : ` (group ${rest.group} ${rest.ballot === BALLOT_ZERO ? "wakes" : "rests"})`;
}
