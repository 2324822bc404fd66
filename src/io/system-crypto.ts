import {
  createHash,
  createHmac,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  type KeyObject,
} from "node:crypto";
import { crc32 } from "node:zlib";
import type { Aead, Cipher, Crypto, KeyPair } from "../base/seams.ts";
import { NodeAead, SodiumChaCha } from "./ciphers.ts";
import { SHORT_BYTES_MAX, shortCrc32 } from "./short-crc.ts";

/** The bytes in front of the 32 bytes of an X25519 private key in PKCS #8. Source: RFC 8410, 7. */
const PKCS8_PREFIX = Buffer.from("302e020100300506032b656e04220420", "hex");

/** Checksums, hashes and ciphers from native code. */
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

  aead(cipher: Cipher, key: Uint8Array): Aead {
    return cipher === "chacha20-poly1305" ? new SodiumChaCha(key) : new NodeAead(cipher, key);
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
