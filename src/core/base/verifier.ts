import { concatBytes, equalBytes } from "./bytes.ts";
import { VERIFIER_BYTES } from "./limits.ts";
import type { Crypto } from "./seams.ts";

/**
 * The format of a principal's key. In format 1 the verifier that the cluster stores is enough to open a link. In format
 * 2 it names a public key, and a link needs the private one.
 */
export type KeyFormat = 1 | 2;

/** "kvd-key2" in ASCII. Format 1 verifiers are hashes, so the chance of a collision is 1 in 2^64. */
const MARK = Uint8Array.of(0x6b, 0x76, 0x64, 0x2d, 0x6b, 0x65, 0x79, 0x32);

/** The verifier of a principal that has no key. No public key has this hash. */
export const KEYLESS_VERIFIER = concatBytes([MARK, new Uint8Array(VERIFIER_BYTES - MARK.length)]);
const KEYLESS_START = KEYLESS_VERIFIER.subarray(0, VERIFIER_BYTES / 2);

/** Another verifier without a key. It differs from those of earlier principals with the same id. */
export function keylessVerifier(random: Uint8Array): Uint8Array {
  return concatBytes([KEYLESS_START, random.subarray(0, VERIFIER_BYTES - KEYLESS_START.length)]);
}

export function isKeyless(verifier: Uint8Array): boolean {
  return equalBytes(verifier.subarray(0, KEYLESS_START.length), KEYLESS_START);
}

/** A bcrypt hash that no password matches. It takes as long to check as a real one. */
export const UNMATCHED_HASH = `$2b$10$${".".repeat(53)}`;

/** A format 2 verifier: a marker followed by the truncated public key hash. */
export function verifierOfKey(publicKey: Uint8Array, crypto: Pick<Crypto, "sha256">): Uint8Array {
  return concatBytes([MARK, crypto.sha256(publicKey).subarray(0, VERIFIER_BYTES - MARK.length)]);
}

export function formatOfVerifier(verifier: Uint8Array): KeyFormat {
  return equalBytes(verifier.subarray(0, MARK.length), MARK) ? 2 : 1;
}
