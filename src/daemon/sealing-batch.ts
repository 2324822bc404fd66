import { type Cipher, type Crypto, NONCE_BYTES, TAG_BYTES } from "../base/seams.ts";
import { PACKET_OFFSET } from "../transport/packets/packet.ts";
import type { Unsealed } from "../transport/packets/protection.ts";

/** Holds a chunk of a snapshot, and any one datagram. */
export const BATCH_BYTES = 320 * 1024;

/** Packets in a buffer that moves between threads. Each has its nonce before it. */
export interface SealingBatch {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** Where each packet ends. */
  readonly ends: number[];
  /** Each key seals the packets from number `first` up to those of the next. */
  readonly keys: { readonly first: number; readonly cipher: Cipher; readonly key: Uint8Array }[];
}

/** False when there is no room. */
export function addPacket({ bytes, ends, keys }: SealingBatch, unsealed: Unsealed): boolean {
  const { packet, cipher, key, nonce } = unsealed;
  const start = (ends.at(-1) ?? 0) + NONCE_BYTES;
  if (start + packet.length > bytes.length) return false;
  if (keys.at(-1)?.key !== key) keys.push({ first: ends.length, cipher, key });
  bytes.set(nonce, start - NONCE_BYTES);
  bytes.set(packet, start);
  ends.push(start + packet.length);
  return true;
}

export function packetAt({ bytes, ends }: SealingBatch, index: number): Uint8Array {
  return bytes.subarray((ends[index - 1] ?? 0) + NONCE_BYTES, ends[index]);
}

/** Encrypts every packet in place, as `CipherProtection.seal` would have. */
export function sealBatch(crypto: Pick<Crypto, "aead">, batch: SealingBatch): void {
  const { bytes, ends, keys } = batch;
  for (const [at, { first, cipher, key }] of keys.entries()) {
    const aead = crypto.aead(cipher, key);
    for (let index = first; index < (keys[at + 1]?.first ?? ends.length); index++) {
      const packet = packetAt(batch, index);
      const nonce = bytes.subarray(packet.byteOffset - NONCE_BYTES, packet.byteOffset);
      const sealed = packet.subarray(PACKET_OFFSET.payload);
      aead.seal(nonce, packet.subarray(0, PACKET_OFFSET.payload), sealed.subarray(0, -TAG_BYTES), sealed);
    }
  }
}
