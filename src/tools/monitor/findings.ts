import { equalBytes } from "../../core/base/bytes.ts";
import { releaseOf } from "../../core/base/cluster-version.ts";
import { type GroupId, ROOT_GROUP } from "../../core/base/ids.ts";
import { oldSlotsBelow } from "../../core/health/report.ts";
import type { Verdict } from "../../core/health/verdict.ts";
import { type Alarm, ownAlarmsOf } from "../../core/wire/alarm.ts";
import type { NodeStatus } from "../../core/wire/status-messages.ts";
import { alarmFix } from "./alarm-fixes.ts";
import { copyText } from "./copy-text.ts";
import { alarmsOf, hasMajority, isRunning, linkOf, type PolledMember } from "./poll.ts";
import { downgradeText, refusedMembers, upgradeOf } from "./upgrade.ts";

/**
 * `critical`: data or service is at risk now. `warning`: the next fault may do more harm than it should. `advice`:
 * nothing is wrong, but something could be better.
 */
export type Severity = "critical" | "warning" | "advice";

/** Something that an operator should look at. */
export interface Finding {
  readonly severity: Severity;
  /** A node's name, `group N`, or `cluster`. */
  readonly subject: string;
  /** The observation, with its measurements. */
  readonly evidence: string;
  readonly consequence: string;
  /** The action to take, as a command if possible. */
  readonly remedy: string;
}

export interface Answered extends PolledMember {
  readonly status: NodeStatus;
}

/** The tolerated lag. A busy group chooses several thousand slots a second. */
export const LAG_SLOTS_MAX = 10_000;

const LISTENER_FIX = "see 'A listener is down' in docs/guides/troubleshoot.md";

/** Explains the verdict, and finds the problems that the members' statuses show, worst first. */
export function diagnose(members: readonly PolledMember[], verdict: Verdict): readonly Finding[] {
  const answered = answeredOf(members);
  const isEnough = hasMajority(members);
  const found = [
    ...serviceFindings(members, verdict, isEnough),
    ...refusedWrites(verdict),
    ...refusedReads(verdict),
    ...unservedApis(verdict),
    ...members
      .filter(({ status }) => status === undefined)
      .map((member) => silent(member, isEnough, answered)),
    ...strangers(answered),
    ...disagreements(answered),
    ...alarmsOf(members)
      .filter((alarm) => !repeatsSilence(alarm, members))
      .flatMap(alarmFindings),
    ...answered.flatMap((member) => ownFindings(member, answered)),
    ...partitions(verdict, answered),
    ...mixedVersions(answered),
  ];
  return worstFirst(found);
}

export function answeredOf(members: readonly PolledMember[]): readonly Answered[] {
  return members.filter((member): member is Answered => member.status !== undefined);
}

const RANK: Readonly<Record<Severity, number>> = { critical: 0, warning: 1, advice: 2 };

export function worstFirst(findings: readonly Finding[]): readonly Finding[] {
  return findings.toSorted((left, right) => RANK[left.severity] - RANK[right.severity]);
}

/** Formats problems for `kvadm doctor`. */
export function doctorText(findings: readonly Finding[]): string {
  if (findings.length === 0) return "nothing is wrong\n";
  const paragraphs = findings.map(({ severity, subject, evidence, consequence, remedy }) => {
    return `${severity}  ${subject}: ${evidence}\n  so:  ${consequence}\n  do:  ${remedy}\n`;
  });
  return paragraphs.join("\n");
}

/** Adds the verdict's problems if no finding explains them, and puts the worst first. */
export function withUnexplained(findings: readonly Finding[], verdict: Verdict): readonly Finding[] {
  const all = [...findings, ...failedListeners(verdict, findings)];
  return worstFirst([...all, ...unexplained(verdict, all)]);
}

/** Usually an alarm or the state of the gateway process has given the cause already. */
function failedListeners({ listenerFailures }: Verdict, findings: readonly Finding[]): readonly Finding[] {
  return listenerFailures
    .filter(
      ({ member }) => !findings.some(({ subject, severity }) => subject === member && severity !== "advice"),
    )
    .map(({ member, text }) => ({
      severity: "warning",
      subject: member,
      evidence: text,
      consequence: "its clients have to use another member",
      remedy: LISTENER_FIX,
    }));
}

