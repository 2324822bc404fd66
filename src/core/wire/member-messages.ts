import type { Address } from "../base/seams.ts";
import type { Membership } from "../paxos/membership/membership.ts";

/** A membership change. Members are identified by name. */
export type MemberStep =
  | {
      readonly kind: "add";
      readonly name: string;
      readonly address: Address;
      /** Whether to promote the member once it has caught up. Otherwise it stays a learner. */
      readonly vote: boolean;
      /** The member's public key, in an encrypted cluster. */
      readonly key?: Uint8Array;
    }
  /** Promotes a learner. */
  | { readonly kind: "promote"; readonly name: string }
  | { readonly kind: "remove"; readonly name: string }
  /** Changes a member's address, its public key, or both. Omitted fields are unchanged. */
  | {
      readonly kind: "update";
      readonly name: string;
      readonly address?: Address;
      readonly key?: Uint8Array;
    };

/** Requests a membership change. The leader responds once it is settled or rejected. */
export interface ChangeMembersRequest {
  readonly kind: "change-members";
  readonly id: number;
  readonly timeoutMs: number;
  /** Applies the change only at this membership epoch. 0 matches any epoch. */
  readonly epoch: number;
  readonly step: MemberStep;
  /** Whether this is a dry run. */
  readonly dryRun: boolean;
}

/** The leader's view of the membership. */
export interface MembersView {
  /** 32 bytes. */
  readonly clusterId: Uint8Array;
  readonly genesis: Membership;
  readonly membership: Membership;
  /** Whether a majority has persisted this membership. It cannot be changed until then. */
  readonly settled: boolean;
  /**
   * The cluster keys, the current one first. An admin gets them after adding a member or giving it a key, to write
   * that node's file.
   */
  readonly clusterKeys?: readonly Uint8Array[] | undefined;
  /** Set after `add` in an encrypted cluster, if that member is not connected to the leader with its current key. */
  readonly shutOut?: boolean | undefined;
}
