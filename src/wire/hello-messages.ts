import type { NodeId } from "../base/ids.ts";
import type { LeaderHint } from "./status-messages.ts";

/** The first message between two members. The responder answers with its own. */
export interface PeerHello {
  readonly kind: "peer";
  readonly clusterId: Uint8Array;
  readonly node: NodeId;
  readonly incarnation: Uint8Array;
  readonly startCount: number;
  /** 8 random bytes of the process: an equal startCount with another nonce is a clone. */
  readonly nonce: Uint8Array;
  /** The highest promise and accepted ballot that the sender ever had from the recipient, 0 when none (witness). */
  readonly witnessPromised: number;
  readonly witnessAccepted: number;
  /** One past the highest slot that the recipient ever told the sender is on its disk, 0 when none. */
  readonly witnessEnd: number;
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
