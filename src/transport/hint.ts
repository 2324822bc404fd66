/**
 * A hint says why a hello was rejected. The two sides share no key, so it travels in clear and can be forged.
 * In every protocol version it is a plain packet whose payload is this one byte.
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
} as const;
export type Hint = (typeof HINT)[keyof typeof HINT];

/** Cause and remedy, as a sentence that follows the name or address of the node that sent the hint. */
export function hintText(detail: Uint8Array): string {
  switch (detail[0]) {
    case HINT.encryptedOnly:
      return "accepts only encrypted links: a client passes its key with --key-file or KVD_KEY_FILE, a node needs keys in its data directory";
    case HINT.plainOnly:
      return "accepts only plain links, because its data directory has no keys: connect without a key";
    case HINT.clusterKey:
      return "has another cluster key: it belongs to another cluster, or the key was rotated while one of the two was away; stop the node that `kvadm member ls` lacks";
    case HINT.nodeKey:
      return "does not have the key that the membership names for it: another node answers there, or its key was replaced; `kvadm member ls` shows the addresses";
    case HINT.unknownPrincipal:
      return "does not know the id of your key: it was revoked, or belongs to another cluster; an admin makes a new one with `kvadm key create`";
    case HINT.wrongSecret:
      return "has a different secret for your key: the key was rotated, its file was changed, or it is for another cluster; ask an admin for the current one";
    case HINT.version:
      return "speaks another version of the protocol: upgrade the older side";
    case HINT.noPrincipalsYet:
      return "has no state yet, and cannot check client keys until it has fetched one: try another node";
    default:
      return `refuses this link for a reason that this version does not know (${detail[0]}): upgrade it`;
  }
}
