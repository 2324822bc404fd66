import { concatBytes, EMPTY_BYTES, equalBytes } from "../../base/bytes.ts";

/**
 * A hint says why a hello was rejected. The two sides share no key, so it is sent in cleartext and can be forged. In
 * every protocol version it is an unencrypted packet whose payload begins with this one byte. A node with
 * keys appends a prefix of its cluster ID.
 */
export const HINT = {
  encryptedOnly: 1,
  plainOnly: 2,
  clusterKey: 3,
  nodeKey: 4,
  unknownPrincipal: 5,
  wrongSecret: 6,
  version: 7,
  noPrincipalsYet: 8,
  wrongPrivateKey: 9,
} as const;
export type Hint = (typeof HINT)[keyof typeof HINT];

const CLUSTER_BYTES = 8;

export function hintPayload(hint: Hint, clusterId: Uint8Array = EMPTY_BYTES): Uint8Array {
  return concatBytes([Uint8Array.of(hint), clusterId.subarray(0, CLUSTER_BYTES)]);
}

/** The sender's cluster ID prefix, or empty if the hint has none. */
export function hintedCluster(detail: Uint8Array): Uint8Array {
  return detail.subarray(1, 1 + CLUSTER_BYTES);
}

/** Whether the hint names a different cluster. False if either is unknown. */
export function isOfOtherCluster(detail: Uint8Array, clusterId: Uint8Array): boolean {
  const hinted = hintedCluster(detail);
  return clusterId.length > 0 && !equalBytes(hinted, clusterId.subarray(0, hinted.length));
}

/** Describes the cause and the fix. Printed after the sender's name or address. */
export function hintText(detail: Uint8Array): string {
  switch (detail[0]) {
    case HINT.encryptedOnly:
      return "accepts only encrypted links, which need a key";
    case HINT.plainOnly:
      return "accepts only unencrypted connections, because its data directory has no keys: connect without a key";
    case HINT.clusterKey:
      return "has a different cluster key: it belongs to another cluster, or the key was rotated while one node was offline; stop the node that `kvadm member ls` does not list";
    case HINT.nodeKey:
      return "does not have the key registered for that member: a different node is at that address, or its key was replaced; `kvadm member ls` shows the addresses";
    case HINT.unknownPrincipal:
      return "does not recognize your key id: it was revoked, has expired, or belongs to another cluster; an admin can create a new one with `kvadm key create`";
    case HINT.wrongSecret:
    case HINT.wrongPrivateKey:
      return "has a different secret for your key: the key was rotated, its file was changed, or it is for another cluster; ask an admin for the current one";
    case HINT.version:
      return "uses a different protocol version: upgrade the older side";
    case HINT.noPrincipalsYet:
      return "cannot check your key until it has caught up with the cluster: try another node";
    default:
      return `refused the connection for a reason that this version does not recognize (${detail[0]}): upgrade it`;
  }
}
