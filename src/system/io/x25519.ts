import { createPrivateKey, createPublicKey, diffieHellman, type KeyObject } from "node:crypto";
import { KEY_BYTES } from "../../core/base/seams.ts";
import { IS_NODE } from "./runtime.ts";
import { sodiumIfBusy } from "./sodium.ts";

// Key pair generation is ten times slower in Node than in libsodium. After an election all clients connect to the new
// leader at once, which delays its heartbeat responses.

/** The PKCS #8 prefix of a 32-byte X25519 private key. Source: RFC 8410, 7. */
const PKCS8_PREFIX = Buffer.from("302e020100300506032b656e04220420", "hex");

export function publicKeyOf(privateKey: Uint8Array): Uint8Array {
  const publicKey = new Uint8Array(KEY_BYTES);
  const sodium = sodiumIfBusy();
  if (sodium !== undefined) sodium.crypto_scalarmult_base(publicKey, privateKey);
  else {
    const { x } = createPublicKey(parsed(privateKey)).export({ format: "jwk" });
    publicKey.set(Buffer.from(x as string, "base64url"));
  }
  return publicKey;
}

/** Undefined for a low-order point, whose shared secret is all zeros. Both libraries reject it. */
export function sharedSecret(privateKey: Uint8Array, publicKey: Uint8Array): Uint8Array | undefined {
  const secret = new Uint8Array(KEY_BYTES);
  const sodium = sodiumIfBusy();
  try {
    if (sodium !== undefined) sodium.crypto_scalarmult(secret, privateKey, publicKey);
    else {
      const x = Buffer.from(publicKey).toString("base64url");
      const remote = createPublicKey({ key: { kty: "OKP", crv: "X25519", x }, format: "jwk" });
      secret.set(diffieHellman({ privateKey: parsed(privateKey), publicKey: remote }));
    }
    return secret;
  } catch {
    return undefined;
  }
}

/** Caches parsed private keys, because parsing is slower than the key exchange. */
const privateKeys = new WeakMap<Uint8Array, KeyObject>();

function parsed(bytes: Uint8Array): KeyObject {
  const known = privateKeys.get(bytes);
  if (known !== undefined) return known;
  const key =
    fromJwk(bytes) ??
    createPrivateKey({ key: Buffer.concat([PKCS8_PREFIX, bytes]), format: "der", type: "pkcs8" });
  privateKeys.set(bytes, key);
  return key;
}

/** Several times faster than OpenSSL's PKCS #8 decoder. Undefined if the runtime requires the public key. */
function fromJwk(bytes: Uint8Array): KeyObject | undefined {
  if (!IS_NODE) return undefined;
  try {
    const d = Buffer.from(bytes).toString("base64url");
    return createPrivateKey({ key: { kty: "OKP", crv: "X25519", d, x: "" }, format: "jwk" });
  } catch {
    return undefined;
  }
}
