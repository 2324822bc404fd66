import { metricOf } from "../../core/base/metrics.ts";
import { SKEW_MS_MAX } from "../../core/kv/history/revision-at.ts";
import { showDuration } from "../../system/text/duration.ts";
import { backupFindings } from "./backup-findings.ts";
import { certificateFindings } from "./certificate-findings.ts";
import type { Answered, Finding } from "./findings.ts";
import { areAllEmpty, downgradeText, releasesText, upgradeOf } from "./upgrade.ts";

/** The tolerated clock skew, beyond the measurement error. */
const CLOCK_MS_MAX = 500;
/** Leader changes within ten minutes, excluding those requested by the operator. */
const LEADERS_MAX = 4;

/** Finds problems by comparing the members with each other. */
export function clusterFindings(answered: readonly Answered[]): readonly Finding[] {
  return [
    ...clocks(answered),
    ...changeTime(answered),
    ...drift(answered),
    ...trust(answered),
    ...elections(answered),
    ...certificateFindings(answered),
    ...backupFindings(answered),
    ...unfinishedUpgrade(answered),
  ];
}

function unfinishedUpgrade(answered: readonly Answered[]): readonly Finding[] {
  if (areAllEmpty(answered)) return [];
  const upgrade = upgradeOf(answered);
  // Mixed releases are reported separately.
  if (upgrade.downgrade.kind !== "open" || upgrade.releases.size > 1) return [];
  return [
    {
      severity: "advice",
      subject: "cluster",
      evidence: `the upgrade is not finished: ${releasesText(upgrade)}, but the cluster version has not been raised`,
      consequence: downgradeText(upgrade),
      remedy: `once you have validated ${upgrade.newest}: kvadm upgrade finish`,
    },
  ];
}

/** Compares each clock with the median, because this host's clock may be wrong too. */
function clocks(answered: readonly Answered[]): readonly Finding[] {
  const read = answered.flatMap(({ name, clock }) => (clock === undefined ? [] : [{ name, ...clock }]));
  const sorted = read.toSorted((left, right) => left.offsetMs - right.offsetMs);
  const middle = sorted[Math.floor((sorted.length - 1) / 2)];
  if (middle === undefined) return [];
  return read.flatMap(({ name, offsetMs, boundMs }): readonly Finding[] => {
    const apartMs = offsetMs - middle.offsetMs;
    const doubtMs = boundMs + middle.boundMs;
    if (Math.abs(apartMs) - doubtMs <= CLOCK_MS_MAX) return [];
    const way = apartMs > 0 ? "ahead of" : "behind";
    return [
      {
        severity: "warning",
        subject: name,
        evidence: `its wall clock is ${seconds(Math.abs(apartMs))} (within ${seconds(doubtMs)}) ${way} that of ${middle.name}`,
        consequence:
          "no data is at risk, but journal times do not match, and TTLs run too fast or too slowly while it is the leader",
        remedy: "on its host: timedatectl; chronyc tracking, or the equivalent for its time service",
      },
    ];
  });
}

/** How far change timestamps are ahead of most members' clocks. Undefined if the difference is small. */
export function timeAheadMs(answered: readonly Answered[]): number | undefined {
  const aheads = answered.flatMap(({ status: { measures } }) => {
    const changeMs = metricOf(measures, "change_time_ms");
    return measures === undefined || changeMs === undefined ? [] : [changeMs - measures.wallMs];
  });
  const middle = aheads.sort((left, right) => left - right)[Math.floor((aheads.length - 1) / 2)];
  return middle !== undefined && middle > SKEW_MS_MAX ? middle : undefined;
}

function changeTime(answered: readonly Answered[]): readonly Finding[] {
  const aheadMs = timeAheadMs(answered);
  if (aheadMs === undefined) return [];
  return [
    {
      severity: "warning",
      subject: "cluster",
      evidence: `change timestamps are ${showDuration(aheadMs)} ahead of the members' clocks`,
      consequence: "new changes get incorrect timestamps, so --at cannot find them; revisions still work",
      remedy:
        "correct all clocks; then wait that long, or run kvadm compact --reset-time, which discards the history",
    },
  ];
}

/** The metrics used to compare the TLS files of members that have an etcd listener. */
const TRUST_METRICS = [
  ["client_authorities_checksum", "the file tls.ca"],
  ["revocations_checksum", "the file tls.crl"],
] as const;
const SERVED_DIFFERENTLY =
  "a client that one member accepts may be rejected by another, or find the etcd API disabled there";

function drift(answered: readonly Answered[]): readonly Finding[] {
  const names = new Set(answered.flatMap(({ status }) => [...(status.measures?.settings.keys() ?? [])]));
  return [...names].flatMap((setting): readonly Finding[] => {
    const values = differences(answered, ({ measures }) => measures?.settings.get(setting));
    if (values === undefined) return [];
    return [
      {
        severity: "warning",
        subject: "cluster",
        evidence: `the setting ${setting} is ${values}`,
        consequence: /^(?:etcd|tls)\./.test(setting)
          ? SERVED_DIFFERENTLY
          : "behavior depends on which member is the leader, and one member reaches its limits first",
        remedy:
          "kvd --print-config on each host shows where it comes from; set the same value everywhere, then do a rolling restart",
      },
    ];
  });
}

function trust(answered: readonly Answered[]): readonly Finding[] {
  const withEtcd = answered.filter(({ status }) => status.doorUrl !== undefined);
  return TRUST_METRICS.flatMap(([metric, what]): readonly Finding[] => {
    const values = differences(withEtcd, ({ measures }) => {
      const checksum = metricOf(measures, metric);
      return checksum === 0 ? "none" : checksum?.toString(16);
    });
    if (values === undefined) return [];
    return [
      {
        severity: "warning",
        subject: "cluster",
        evidence: `${what} differs between the members; its checksum is ${values}`,
        consequence: SERVED_DIFFERENTLY,
        remedy:
          "kvd --print-config on each host shows the paths; a node reloads a changed file within seconds",
      },
    ];
  });
}

/** Groups the members by value. Undefined if all reported values are equal. */
function differences(
  answered: readonly Answered[],
  pick: (status: Answered["status"]) => string | undefined,
): string | undefined {
  const membersBy = new Map<string, string[]>();
  for (const { name, status } of answered) {
    const value = pick(status);
    if (value !== undefined) membersBy.getOrInsert(value, []).push(name);
  }
  const values = [...membersBy].map(([value, members]) => `${value} at ${members.join(", ")}`);
  return values.length < 2 ? undefined : values.join("; ");
}

function elections(answered: readonly Answered[]): readonly Finding[] {
  const most = Math.max(
    0,
    ...answered.map(
      ({ status: { measures } }) =>
        (metricOf(measures, "leaders_lately") ?? 0) - (metricOf(measures, "leaders_wanted") ?? 0),
    ),
  );
  if (most <= LEADERS_MAX) return [];
  return [
    {
      severity: "warning",
      subject: "cluster",
      evidence: `the leader changed ${most} times within ten minutes`,
      consequence: "each change stalls writes for about a second",
      remedy:
        "check the reason for stepped_down in journalctl -u kvd: packet loss or delay, a busy host, or a slow disk; raise election_timeout if that cannot be fixed",
    },
  ];
}

function seconds(ms: number): string {
  return ms < 1_000 ? `${ms.toFixed(0)} ms` : `${(ms / 1_000).toFixed(1)} s`;
}
