import { type Aead, type Cipher, type Crypto, NONCE_BYTES, TAG_BYTES } from "../../base/seams.ts";
import { numberOf, PACKET_OFFSET, PHASE_BIT } from "./packet.ts";
import type { Protection } from "./protection.ts";

/** The usage limits of a link's keys. */
export interface KeyLifetime {
  /** A key update is due after this many packets, or this much time. */
  readonly packets: number;
  readonly ms: number;
  /** Maximum packets per AES-GCM key before the link is closed. ChaCha20-Poly1305 needs no such limit. */
  readonly aesPacketsMax: number;
  /** Maximum failed decryptions, across all keys, before the link is closed. */
  readonly failuresMax: number;
}

/** Source: RFC 9001, 6.6. A link checks the limit of 2^23 packets before each flush, so it leaves room for one. */
export const KEY_LIFETIME: KeyLifetime = {
  packets: 2 ** 22,
  ms: 600_000,
  aesPacketsMax: 2 ** 23 - 2 ** 17,
  failuresMax: 2 ** 36,
};
/** Packets encrypted with the old keys may still arrive for this long after a key update. */
export const OLD_KEYS_MS = 30_000;

/** The current keys for one direction. */
interface Keys {
  /** Used only to derive the key, the salt and the next secret. */
  readonly secret: Uint8Array;
  readonly aead: Aead;
  readonly salt: Uint8Array;
}

export interface CipherOptions {
  readonly crypto: Crypto;
  readonly keyLifetime: KeyLifetime;
}

/** The cipher and the two 32-byte secrets negotiated in the handshake. */
export interface LinkSecrets {
  readonly cipher: Cipher;
  readonly sending: Uint8Array;
  readonly receiving: Uint8Array;
}

/**
 * Encrypts the payload, with the header as associated data. The nonce is the direction's salt, its last
 * 48 bits XORed with the packet number: numbers are never reused on a link, so neither are nonces.
 *
 * Both directions rotate keys together, and the phase bit identifies a packet's keys. Neither side rotates again until
 * a packet under the current keys is acknowledged, so they are never two updates apart. Source: RFC 9001, 6.
 */
export class CipherProtection implements Protection {
  readonly #crypto: Crypto;
  readonly #cipher: Cipher;
  readonly #lifetime: KeyLifetime;
  readonly #nonce = new Uint8Array(NONCE_BYTES);
  /** A copy of the current packet's header, which is cheaper than a view. */
  readonly #header = new Uint8Array(PACKET_OFFSET.payload);
  #sending: Keys;
  #receiving: Keys;
  #receivingBefore: Keys | undefined;
  #receivingNext: Keys | undefined;
  #phaseBit = 0;
  #sealed = 0;
  #failures = 0;
  /** The first packet number encrypted with the current keys. */
  #sealedFrom = 0;
  #isAcknowledged = false;
  /** The lowest packet number decrypted with the current keys; infinite before the first. */
  #lowest = Number.POSITIVE_INFINITY;
  #nowMs: number;
  #changedMs: number;
  #currentSinceMs = Number.POSITIVE_INFINITY;
  #newestOpened = -1;
  #newestSealed = -1;

  constructor(options: CipherOptions, secrets: LinkSecrets, nowMs: number) {
    this.#crypto = options.crypto;
    this.#cipher = secrets.cipher;
    this.#lifetime = options.keyLifetime;
    this.#sending = this.#keys(secrets.sending);
    this.#receiving = this.#keys(secrets.receiving);
    this.#nowMs = nowMs;
    this.#changedMs = nowMs;
  }

  get newestOpened(): number {
    return this.#newestOpened;
  }