function unexplained({ problems, readOutage }: Verdict, findings: readonly Finding[]): readonly Finding[] {
  const remedy = "if it persists, check kvadm net and journalctl -u kvd";
  if (readOutage !== undefined && readOutage.group !== ROOT_GROUP) {
    const subject = `group ${readOutage.group}`;
    if (findings.some((one) => one.subject === subject && one.severity === "critical")) return [];
    return [
      {
        severity: "critical",
        subject,
        evidence: readOutage.text,
        consequence: "requests for its shards fail",
        remedy,
      },
    ];
  }
  if (findings.some(({ severity }) => severity !== "advice")) return [];
  const consequence = "the cluster may not survive the next failure";
  return problems
    .filter(({ isAdvisory }) => !isAdvisory)
    .map(({ member, text }) => ({
      severity: "warning",
      subject: member,
      evidence: text,
      consequence,
      remedy,
    }));
}

function refusedWrites({ readOutage, writeOutage }: Verdict): readonly Finding[] {
  if (readOutage !== undefined || writeOutage === undefined) return [];
  return [
    {
      severity: "critical",
      subject: "cluster",
      evidence: writeOutage.text,
      consequence: "applications cannot store new data",
      remedy: diskFix(writeOutage.cause),
    },
  ];
}

/** The other causes have findings of their own. */
function refusedReads({ readFailures }: Verdict): readonly Finding[] {
  return readFailures
    .filter(({ cause }) => cause === "disk_full" || cause === "disk_stalled")
    .map(({ member, text, cause }) => ({
      severity: "critical",
      subject: member,
      evidence: text,
      consequence: "it serves no linearizable reads",
      remedy: diskFix(cause),
    }));
}

function unservedApis({ apiOutages }: Verdict): readonly Finding[] {
  return apiOutages.map(({ text }) => ({
    severity: "critical",
    subject: "cluster",
    evidence: text,
    consequence: "all its clients fail; kvcli and the library are not affected",
    remedy: LISTENER_FIX,
  }));
}

function diskFix(cause: string): string {
  return `see 'A disk is ${cause === "disk_stalled" ? "slow" : "full"}' in docs/guides/troubleshoot.md`;
}

function serviceFindings(
  members: readonly PolledMember[],
  { readOutage }: Verdict,
  isEnough: boolean,
): readonly Finding[] {
  if (readOutage?.group !== ROOT_GROUP) return [];
  const outage = readOutage.text;
  if (answeredOf(members).length === 0) {
    const consequence = "the cluster may still be serving other clients";
    const remedy = "retry on a member's host, or with a longer --timeout";
    return [{ severity: "warning", subject: "cluster", evidence: outage, consequence, remedy }];
  }
  // A member unreachable from this host still counts as running if another member has a link to it.
  const isLinked = members.some(({ name, status }) => !status && members.some((one) => linkOf(one, name)));
  const start = "start the unreachable members: systemctl status kvd; journalctl -u kvd";
  const recover =
    "if the disks of a majority are permanently lost, kvadm recover salvages the remaining data";
  // Recovering from a node that has only missed a replacement would bring back old data.
  const stranded = alarmsOf(members).find(({ kind }) => kind === "unknown_peer");
  const lastResort = stranded === undefined ? recover : `if they were replaced, ${alarmFix(stranded)}`;
  const check = "check the running members' disks with df -h, and their links and MTU with kvadm net";
  const withQuorum = members.every(isRunning) ? check : `${start}; ${check}`;
  return [
    {
      severity: "critical",
      subject: "cluster",
      evidence: outage,
      consequence: "all writes and linearizable reads fail",
      remedy: isEnough || isLinked ? withQuorum : `${start}; ${lastResort}`,
    },
  ];
}

/** A replaced key looks like a broken path. Only a member that has no vote yet can have missed its new key. */
function newerFileAdvice(names: readonly string[], answered: readonly Answered[]): string {
  const name = names.find((one) => !answered.some(({ status }) => status.voters.includes(one)));
  if (name === undefined || answered.length === 0) return "";
  return `if kvadm member add has written a newer node file for ${name}, copy that to /etc/kvd/ on its host, and restart kvd there; otherwise `;
}

