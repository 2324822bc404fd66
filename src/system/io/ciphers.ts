import { type CipherGCMTypes, createCipheriv, createDecipheriv } from "node:crypto";
import { copyBytes } from "../../core/base/bytes.ts";
import { type Aead, type Cipher, TAG_BYTES } from "../../core/base/seams.ts";
import { passesSelfTest } from "./cipher-self-test.ts";
import { type Sodium, sodiumIfBusy } from "./sodium.ts";

/** Without an explicit length, a tag truncated to four bytes would be accepted. */
const OPTIONS = { authTagLength: TAG_BYTES };

/** Cached self-test results. */
const passed: Partial<Record<Cipher | "sodium", boolean>> = {};

/** Whether the runtime has this cipher, and it works. Bun, Electron and OpenSSL in FIPS mode lack ChaCha20-Poly1305. */
export function hasCipher(cipher: Cipher): boolean {
  passed[cipher] ??= passesSelfTest(cipher, (key) => new NodeAead(cipher, key));
  return passed[cipher];
}

/** Throws unless `hasCipher`. */
export function requireCipher(cipher: Cipher): void {
  if (hasCipher(cipher)) return;
  throw new Error(
    `this runtime's ${cipher} failed its self-test, so kvd cannot encrypt connections; upgrade the runtime, or use Node.js`,
  );
}

function testedSodium(): Sodium | undefined {
  const sodium = sodiumIfBusy();
  if (sodium === undefined) return undefined;
  passed.sodium ??= passesSelfTest("chacha20-poly1305", (key) => new SodiumChaCha(key, sodiumIfBusy));
  return passed.sodium ? sodium : undefined;
}

/** Node's cipher implementation, which allocates an object and a buffer per packet. */
export class NodeAead implements Aead {
  /** Both ciphers have the same methods, but Node's types have no union of their names. */
  readonly #name: CipherGCMTypes;
  readonly #key: Uint8Array;

  constructor(cipher: Cipher, key: Uint8Array) {
    this.#name = cipher as CipherGCMTypes;
    this.#key = copyBytes(key);
  }

  seal(nonce: Uint8Array, associated: Uint8Array, plaintext: Uint8Array, sealed: Uint8Array): void {
    const cipher = createCipheriv(this.#name, this.#key, nonce, OPTIONS);
    cipher.setAAD(associated);
    sealed.set(cipher.update(plaintext));
    cipher.final();
    sealed.set(cipher.getAuthTag(), plaintext.length);
  }

  open(nonce: Uint8Array, associated: Uint8Array, sealed: Uint8Array): Uint8Array | undefined {
    const length = sealed.length - TAG_BYTES;
    if (length < 0) return undefined;
    const decipher = createDecipheriv(this.#name, this.#key, nonce, OPTIONS);
    decipher.setAAD(associated);
    decipher.setAuthTag(sealed.subarray(length));
    const plaintext = decipher.update(sealed.subarray(0, length));
    try {
      decipher.final();
    } catch {
      return undefined;
    }
    // Not a Buffer: its `slice` shares the memory, which callers do not expect.
    return new Uint8Array(plaintext.buffer, plaintext.byteOffset, plaintext.length);
  }
}

/** libsodium's ChaCha20-Poly1305, which works in place and is five times faster than Node's for small packets. */
export class SodiumChaCha implements Aead {
  readonly #key: Uint8Array;
  /** Used until libsodium is loaded, and where it cannot be loaded or fails its self-test. It produces the same bytes. */
  readonly #fallback: Aead;
  readonly #sodium: () => Sodium | undefined;

  constructor(key: Uint8Array, sodium = testedSodium) {
    this.#sodium = sodium;
    this.#key = copyBytes(key);
    this.#fallback = new NodeAead("chacha20-poly1305", key);
  }

  seal(nonce: Uint8Array, associated: Uint8Array, plaintext: Uint8Array, sealed: Uint8Array): void {
    const sodium = this.#sodium();
    if (sodium === undefined) this.#fallback.seal(nonce, associated, plaintext, sealed);
    else
      sodium.crypto_aead_chacha20poly1305_ietf_encrypt(sealed, plaintext, associated, null, nonce, this.#key);
  }

  open(nonce: Uint8Array, associated: Uint8Array, sealed: Uint8Array): Uint8Array | undefined {
    const sodium = this.#sodium();
    if (sodium === undefined) return this.#fallback.open(nonce, associated, sealed);
    if (sealed.length < TAG_BYTES) return undefined;
    const plaintext = sealed.subarray(0, sealed.length - TAG_BYTES);
    try {
      sodium.crypto_aead_chacha20poly1305_ietf_decrypt(plaintext, null, sealed, associated, nonce, this.#key);
      return plaintext;
    } catch {
      return undefined;
    }
  }
}
