import type { Crypto } from "../../base/seams.ts";
import { verifierOfKey } from "../../base/verifier.ts";

// Whoever can read a member's keys can act as that member, so every node lets such a person in as an admin. That
// person is the member's *root*. Its client connects like a principal with a key of format 2, and proves that it holds the
// member's private key. No row of the state describes it: nodes derive its verifier from the membership, so its
// permissions end when the member is removed.

const ID_LENGTH_MAX = 64;

/** The id in the hellos of a member's root. It is also the author of its changes. */
export function rootIdOf(member: string): string {
  return `root@${member}`.slice(0, ID_LENGTH_MAX);
}

/** A member's public key is not secret. The cluster key goes into the verifier, so that an outsider cannot impersonate a node. */
export function rootVerifierOf(publicKey: Uint8Array, clusterKey: Uint8Array, crypto: Crypto): Uint8Array {
  return verifierOfKey(crypto.hmac(clusterKey, publicKey), crypto);
}
