import {
  type CipherGCM,
  createCipheriv,
  createDecipheriv,
  createHash,
  createHmac,
  createPrivateKey,
  createPublicKey,
  createSecretKey,
  type DecipherGCM,
  diffieHellman,
  type KeyObject,
} from "node:crypto";
import { crc32 } from "node:zlib";
import { copyBytes, equalBytes } from "../base/bytes.ts";
import type { Aead, Crypto, KeyPair } from "../base/seams.ts";
import { SHORT_BYTES_MAX, shortCrc32 } from "./short-crc.ts";

/** The bytes in front of the 32 bytes of an X25519 private key in PKCS #8. Source: RFC 8410, 7. */
const PKCS8_PREFIX = Buffer.from("302e020100300506032b656e04220420", "hex");
const CIPHER = "aes-256-gcm";
const TAG_BYTES = 16;

/** Checksums, hashes and ciphers from Node's native code. */
export class SystemCrypto implements Crypto {
  crc32(bytes: Uint8Array, seed = 0): number {
    return bytes.length <= SHORT_BYTES_MAX ? shortCrc32(bytes, seed) : crc32(bytes, seed);
  }

  sha256(bytes: Uint8Array): Uint8Array {
    return new Uint8Array(createHash("sha256").update(bytes).digest());
  }

  hmac(key: Uint8Array, bytes: Uint8Array): Uint8Array {
    return new Uint8Array(createHmac("sha256", key).update(bytes).digest());
  }

  keyPair(privateKey: Uint8Array): KeyPair {
    const { x } = createPublicKey(privateKeyOf(privateKey)).export({ format: "jwk" });
    return { privateKey, publicKey: new Uint8Array(Buffer.from(x as string, "base64url")) };
  }

  diffieHellman(own: KeyPair, publicKey: Uint8Array): Uint8Array | undefined {
    const x = Buffer.from(publicKey).toString("base64url");
    const remote = createPublicKey({ key: { kty: "OKP", crv: "X25519", x }, format: "jwk" });
    try {
      const secret = diffieHellman({ privateKey: privateKeyOf(own.privateKey), publicKey: remote });
      return new Uint8Array(secret);
    } catch {
      // OpenSSL refuses points of low order, whose secret is all zeros.
      return undefined;
    }
  }

  aead(key: Uint8Array): Aead {
    return new AesGcm(key);
  }
}

/** Parsed private keys, because parsing one takes longer than using it. */
const privateKeys = new WeakMap<Uint8Array, KeyObject>();

function privateKeyOf(bytes: Uint8Array): KeyObject {
  const known = privateKeys.get(bytes);
  if (known !== undefined) return known;
  const key = createPrivateKey({
    key: Buffer.concat([PKCS8_PREFIX, bytes]),
    format: "der",
    type: "pkcs8",
  });
  privateKeys.set(bytes, key);
  return key;
}

class AesGcm implements Aead {
  readonly #ciphers: { readonly seal: NextCipher<CipherGCM>; readonly open: NextCipher<DecipherGCM> };

  constructor(bytes: Uint8Array) {
    const key = createSecretKey(bytes);
    // Without a stated length, a tag cut to four bytes would pass.
    const options = { authTagLength: TAG_BYTES };
    this.#ciphers = {
      seal: new NextCipher((nonce) => createCipheriv(CIPHER, key, nonce, options)),
      open: new NextCipher((nonce) => createDecipheriv(CIPHER, key, nonce, options)),
    };
  }

  prepare(use: "seal" | "open", nonce: Uint8Array): void {
    this.#ciphers[use].prepare(nonce);
  }

  seal(nonce: Uint8Array, associated: Uint8Array, plaintext: Uint8Array, sealed: Uint8Array): void {
    const cipher = this.#ciphers.seal.take(nonce);
    cipher.setAAD(associated);
    sealed.set(cipher.update(plaintext));
    cipher.final();
    sealed.set(cipher.getAuthTag(), plaintext.length);
  }

  open(nonce: Uint8Array, associated: Uint8Array, sealed: Uint8Array): Uint8Array | undefined {
    const length = sealed.length - TAG_BYTES;
    if (length < 0) return undefined;
    const decipher = this.#ciphers.open.take(nonce);
    decipher.setAAD(associated);
    decipher.setAuthTag(sealed.subarray(length));
    const plaintext = decipher.update(sealed.subarray(0, length));
    try {
      decipher.final();
    } catch {
      return undefined;
    }
    // A plain view: the slices of a Buffer share its memory, which callers do not expect.
    return new Uint8Array(plaintext.buffer, plaintext.byteOffset, plaintext.length);
  }
}

/** Node needs a new cipher object for each nonce, which takes as long to make as a small packet takes to seal. */
class NextCipher<Cipher> {
  readonly #make: (nonce: Uint8Array) => Cipher;
  #prepared: { readonly nonce: Uint8Array; readonly cipher: Cipher } | undefined;

  constructor(make: (nonce: Uint8Array) => Cipher) {
    this.#make = make;
  }

  prepare(nonce: Uint8Array): void {
    this.#prepared ??= { nonce: copyBytes(nonce), cipher: this.#make(nonce) };
  }

  take(nonce: Uint8Array): Cipher {
    const prepared = this.#prepared;
    this.#prepared = undefined;
    return prepared !== undefined && equalBytes(prepared.nonce, nonce) ? prepared.cipher : this.#make(nonce);
  }
}
