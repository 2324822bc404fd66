import { unreachable } from "../../core/base/assert.ts";
import {
  CLUSTER_0_2,
  CLUSTER_FLOOR,
  CLUSTER_VERSIONS,
  type ClusterVersion,
  laterVersion,
  releaseOf,
} from "../../core/base/cluster-version.ts";
import { hasMetric } from "../../core/base/metrics.ts";
import { VERSION } from "../../core/base/version.ts";
import { compareNames, type PolledMember } from "./poll.ts";

/** Whether a node can downgrade to the previous release. */
export type Downgrade =
  | { readonly kind: "open"; readonly release: string }
  /** The newer releases have no cluster version of their own, so there is no upgrade to finish. */
  | { readonly kind: "compatible"; readonly release: string }
  /** No member is ahead of the cluster version. */
  | { readonly kind: "none" }
  /** An `upgrade finish` is in a member's log, and takes effect if a leader finds it there. */
  | { readonly kind: "closing" }
  /** A member runs a newer release than this program, so the cluster version cannot be interpreted. */
  | { readonly kind: "unknown" };

/** The releases that the members run, and the cluster version. */
export interface Upgrade {
  /** The names of reachable members, grouped by release, oldest first. */
  readonly releases: ReadonlyMap<string, readonly string[]>;
  readonly silent: readonly string[];
  /** Undefined if no member reports it, or if this program cannot read it. */
  readonly clusterVersion: ClusterVersion | undefined;
  /** The cluster version that every member has to support. */
  readonly required: ClusterVersion;
  /** The newest release running on any member. */
  readonly newest: string;
  readonly downgrade: Downgrade;
}

/** A lagging member may not know that the upgrade has finished, so use the highest cluster version. */
export function upgradeOf(members: readonly PolledMember[]): Upgrade {
  const answers = members.flatMap(({ name, status }) => (status === undefined ? [] : [{ ...status, name }]));
  const versions = [...new Set(answers.map(({ version }) => version))].sort(compareReleases);
  const namesAt = (release: string): readonly string[] =>
    answers.filter(({ version }) => version === release).map(({ name }) => name);
  const told = answers.flatMap(({ clusterVersion }) => clusterVersion ?? []);
  const newest = versions.at(-1) ?? releaseOf(CLUSTER_0_2);
  // A node of this release raises an older cluster to the floor, and refuses the members below it.
  const floor = hasLaterRules(newest, releaseOf(CLUSTER_FLOOR)) ? CLUSTER_FLOOR : CLUSTER_0_2;
  const required = told.reduce(laterVersion, floor);
  const isPending = answers.some(({ measures }) => hasMetric(measures, "finish_pending"));
  const downgrade = downgradeOf(releaseOf(required), newest, isPending);
  return {
    releases: new Map(versions.map((version) => [version, namesAt(version)])),
    silent: members.filter(({ status }) => status === undefined).map(({ name }) => name),
    clusterVersion: downgrade.kind === "unknown" || told.length === 0 ? undefined : told.reduce(laterVersion),
    required,
    newest,
    downgrade,
  };
}

/** Whether the operator still has a step to take. */
export function isUnderway({ downgrade, releases }: Upgrade): boolean {
  return downgrade.kind === "compatible" ? releases.size > 1 : downgrade.kind !== "none";
}

/** Whether only new, empty members responded. They do not know the cluster version yet, and report the earliest. */
export function areAllEmpty(members: readonly PolledMember[]): boolean {
  return members.every(({ status }) => status === undefined || status.applied === 0);
}

function downgradeOf(oldest: string, newest: string, isFinishPending: boolean): Downgrade {
  if (hasLaterRules(newest, VERSION)) return { kind: "unknown" };
  if (!hasLaterRules(newest, oldest)) return { kind: "none" };
  const supported = CLUSTER_VERSIONS.map(releaseOf).findLast((release) => !hasLaterRules(release, newest));
  if (oldest === supported) return { kind: "compatible", release: oldest };
  return isFinishPending ? { kind: "closing" } : { kind: "open", release: oldest };
}

/** A pre-release such as 1.0.0-rc.1 comes before its release. */
function compareReleases(left: string, right: string): number {
  const sortable = (release: string): string => (release.includes("-") ? release : `${release}-z`);
  return compareNames(sortable(left), sortable(right));
}

/** Patch releases share the same cluster version. */
function hasLaterRules(release: string, other: string): boolean {
  const rulesOf = (text: string): string => text.split(".", 2).join(".");
  return compareNames(rulesOf(release), rulesOf(other)) > 0;
}

/** The responding members that do not support this cluster version. */
export function membersBefore(version: ClusterVersion, { releases }: Upgrade): readonly string[] {
  return [...releases].flatMap(([release, names]) =>
    hasLaterRules(releaseOf(version), release) ? names : [],
  );
}

/** Members rejected by their peers because their release is older than the cluster requires. */
export function refusedMembers(upgrade: Upgrade): readonly string[] {
  return membersBefore(upgrade.required, upgrade);
}

/** Such as `0.12.0 runs on n1, n2; 0.13.0 runs on n3`. */
export function releasesText({ releases }: Upgrade): string {
  return [...releases].map(([release, names]) => `${release} runs on ${names.join(", ")}`).join("; ");
}

/** Every release since `oldest` can read the data, but only a downgrade to the previous one is tested. */
function testedDowngrade(newest: string, oldest: string): string {
  const [major, minor = 0] = newest.split(".", 2).map(Number);
  return minor === 0 ? oldest : `${major}.${minor - 1}.0`;
}

export function downgradeText({ downgrade, newest }: Upgrade): string {
  switch (downgrade.kind) {
    case "open":
      return `any node can be downgraded to ${testedDowngrade(newest, downgrade.release)} until you run kvadm upgrade finish`;
    case "compatible":
      return `any node can be downgraded to ${testedDowngrade(newest, downgrade.release)}, which has the same data format`;
    case "none":
      return `a node that runs ${newest} cannot be downgraded to an earlier release`;
    case "closing":
      return `do not downgrade any node: kvadm upgrade finish may still take effect, once a majority runs ${newest}`;
    case "unknown":
      return `only the kvadm of ${newest} can determine whether a node can be downgraded`;
    default:
      return unreachable(downgrade);
  }
}

export function jsonUpgrade(upgrade: Upgrade): Readonly<Record<string, unknown>> {
  const { releases, silent, clusterVersion, downgrade } = upgrade;
  return {
    releases: Object.fromEntries(releases),
    silent,
    cluster_version: clusterVersion === undefined ? null : releaseOf(clusterVersion),
    // The oldest release with the same data format, which may be more than one release back.
    can_go_back_to: "release" in downgrade ? downgrade.release : null,
  };
}
