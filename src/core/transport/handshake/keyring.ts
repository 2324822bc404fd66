import { toHex } from "../../base/bytes.ts";
import type { KeyPair } from "../../base/seams.ts";

export type { KeyPair } from "../../base/seams.ts";

/**
 * The keys that a node answers handshakes with. They are asked for at each handshake, so that keys may change
 * while the node runs.
 */
export interface Keyring {
  /** Hints name it, so that a client can tell a wrong key from a wrong cluster. */
  readonly clusterId?: Uint8Array | undefined;
  /** The node's key pairs, current one first. Handshakes that use an older pair still succeed. */
  readonly pairs: readonly KeyPair[];
  /** Keys that all members of the cluster share, 32 bytes each, the current one first. */
  readonly clusterKeys: readonly Uint8Array[];
  /**
   * The 32 bytes that a principal and the cluster share, the current one first, then those that a rotation still
   * leaves valid; empty when there is no such principal (anymore). Undefined while the node does not know its principals.
   */
  principalKeys(id: string): readonly Uint8Array[] | undefined;
  /** Whether `principalKeys` may still lack a valid key. A client with an unknown id or secret is then told to try again. */
  readonly isBehind?: boolean;
  /** Whether the principal gets links and memory however many others compete for them. This grants no permissions. */
  isAdmin?(id: string): boolean;
}

/**
 * The keys that open a link. Without them the link is unencrypted, and packets have only a checksum.
 */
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
  /** It holds the private half of this public key, and this cluster key. */
  | { readonly kind: "node"; readonly key: Uint8Array; readonly clusterKey: Uint8Array }
  /** `secret` is whichever of the principal's valid secrets the peer used. */
  | { readonly kind: "principal"; readonly id: string; readonly secret: Uint8Array };

export const UNPROVEN: Remote = { kind: "unproven" };

/** The name under which a peer's resources are counted. All unencrypted links share one name. */
export function ownerOf(remote: Remote): string {
  if (remote.kind === "unproven") return "";
  return remote.kind === "principal" ? remote.id : `node ${toHex(remote.key)}`;
}

/** Compares in constant time. */
export function isSameSecret(left: Uint8Array, right: Uint8Array): boolean {
  let difference = left.length ^ right.length;
  for (let at = 0; at < left.length; at++) difference |= (left[at] as number) ^ (right[at] as number);
  return difference === 0;
}
