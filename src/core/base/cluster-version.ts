// Installing a release changes no rule and no format. Every member follows the rules of the *cluster version*, recorded in
// its state, and stores only what that release can read. So a node can downgrade to that release at any time. The version
// rises through the log, and never falls. A leader's first batch raises it to `CLUSTER_FLOOR`, and only the operation
// `finish-upgrade` raises it further. A new cluster begins with the latest version that all its members run.

/** The numbers are stored and hashed. Release 0.3.0 has a flag in their place, so it is 1. */
export type ClusterVersion = (typeof CLUSTER_VERSIONS)[number];

/** Also covers the releases before 0.2.0. */
export const CLUSTER_0_2 = 0;
export const CLUSTER_0_3 = 1;
export const CLUSTER_0_4 = 2;
export const CLUSTER_0_5 = 3;
/** Also covers 0.7.0. */
export const CLUSTER_0_6 = 4;
export const CLUSTER_0_8 = 5;
/** Also covers 0.10.0 and 0.11.0. */
export const CLUSTER_0_9 = 6;
export const CLUSTER_0_12 = 7;
export const CLUSTER_0_13 = 8;
export const CLUSTER_0_14 = 9;
export const CLUSTER_LATEST = CLUSTER_0_14;
/** The oldest release that may be a member. Earlier versions remain only in stored data. */
export const CLUSTER_FLOOR = CLUSTER_0_13;

export const CLUSTER_VERSIONS = [
  CLUSTER_0_2,
  CLUSTER_0_3,
  CLUSTER_0_4,
  CLUSTER_0_5,
  CLUSTER_0_6,
  CLUSTER_0_8,
  CLUSTER_0_9,
  CLUSTER_0_12,
  CLUSTER_0_13,
  CLUSTER_0_14,
] as const;
const RELEASES = [
  "0.2.0",
  "0.3.0",
  "0.4.0",
  "0.5.0",
  "0.6.0",
  "0.8.0",
  "0.9.0",
  "0.12.0",
  "0.13.0",
  "0.14.0",
] as const;

/**
 * Each rule that has changed, with the version that introduced it. The behavior without the rule has to stay, because an old
 * log must replay to the same state (`test/framework/fixtures/old-logs.ts`). New operations and arguments are not listed here: they declare `versionNeeded`.
 */
const RULES = {
  /** Batches and states record their cluster version. */
  "stored-version": CLUSTER_0_3,
  /** An operation may compute a value of up to `VALUE_BYTES_MAX`. */
  "large-values": CLUSTER_0_3,
  /** A request id belongs to its principal, so no other principal can fetch its result. */
  "bound-requests": CLUSTER_0_3,
  /** The state records the author of each change and keeps an audit trail. */
  "audit-trail": CLUSTER_0_3,
  /** Each change has a wall-clock time. */
  "timed-changes": CLUSTER_0_3,
  /** A new principal does not get the leases of an earlier one with the same id. */
  "disowned-leases": CLUSTER_0_3,
  /** A transaction may change `TXN_KEYS_MAX` keys instead of `SLOT_KEYS_MAX`. */
  "large-transactions": CLUSTER_0_4,
  /** Leases migrated from etcd start counting down with the first batch. */
  "postponed-leases": CLUSTER_0_4,
  /** The keys of a lease are deleted at one revision. */
  "atomic-lease-end": CLUSTER_0_5,
  /** An etcd user may use or renew a lease only if it may write all its keys. */
  "etcd-lease-rights": CLUSTER_0_5,
  /** Each user or role change increments the auth revision. */
  "access-revision": CLUSTER_0_5,
  /** Every group keeps a side log, and not only the root group. */
  "group-side-logs": CLUSTER_0_5,
  /** A snapshot stores a large value once, for both the key and its latest change. */
  "shared-values": CLUSTER_0_5,
  /** The revision bump after a restore stays below 15 digits. */
  "short-revisions": CLUSTER_0_6,
  /** Only the operation `finish-upgrade` raises the version to this one or a later one. */
  "finish-by-operator": CLUSTER_0_6,
  /** Each lease that expires gets a revision of its own. */
  "revision-per-lease": CLUSTER_0_8,
  /** The state tracks the progress of every backup, not just the latest. */
  "watched-backups": CLUSTER_0_8,
  /** Overwriting a lock key without its lease invalidates its fencing token, and the key cannot get that lease back. */
  "overwritten-locks": CLUSTER_0_9,
  /** A restored cluster monitors the backups of its snapshot, and retiring the last backup ends all backup warnings. */
  "expected-backups": CLUSTER_0_9,
  /** The revision bump after a restore also passes the 16-digit revisions that earlier releases gave a recovered group. */
  "sixteen-digit-restores": CLUSTER_0_12,
  /** The store assigns large lease ids. */
  "large-lease-ids": CLUSTER_0_13,
  /** A change records when the record that it replaces would have expired. */
  "replaced-ttls": CLUSTER_0_13,
  /** In a shard group, a TTL counts from the batch's timestamp even if that does not advance cluster time. */
  "ttl-from-stamp": CLUSTER_0_13,
  /** All ranges of a transaction share one limit on their values, including those that it deletes. */
  "one-range-limit": CLUSTER_0_13,
  /** Automatic placement does not repeat a move that an operator has canceled. */
  "held-placement": CLUSTER_0_13,
  /** A shard group keeps its side log from its start, because a running backup learns of the group only later. */
  "early-side-logs": CLUSTER_0_14,
  /** In a shard group, a TTL counts from the latest time that the root group's clock can have shown. */
  "bounded-ttl-start": CLUSTER_0_14,
  /** A range delete that follows a preview or a count refuses keys that were created since. */
  "guarded-range-deletes": CLUSTER_0_14,
  /** A principal records who created it. */
  "key-creators": CLUSTER_0_14,
  /** An audit entry stores what programs need to know in a field. */
  "audit-facts": CLUSTER_0_14,
  /** The list of monitored backups stores why an off-site copy is unusable in a field. */
  "backup-problems": CLUSTER_0_14,
} as const satisfies Record<string, ClusterVersion>;

export type Rule = keyof typeof RULES;

/** Whether the rule applies at this version. A missing version defaults to the oldest. */
export function hasRule(version: number | undefined, rule: Rule): boolean {
  return (version ?? CLUSTER_0_2) >= RULES[rule];
}

export function releaseOf(version: ClusterVersion): string {
  return RELEASES[version];
}

export function laterVersion(one: ClusterVersion, other: ClusterVersion = CLUSTER_0_2): ClusterVersion {
  return other > one ? other : one;
}

/** The latest version that this release has in common with a node that announces `number`. */
export function sharedVersion(number: number): ClusterVersion {
  return CLUSTER_VERSIONS[number] ?? CLUSTER_LATEST;
}