function silent(member: PolledMember, isEnough: boolean, answered: readonly Answered[]): Finding {
  const { name, endpoint, cause, report, reachedBy = report?.reaches[0], copy } = member;
  if (copy !== undefined)
    return {
      severity: "advice",
      subject: name,
      evidence: `it ${copyText(copy)}`,
      consequence: "it cannot serve clients until it has the data, which includes their credentials",
      remedy: "wait; kvadm status --watch shows its progress",
    };
  const evidence = `no answer from ${endpoint}${cause === undefined ? "" : `, which ${cause}`}`;
  if (reachedBy !== undefined)
    return {
      severity: "warning",
      subject: name,
      evidence: `it is running and reachable from ${reachedBy}, but this host gets ${evidence}`,
      consequence: "it participates in the cluster, but its own state cannot be checked from here",
      remedy:
        "add to --endpoints an address at which this host can reach it, or repeat this on a member's host",
    };
  return {
    severity: "warning",
    subject: name,
    evidence,
    consequence: isEnough
      ? "the cluster may become unavailable if another member fails"
      : "the cluster is unavailable until quorum is restored",
    remedy: `${newerFileAdvice([name], answered)}on its host: systemctl status kvd; journalctl -u kvd; check that the firewall allows ${endpoint}/udp`,
  };
}

/** Whether the alarm only says that a member is down, which has a finding of its own. */
function repeatsSilence({ kind, member }: Alarm, members: readonly PolledMember[]): boolean {
  return kind === "unresponsive" && members.some((one) => one.name === member && !isRunning(one));
}

function strangers(answered: readonly Answered[]): readonly Finding[] {
  const [first] = answered;
  return answered
    .filter(({ status }) => first !== undefined && !equalBytes(status.clusterId, first.status.clusterId))
    .map(({ name }) => ({
      severity: "critical",
      subject: name,
      evidence: `it belongs to a different cluster than ${first?.name ?? ""}`,
      consequence: "it does not participate in this cluster",
      remedy: "check the endpoints; kvadm status -o json shows each node's cluster_id",
    }));
}

/** The members that hold different values in a chosen slot, by their own alarms or by their digests. */
export function disagreements(members: readonly PolledMember[]): readonly Finding[] {
  const answered = answeredOf(members);
  return answered.flatMap(({ name, status }, index) => {
    const told = ownAlarmsOf(status)
      .filter(({ kind }) => kind === "disagreement")
      .map(observationIn);
    const other = answered.slice(0, index).find((one) => one.status.chosen === status.chosen);
    const isOfCluster = other !== undefined && equalBytes(other.status.clusterId, status.clusterId);
    if (told.length === 0 && isOfCluster && other.status.digest !== status.digest)
      told.push(
        `${name} and ${other.name} hold different values in a chosen slot below ${status.chosen}: their digests are ${status.digest} and ${other.status.digest}`,
      );
    return told.map((evidence) => ({
      severity: "critical",
      subject: name,
      evidence,
      consequence: "each may hold acknowledged writes that the other lacks, whichever is in the majority",
      remedy:
        "stop both, and save each one's data with kvadm recover DIR --out FILE --unsafe before you change anything; then see 'Members disagree' in docs/guides/repair-node.md",
    }));
  });
}

/** The alarm text without its title and advice, which the report words differently. */
function observationIn({ kind, text }: Alarm): string {
  return text.replace(`${kind}: `, "").replace(/;.*/, "");
}

function ownFindings(member: Answered, answered: readonly Answered[]): readonly Finding[] {
  return [...damage(member), ...lag(member, answered)];
}

function alarmFindings(alarm: Alarm): readonly Finding[] {
  const { kind, member, group, text } = alarm;
  if (kind === "disagreement") return [];
  if (kind === "overloaded") return [overloaded(member, text)];
  return [kind === "quarantined" ? quarantined(member, text, group) : otherAlarm(alarm)];
}

function overloaded(subject: string, evidence: string): Finding {
  return {
    severity: "warning",
    subject,
    evidence,
    consequence:
      "that sender's requests wait or are refused; other senders keep their share, and leases are renewed",
    remedy: "kvadm top shows what it sends; reduce its concurrency, or run the nodes on faster machines",
  };
}

function quarantined(subject: string, evidence: string, group: GroupId): Finding {
  return {
    severity: "critical",
    subject,
    evidence,
    consequence: "it votes but serves no clients: reads may fail if another member goes down",
    remedy: `keep a copy of its data directory for investigation, then: kvadm refetch ${subject}${group === ROOT_GROUP ? "" : ` --group ${group}`}`,
  };
}

