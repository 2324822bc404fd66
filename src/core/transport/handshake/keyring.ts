import type { KeyPair } from "../../base/seams.ts";

export type { KeyPair } from "../../base/seams.ts";

/** A node's keys for incoming handshakes. They are read on each handshake, so they can be rotated at runtime. */
export interface Keyring {
  /** Included in hints, so that a client can distinguish a wrong key from a wrong cluster. */
  readonly clusterId?: Uint8Array | undefined;
  /** The node's key pairs, current one first. Handshakes that use an older pair still succeed. */
  readonly pairs: readonly KeyPair[];
  /** The 32-byte keys shared by all members, current key first. */
  readonly clusterKeys: readonly Uint8Array[];
  /**
   * A principal's 32-byte shared keys: the current one, then any in their rotation grace period. Empty if the principal
   * does not exist. Undefined until the node has loaded its principals.
   */
  principalKeys(id: string): readonly Uint8Array[] | undefined;
  /** Whether `principalKeys` may still lack a valid key. A client with an unknown id or secret is then told to try again. */
  readonly isBehind?: boolean;
  /** Whether the principal is guaranteed links and memory under contention. This grants no permissions. */
  isAdmin?(id: string): boolean;
}

/** Credentials for opening a link. Without them the link is unencrypted, and packets have only a checksum. */
export type Credentials =
  /** A member connects to the member whose public key is `key`. */
  | { readonly kind: "node"; readonly key: Uint8Array }
  /** A client connects; `secret` is one of the node's `Keyring.principalKeys`. One of format 2 needs the pair that it names. */
  | {
      readonly kind: "principal";
      readonly id: string;
      readonly secret: Uint8Array;
      readonly pair?: KeyPair | undefined;
    };

/** The identity of a link's peer, as proven by the handshake. */
export type Remote =
  /** The link is unencrypted. */
  | { readonly kind: "unproven" }
  /** The peer holds the matching private key and this cluster key. */
  | { readonly kind: "node"; readonly key: Uint8Array; readonly clusterKey: Uint8Array }
  /** `secret` is whichever of the principal's valid secrets the peer used. */
  | { readonly kind: "principal"; readonly id: string; readonly secret: Uint8Array };

export const UNPROVEN: Remote = { kind: "unproven" };

/** The account to which a peer's resources are charged. All unencrypted links share one account. */
export function ownerOf(remote: Remote): string {
  if (remote.kind === "unproven") return "";
  return remote.kind === "principal" ? remote.id : `node ${remote.key.toHex()}`;
}

/** Compares in constant time. */
export function isSameSecret(left: Uint8Array, right: Uint8Array): boolean {
  let difference = left.length ^ right.length;
  for (let at = 0; at < left.length; at++) difference |= (left[at] as number) ^ (right[at] as number);
  return difference === 0;
}
