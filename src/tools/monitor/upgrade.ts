import {
  CLUSTER_AUTOMATIC_MAX,
  type ClusterVersion,
  laterVersion,
  releaseOf,
} from "../../core/base/cluster-version.ts";
import { VERSION } from "../../core/base/version.ts";
import { compareNames, type PolledMember } from "./poll.ts";

/** The releases that the members run, beside the one whose rules the cluster follows. */
export interface Upgrade {
  /** The names of the members that answer, by release, the oldest release first. */
  readonly releases: ReadonlyMap<string, readonly string[]>;
  readonly silent: readonly string[];
  /** Undefined if no member tells it, or if a member runs a later release than this program. */
  readonly clusterVersion: ClusterVersion | undefined;
  /** The latest release that a member runs. */
  readonly newest: string;
  /** The release to which an upgraded node can return. Undefined if no member is ahead of the cluster's rules. */
  readonly wayBack: string | undefined;
  /** A member runs a later release than this program, which then cannot read the cluster version. */
  readonly isBeyondThisRelease: boolean;
}

/** A member that lags may not know of a finish yet, so the latest cluster version counts. */
export function upgradeOf(members: readonly PolledMember[]): Upgrade {
  const answers = members.flatMap(({ name, status }) => (status === undefined ? [] : [{ ...status, name }]));
  const versions = [...new Set(answers.map(({ version }) => version))].sort(compareNames);
  const namesAt = (release: string): readonly string[] =>
    answers.filter(({ version }) => version === release).map(({ name }) => name);
  const told = answers.flatMap(({ clusterVersion }) => clusterVersion ?? []);
  const newest = versions.at(-1) ?? VERSION;
  // A start converts the directory of an earlier release, whatever rules the cluster follows.
  const oldest = releaseOf(told.reduce(laterVersion, CLUSTER_AUTOMATIC_MAX));
  const isBeyondThisRelease = hasLaterRules(newest, VERSION);
  return {
    releases: new Map(versions.map((version) => [version, namesAt(version)])),
    silent: members.filter(({ status }) => status === undefined).map(({ name }) => name),
    clusterVersion: isBeyondThisRelease || told.length === 0 ? undefined : told.reduce(laterVersion),
    newest,
    wayBack: answers.length > 0 && !isBeyondThisRelease && hasLaterRules(newest, oldest) ? oldest : undefined,
    isBeyondThisRelease,
  };
}

/** Releases that differ only in their last number have the same rules. */
export function hasLaterRules(release: string, other: string): boolean {
  const rulesOf = (text: string): string => text.split(".", 2).join(".");
  return compareNames(rulesOf(release), rulesOf(other)) > 0;
}

/** Such as `0.5.0 runs on n1, n2; 0.6.0 runs on n3`. */
export function releasesText({ releases }: Upgrade): string {
  return [...releases].map(([release, names]) => `${release} runs on ${names.join(", ")}`).join("; ");
}

export function wayBackText({ wayBack, newest, isBeyondThisRelease }: Upgrade): string {
  if (isBeyondThisRelease) return `only the kvadm of ${newest} can tell whether a node can go back`;
  return wayBack === undefined
    ? `a node that runs ${newest} cannot go back to an earlier release`
    : `any node can go back to ${wayBack} until you run kvadm upgrade finish`;
}

export function jsonUpgrade({
  releases,
  silent,
  clusterVersion,
  wayBack,
}: Upgrade): Readonly<Record<string, unknown>> {
  return {
    releases: Object.fromEntries(releases),
    silent,
    cluster_version: clusterVersion === undefined ? null : releaseOf(clusterVersion),
    can_go_back_to: wayBack ?? null,
  };
}
