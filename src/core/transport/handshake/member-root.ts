import type { Crypto } from "../../base/seams.ts";
import { verifierOfKey } from "../../base/verifier.ts";

// Anyone who can read a member's keys can impersonate it, so every node grants them admin access. This identity is the
// member's *root*. Its client connects like a principal with a key of format 2, and proves that it holds the member's
// private key. It is not stored in the state: nodes derive its verifier from the membership, so it loses access when
// the member is removed.

const ID_LENGTH_MAX = 64;

/** The ID that a member's root uses in hellos. It is also the author of its changes. */
export function rootIdOf(member: string): string {
  return `root@${member}`.slice(0, ID_LENGTH_MAX);
}

/** A member's public key is not secret. The cluster key goes into the verifier, so that an outsider cannot impersonate a node. */
export function rootVerifierOf(publicKey: Uint8Array, clusterKey: Uint8Array, crypto: Crypto): Uint8Array {
  return verifierOfKey(crypto.hmac(clusterKey, publicKey), crypto);
}
