import type { NodeId } from "../../../core/base/ids.ts";
import type { KeyPair } from "../../../core/transport/handshake/keyring.ts";

/** The secrets that a node of an encrypted cluster starts with. */
export interface NodeKeys {
  /** The node's key pairs (at least one), with the active pair first. */
  readonly pairs: readonly KeyPair[];
  /** The shared 32-byte cluster keys (at least one), with the active key first. */
  readonly clusterKeys: readonly Uint8Array[];
  /**
   * The token verifier of the bootstrap admin, which may connect before the log has any principal. The first leader writes it
   * to the log. Undefined on a node that joined later, or was restored with an inherited key.
   */
  readonly founder: { readonly id: string; readonly verifier: Uint8Array } | undefined;
  /**
   * Public keys of members for which the membership has none, because they joined while the cluster was unencrypted. Absent
   * in a cluster that was encrypted from the start.
   */
  readonly memberKeys?: ReadonlyMap<NodeId, Uint8Array> | undefined;
}

/** The principal that other parts of this process use to access the node. It has full access. */
export interface LocalPrincipal {
  readonly id: string;
  /** 32 bytes that never leave the process. */
  readonly verifier: Uint8Array;
}
