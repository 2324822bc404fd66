import type { ClusterVersion } from "../../base/cluster-version.ts";
import type { GroupId, NodeId } from "../../base/ids.ts";
import type { LeaderHint } from "../status-messages.ts";

/** A lower bound on what a member has stored of one group's log, taken from the messages that it has sent. */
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
  /** Identifies the history. Absent before 0.9.0, and until the sender has learned it. */
  readonly bootstrapId?: Uint8Array;
  readonly node: NodeId;
  readonly incarnation: Uint8Array;
  readonly startCount: number;
  /** 8 random bytes per process. The same startCount with a different nonce indicates a clone. */
  readonly nonce: Uint8Array;
  /** The highest promise and accepted ballot that the sender ever had from the recipient, 0 when none (witness). */
  readonly witnessPromised: number;
  readonly witnessAccepted: number;
  /** One past the highest slot that the recipient has reported as durable to the sender, or 0 if none. */
  readonly witnessEnd: number;
  /** The same information for the non-root groups in which the recipient voted most recently. */
  readonly groupWitnesses: readonly Witness[];
  /** The sender has started from a copy of its directory, and has not met all voters since. */
  readonly isCopy: boolean;
  /** The latest cluster version that the sender knows. Absent for a node before 0.3.0. */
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
      /** The epoch of the node's membership. Absent before 0.9.0. */
      readonly epoch?: number;
      readonly node: string;
      /** The current cluster time, from which the client computes deadlines. */
      readonly timeMs: number;
      readonly leader: LeaderHint | undefined;
      readonly members: readonly LeaderHint[];
    }
  | { readonly kind: "refused"; readonly code: RefusalCode; readonly message: string };

/** Why a handshake was refused. `amnesia`, `clone`, `removed` and `foreign` are final for a member: it must stop. */
export type RefusalCode =
  | "foreign"
  | "unknown_node"
  | "removed"
  | "amnesia"
  | "clone"
  | "stale_start"
  | "version"
  | "busy";
