import type { ClusterVersion } from "../../base/cluster-version.ts";
import type { GroupId, NodeId } from "../../base/ids.ts";
import type { LeaderHint } from "../status-messages.ts";

/** A lower bound on a member's stored log for one group, derived from its messages. */
export interface Witness {
  readonly group: GroupId;
  /** The highest ballot that it has promised, and the highest at which it has accepted a value. */
  readonly promised: number;
  readonly accepted: number;
  /** One past its highest slot. */
  readonly end: number;
}

/** The first message between two members. The responder answers with its own. */
export interface PeerHello {
  readonly kind: "peer";
  readonly clusterId: Uint8Array;
  /** Identifies the history. Absent until the sender has learned it. */
  readonly bootstrapId?: Uint8Array;
  readonly node: NodeId;
  readonly incarnation: Uint8Array;
  readonly startCount: number;
  /** 8 random bytes per process. The same startCount with a different nonce indicates a clone. */
  readonly nonce: Uint8Array;
  /** Witness: the highest promised and accepted ballots that the sender has seen from the recipient, or 0 if none. */
  readonly witnessPromised: number;
  readonly witnessAccepted: number;
  /** One past the highest slot that the recipient has reported as durable to the sender, or 0 if none. */
  readonly witnessEnd: number;
  /** The same information for the non-root groups in which the recipient voted most recently. */
  readonly groupWitnesses: readonly Witness[];
  /** The sender started from a copy of its data directory, and has not yet contacted all voters. */
  readonly isCopy: boolean;
  /** The highest cluster version that the sender supports. Absent for a node before 0.3.0. */
  readonly version?: ClusterVersion;
  /** The sender's etcd client URL, if it has an etcd listener. */
  readonly doorUrl?: string;
  /** The etcd URLs of the other members, for a recipient that has joined while they were down. */
  readonly otherEtcdUrls?: readonly MemberEtcdUrl[];
}

export interface MemberEtcdUrl {
  readonly node: NodeId;
  readonly url: string;
}

/** A client's first message. An empty `clusterId` accepts any cluster. */
export interface ClientHello {
  readonly kind: "client";
  readonly clusterId: Uint8Array;
}

export type Hello = PeerHello | ClientHello;

export type HelloReply =
  | PeerHello
  | {
      readonly kind: "welcome";
      readonly clusterId: Uint8Array;
      /** As in `PeerHello`. */
      readonly bootstrapId?: Uint8Array;
      /** What bootstrap is still waiting for. The node does not belong to a cluster history yet. */
      readonly pending?: string;
      /** The epoch of the node's membership. */
      readonly epoch?: number;
      readonly node: string;
      /** The current cluster time, from which the client computes deadlines. */
      readonly timeMs: number;
      readonly leader: LeaderHint | undefined;
      readonly members: readonly LeaderHint[];
    }
  | { readonly kind: "refused"; readonly code: RefusalCode; readonly message: string };

/** Why a handshake was refused. `amnesia`, `clone`, `removed` and `foreign` are fatal for a member. */
export type RefusalCode =
  "foreign" | "unknown_node" | "removed" | "amnesia" | "clone" | "stale_start" | "version" | "busy";