  get keysAgeMs(): number {
    return Math.max(1, this.#nowMs - this.#changedMs);
  }

  get isSpent(): boolean {
    const { aesPacketsMax, failuresMax } = this.#lifetime;
    return this.#failures >= failuresMax || (this.#sealed >= aesPacketsMax && this.#cipher === "aes-256-gcm");
  }

  /** Rotates the keys when due, and discards old ones. */
  tick(nowMs: number): void {
    this.#nowMs = nowMs;
    if (nowMs - this.#currentSinceMs >= OLD_KEYS_MS) this.#receivingBefore = undefined;
    const isOld = nowMs - this.#changedMs >= this.#lifetime.ms || this.#sealed >= this.#lifetime.packets;
    if (isOld && this.#isAcknowledged) this.#change();
  }

  onAcknowledged(number: number): void {
    if (number >= this.#sealedFrom) this.#isAcknowledged = true;
  }

  seal(buffer: Uint8Array, length: number): Uint8Array {
    const { payload } = PACKET_OFFSET;
    buffer[PACKET_OFFSET.type] = (buffer[PACKET_OFFSET.type] as number) | this.#phaseBit;
    this.#sealed++;
    this.#newestSealed = numberOf(buffer);
    this.#prepare(buffer, this.#sending.salt);
    const plaintext = buffer.subarray(payload, length);
    const sealed = buffer.subarray(payload, length + TAG_BYTES);
    this.#sending.aead.seal(this.#nonce, this.#header, plaintext, sealed);
    return buffer.subarray(0, length + TAG_BYTES);
  }

  open(datagram: Uint8Array): Uint8Array | undefined {
    const number = numberOf(datagram);
    const isCurrent = ((datagram[PACKET_OFFSET.type] as number) & PHASE_BIT) === this.#phaseBit;
    // Packet numbers only grow, so a packet older than the current keys uses the previous ones.
    const isOlder = this.#receivingBefore !== undefined && number < this.#lowest;
    const former = isCurrent || !isOlder ? undefined : this.#receivingBefore;
    const keys = isCurrent ? this.#receiving : (former ?? this.#nextReceiving());
    const payload = this.#openWith(keys, datagram);
    if (payload === undefined) {
      this.#failures++;
      return undefined;
    }
    if (number > this.#newestOpened) this.#newestOpened = number;
    if (former !== undefined) return payload;
    if (!isCurrent) this.#change();
    this.#noteCurrent(number);
    return payload;
  }

  #openWith(keys: Keys, datagram: Uint8Array): Uint8Array | undefined {
    this.#prepare(datagram, keys.salt);
    return keys.aead.open(this.#nonce, this.#header, datagram.subarray(PACKET_OFFSET.payload));
  }

  #noteCurrent(number: number): void {
    if (this.#lowest === Number.POSITIVE_INFINITY) this.#currentSinceMs = this.#nowMs;
    if (number < this.#lowest) this.#lowest = number;
  }

  #change(): void {
    this.#receivingBefore = this.#receiving;
    this.#receiving = this.#nextReceiving();
    this.#receivingNext = undefined;
    this.#sending = this.#keys(this.#expand(this.#sending.secret, LABEL.next));
    this.#phaseBit ^= PHASE_BIT;
    this.#sealed = 0;
    this.#sealedFrom = this.#newestSealed + 1;
    this.#isAcknowledged = false;
    this.#lowest = Number.POSITIVE_INFINITY;
    this.#changedMs = this.#nowMs;
    this.#currentSinceMs = Number.POSITIVE_INFINITY;
  }

  /** Cached, so that forged packets cost at most one derivation. */
  #nextReceiving(): Keys {
    this.#receivingNext ??= this.#keys(this.#expand(this.#receiving.secret, LABEL.next));
    return this.#receivingNext;
  }

  #keys(secret: Uint8Array): Keys {
    const salt = this.#expand(secret, LABEL.salt).subarray(0, NONCE_BYTES);
    const key = this.#expand(secret, LABEL.key);
    return { secret, aead: this.#crypto.aead(this.#cipher, key), salt };
  }

  /** HKDF-Expand for up to 32 bytes. Source: RFC 5869, 2.3. */
  #expand(secret: Uint8Array, label: Uint8Array): Uint8Array {
    return this.#crypto.hmac(secret, Uint8Array.of(...label, 1));
  }

  /** Fills `#header` and `#nonce`, which are equally long, for this packet. */
  #prepare(packet: Uint8Array, salt: Uint8Array): void {
    for (let at = 0; at < NONCE_BYTES; at++) {
      const byte = packet[at] as number;
      this.#header[at] = byte;
      this.#nonce[at] = (salt[at] as number) ^ (at < PACKET_OFFSET.number ? 0 : byte);
    }
  }
}

const UTF8 = new TextEncoder();
const LABEL = {
  key: UTF8.encode("kvd key"),
  salt: UTF8.encode("kvd salt"),
  next: UTF8.encode("kvd next"),
} as const;
