import { createRequire } from "node:module";
import { IS_NODE } from "./runtime.ts";

/** Loading takes about 20 ms, which is not worthwhile for a short-lived client. */
export const USES_BEFORE_SODIUM = 100;

type Secrets = [nonce: Uint8Array, key: Uint8Array];

/** The subset of sodium-native that kvd uses. Each function writes to its first argument, and throws when it fails. */
export interface Sodium {
  crypto_aead_chacha20poly1305_ietf_encrypt(
    ...args: [to: Uint8Array, from: Uint8Array, associated: Uint8Array, unused: null, ...Secrets]
  ): void;
  crypto_aead_chacha20poly1305_ietf_decrypt(
    ...args: [to: Uint8Array, unused: null, from: Uint8Array, associated: Uint8Array, ...Secrets]
  ): void;
  crypto_scalarmult_base(publicKey: Uint8Array, privateKey: Uint8Array): void;
  crypto_scalarmult(secret: Uint8Array, privateKey: Uint8Array, publicKey: Uint8Array): void;
}

let loaded: Sodium | undefined;
let uses = 0;

/**
 * Returns libsodium once usage is high enough to justify loading it. Otherwise callers fall back to Node, with
 * identical results.
 */
export function sodiumIfBusy(): Sodium | undefined {
  if (uses <= USES_BEFORE_SODIUM && uses++ === USES_BEFORE_SODIUM && IS_NODE) loaded = load();
  return loaded;
}

/** The package is optional, and has no build for musl or for a glibc before 2.33. */
function load(): Sodium | undefined {
  try {
    return createRequire(import.meta.url)("sodium-native") as Sodium;
  } catch {
    return undefined;
  }
}