function otherAlarm({ kind, severity, member, text }: Alarm): Finding {
  return {
    severity,
    subject: member,
    evidence: text,
    consequence: "the alarm stays active until its cause is resolved",
    remedy: alarmFix({ kind, member }),
  };
}

function damage({ name, status }: Answered): readonly Finding[] {
  if (status.damaged === 0) return [];
  const evidence = `${status.damaged} log slots cannot be read`;
  if (status.voters.length === 1)
    return [
      {
        severity: "critical",
        subject: name,
        evidence,
        consequence: "no other member has them, so no later slot can be served",
        remedy:
          "restore the last backup (kvadm snapshot restore), or stop the node and see what can be salvaged: kvadm recover DIR --dry-run",
      },
    ];
  return [
    {
      severity: "warning",
      subject: name,
      evidence,
      consequence: "it fetches them from the others; until then it does not count as holding them",
      remedy: "check its disk: smartctl -H, dmesg; replace the member if it happens again",
    },
  ];
}

/** `where` names the group, unless it is the root group. */
export function fewerCopies(subject: string, slots: number, where = ""): Finding {
  return {
    severity: "warning",
    subject,
    evidence: `it lacks ${slots} slots${where}, so old data has fewer copies than usual`,
    consequence:
      "it votes on new writes, but cannot serve up-to-date reads or take over from a failed member",
    remedy: "do not restart another member until it has caught up; kvadm status -w shows its lag",
  };
}

function lag({ name, status }: Answered, answered: readonly Answered[]): readonly Finding[] {
  const statuses = answered.map((other) => other.status);
  const newest = Math.max(...statuses.map(({ chosen }) => chosen));
  if (statuses.some((other) => status.chosen < oldSlotsBelow(other)))
    return [fewerCopies(name, newest - status.chosen)];
  const behind = newest - status.applied;
  if (behind <= LAG_SLOTS_MAX) return [];
  return [
    {
      severity: "warning",
      subject: name,
      evidence: `it is ${behind} slots behind (applied ${status.applied} of ${newest})`,
      consequence:
        "its sequential and stale reads return outdated data, and it cannot take over as leader quickly",
      remedy: "kvadm status -w: if the lag does not decrease, suspect a slow disk or a lossy path",
    },
  ];
}

function partitions(
  { brokenLinks, readFailures, leader, toleratedFailures }: Verdict,
  answered: readonly Answered[],
): readonly Finding[] {
  const refused = refusedMembers(upgradeOf(answered));
  const links = brokenLinks.filter((ends) => !ends.some((name) => refused.includes(name)));
  const risk =
    toleratedFailures === 0
      ? "the cluster may become unavailable if another member fails"
      : "if one of the two becomes the leader, the other stops serving";
  // Each end gets a finding, because either may be at fault.
  return links
    .flatMap(
      ([one, other]) =>
        [
          [one, other],
          [other, one],
        ] as const,
    )
    .map(([name, peer]) => {
      const isCutOff = peer === leader && readFailures.some(({ member }) => member === name);
      return {
        severity: isCutOff ? "critical" : "warning",
        subject: name,
        evidence: `no link to ${peer}, which is running`,
        consequence: isCutOff
          ? "it cannot reach the leader, so it serves neither writes nor linearizable reads"
          : risk,
        remedy: `${newerFileAdvice([name, peer], answered)}check the network between the hosts of ${name} and ${peer}, in both directions`,
      };
    });
}

function mixedVersions(answered: readonly Answered[]): readonly Finding[] {
  const upgrade = upgradeOf(answered);
  const versions = [...upgrade.releases.keys()];
  const refused = refusedMembers(upgrade).map(
    (name): Finding => ({
      severity: "warning",
      subject: name,
      evidence: "it runs an earlier release than the cluster requires",
      consequence: "the other members reject it, so it cannot participate in the cluster",
      remedy: `install ${releaseOf(upgrade.required)} or later on its host`,
    }),
  );
  if (refused.length > 0) return refused;
  if (versions.length < 2) return [];
  return [
    {
      severity: "warning",
      subject: "cluster",
      evidence: `members run versions ${versions.join(" and ")}`,
      consequence: `this is fine during an upgrade, but should not be permanent; ${downgradeText(upgrade)}`,
      remedy: "upgrade the others, one at a time; kvadm upgrade status lists them",
    },
  ];
}
