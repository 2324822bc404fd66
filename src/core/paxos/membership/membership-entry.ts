import type { Membership } from "./membership.ts";

/** The content of a slot of kind `membership`. */
export interface MembershipEntry {
  /** The epoch that this entry replaces. The entry is a no-op at any other epoch. */
  readonly replaces: number;
  /** The complete new membership. */
  readonly membership: Membership;
}

/** Encodes and decodes membership entries. The encoding is deterministic across nodes. */
export interface MembershipCodec {
  readonly encode: (entry: MembershipEntry) => Uint8Array;
  /** Returns the reason as a string if the bytes do not decode. */
  readonly decode: (bytes: Uint8Array) => MembershipEntry | string;
}
