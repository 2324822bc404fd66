import { type Crypto, TAG_BYTES } from "../../base/seams.ts";
import { readU32, writeU32 } from "./octets.ts";
import { PACKET_OFFSET } from "./packet.ts";

/** Seals and opens the packets of a link, with a cipher or a checksum. */
export interface Protection {
  /**
   * `buffer[0, length)` is a header and its payload in cleartext, with TAG_BYTES free after it. Seals in place and
   * returns the datagram of `length + TAG_BYTES` bytes.
   */
  seal(buffer: Uint8Array, length: number): Uint8Array;
  /**
   * The cleartext payload, without header and tag; undefined when the tag does not match. Either way the
   * datagram's payload may be overwritten.
   */
  open(datagram: Uint8Array): Uint8Array | undefined;
  /** Call when the peer acknowledges this packet number. */
  onAcknowledged(number: number): void;
  /** Updates and discards keys when they are due. */
  tick(nowMs: number): void;
  /** The highest packet number decrypted so far; -1 if there is none or it is unknown. */
  readonly newestOpened: number;
  /** How long the current keys have been in use, at least 1 ms; undefined without keys. */
  readonly keysAgeMs: number | undefined;
  /** Whether the keys have reached a usage limit. The link must then be closed. */
  readonly isSpent: boolean;
}

const CHECKSUM_BYTES = 4;

/** Whether the tag that ends at `end` has the zeros of an unencrypted packet. A cipher's tag practically never does. */
export function hasChecksumTag(bytes: Uint8Array, end: number): boolean {
  for (let at = end - TAG_BYTES + CHECKSUM_BYTES; at < end; at++) if (bytes[at] !== 0) return false;
  return true;
}

/**
 * Unencrypted mode detects corruption but provides no confidentiality. UDP's own checksum is 16 bits and skipped on loopback, so
 * the tag carries a CRC-32 of everything before it, then zeros, both checked strictly.
 */
export class ChecksumProtection implements Protection {
  /** One instance is shared by all unencrypted links. */
  readonly newestOpened = -1;
  readonly keysAgeMs = undefined;
  readonly isSpent = false;
  readonly #crypto: Pick<Crypto, "crc32">;

  constructor(crypto: Pick<Crypto, "crc32">) {
    this.#crypto = crypto;
  }

  seal(buffer: Uint8Array, length: number): Uint8Array {
    writeU32(buffer, length, this.#crypto.crc32(buffer.subarray(0, length)));
    buffer.fill(0, length + CHECKSUM_BYTES, length + TAG_BYTES);
    return buffer.subarray(0, length + TAG_BYTES);
  }

  open(datagram: Uint8Array): Uint8Array | undefined {
    const length = datagram.length - TAG_BYTES;
    if (length < PACKET_OFFSET.payload || !hasChecksumTag(datagram, datagram.length)) return undefined;
    const isSound = readU32(datagram, length) === this.#crypto.crc32(datagram.subarray(0, length));
    return isSound ? datagram.subarray(PACKET_OFFSET.payload, length) : undefined;
  }

  /** A checksum has no keys to change. */
  onAcknowledged(): void {}

  tick(): void {}
}
