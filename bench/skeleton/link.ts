import { SystemCrypto } from "../../src/system/io/system-crypto.ts";
import { openUdpNetwork } from "../../src/system/io/udp-network.ts";

const HOST = "127.0.0.1";
const TAG_BYTES = 16;

/** A batch begins with its kind and the number of its requests, a byte each. The rest is filler. */
export const KIND = { put: 0, get: 1 } as const;
const HEAD_BYTES = 2;
export const KEY_BYTES = 16;

/** Opens a socket on loopback, and returns its `send`. Key and nonce are fixed, because only the cipher's cost matters. */
export async function openLink(
  port: number,
  onBatch: (batch: Uint8Array, from: number) => void,
): Promise<(to: number, batch: Uint8Array) => void> {
  const network = await openUdpNetwork({ host: HOST, port });
  const aead = new SystemCrypto().aead("chacha20-poly1305", new Uint8Array(32));
  const nonce = new Uint8Array(12);
  const memory = new Uint8Array(64 * 1024);
  network.onDatagram((datagram, from) => {
    const batch = aead.open(nonce, nonce, datagram);
    if (batch !== undefined) onBatch(batch, from.port);
  });
  return (to, batch) => {
    const sealed = memory.subarray(0, batch.length + TAG_BYTES);
    aead.seal(nonce, nonce, batch, sealed);
    network.send({ host: HOST, port: to }, sealed);
  };
}

const filler = new Uint8Array(60 * 1024);

/** Valid until the next call. */
export function batchOf(kind: number, count: number, bytesEach: number): Uint8Array {
  filler.set([kind, count]);
  return filler.subarray(0, HEAD_BYTES + count * bytesEach);
}
