import { createHash, createHmac, hash } from "node:crypto";
import { crc32 } from "node:zlib";
import { shortCrc32 } from "../../core/base/crc32.ts";
import type { Aead, Cipher, Crypto, KeyPair } from "../../core/base/seams.ts";
import { hasCipher, NodeAead, requireCipher, SodiumChaCha } from "./ciphers.ts";
import { publicKeyOf, sharedSecret } from "./x25519.ts";

/** Up to this length V8 keeps an array inside its heap, and a native call would first move it out. */
const SHORT_BYTES_MAX = 64;

/** Checksums, hashes and ciphers from native code. */
export class SystemCrypto implements Crypto {
  get lacksChaCha(): boolean {
    return !hasCipher("chacha20-poly1305");
  }

  crc32(bytes: Uint8Array, seed = 0): number {
    return bytes.length <= SHORT_BYTES_MAX ? shortCrc32(bytes, seed) : crc32(bytes, seed);
  }

  sha256(bytes: Uint8Array): Uint8Array {
    return new Uint8Array(createHash("sha256").update(bytes).digest());
  }

  sha256Text(bytes: Uint8Array): string {
    return hash("sha256", bytes, "binary");
  }

  hmac(key: Uint8Array, bytes: Uint8Array): Uint8Array {
    return new Uint8Array(createHmac("sha256", key).update(bytes).digest());
  }

  keyPair(privateKey: Uint8Array): KeyPair {
    return { privateKey, publicKey: publicKeyOf(privateKey) };
  }

  diffieHellman(own: KeyPair, publicKey: Uint8Array): Uint8Array | undefined {
    return sharedSecret(own.privateKey, publicKey);
  }

  aead(cipher: Cipher, key: Uint8Array): Aead {
    requireCipher(cipher);
    return cipher === "chacha20-poly1305" ? new SodiumChaCha(key) : new NodeAead(cipher, key);
  }
}
