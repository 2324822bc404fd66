// Installing a release changes no rule and no format. Every member follows the rules of the *cluster version*, which its
// state names, and stores only what that release can read. So a node can go back to that release at any time. The version
// rises through the log, and never falls. Up to 0.5.0 the leader raises it once every member runs the release. From 0.6.0
// on only the operation `finish-upgrade` does, and a new cluster begins with the latest version.

/** The numbers are stored and hashed. Release 0.3.0 has a flag in their place, so it is 1. */
export type ClusterVersion = (typeof CLUSTER_VERSIONS)[number];

/** Also covers the releases before 0.2.0. */
export const CLUSTER_0_2 = 0;
export const CLUSTER_0_3 = 1;
export const CLUSTER_0_4 = 2;
export const CLUSTER_0_5 = 3;
export const CLUSTER_0_6 = 4;
export const CLUSTER_LATEST = CLUSTER_0_6;
/** The latest version that a cluster reaches without its operator. */
export const CLUSTER_AUTOMATIC_MAX = CLUSTER_0_5;

export const CLUSTER_VERSIONS = [CLUSTER_0_2, CLUSTER_0_3, CLUSTER_0_4, CLUSTER_0_5, CLUSTER_0_6] as const;
const RELEASES = ["0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0"] as const;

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
