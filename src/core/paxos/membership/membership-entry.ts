import type { Membership } from "./membership.ts";

/** The content of a slot of kind `membership`. */
export interface MembershipEntry {
  /** The epoch that this entry replaces. When another epoch is in force, the entry changes nothing. */
  readonly replaces: number;
  /** The whole new membership. */
  readonly membership: Membership;
}

/**
 * Converts between an entry and the bytes of its slot. Every node encodes the same entry to the same bytes.
 */
export interface MembershipCodec {
  readonly encode: (entry: MembershipEntry) => Uint8Array;
  /** Returns the reason as a string if the bytes do not decode. */
  readonly decode: (bytes: Uint8Array) => MembershipEntry | string;
}
