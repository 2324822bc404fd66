import type { NodeId } from "../../../core/base/ids.ts";
import type { KeyPair } from "../../../core/transport/handshake/keyring.ts";

/** The secrets that a node of an encrypted cluster starts with. */
export interface NodeKeys {
  /** Its own key pairs, at least one, the one in force first. */
  readonly pairs: readonly KeyPair[];
  /** The keys that all members share, 32 bytes each, at least one, the one in force first. */
  readonly clusterKeys: readonly Uint8Array[];
  /**
   * The admin that the cluster was made with, by the verifier of its token. It may connect before the log has any
   * principal, and the first leader writes it there. Undefined at a node that joined later.
   */
  readonly founder: { readonly id: string; readonly verifier: Uint8Array } | undefined;
  /**
   * Public keys of members for which the membership has none, because they joined while the cluster was plain. Absent
   * in a cluster that was encrypted from its beginning.
   */
  readonly memberKeys?: ReadonlyMap<NodeId, Uint8Array> | undefined;
}

/** The principal by which other parts of this process use the node. It may do everything. */
export interface LocalPrincipal {
  readonly id: string;
  /** 32 bytes that never leave the process. */
  readonly verifier: Uint8Array;
}
