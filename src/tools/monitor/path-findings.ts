import type { PathStatus, PeerStatus } from "../../core/wire/status-messages.ts";
import { type Degradation, lossyLink } from "./degraded-members.ts";
import { type Answered, answeredOf, type Finding } from "./findings.ts";
import { leaderOf, linkOf, type PolledMember } from "./poll.ts";

/** A loss rate from fewer packets is not meaningful. */
const PACKETS_MIN = 20;
const LOSS_MAX = 0.1;
/** Losing this many large packets in a row is not chance if small ones get through. */
const LARGE_LOST_MIN = 10;
/** Writes wait for the leader's paths, so less loss is tolerated there. */
const LEADER_LOSS_MAX = 0.01;
/** The tolerated delay on top of a path's minimum round trip: a third of the shortest election timeout. */
const DELAY_MS_MAX = 100;
/** Between two polls, an idle link sends at most this many keep-alives. */
const IDLE_PACKETS_MAX = 1;
/** One fast sample takes an eighth off a smoothed round trip. The jitter of a slow path takes off less than this. */
const RTT_FALL_MAX = 0.1;

/** Finds problems on the paths between members, from the packets sent between two polls. */
export function pathFindings(
  before: readonly PolledMember[],
  after: readonly PolledMember[],
): readonly Finding[] {
  return waysOf(before, after).flatMap(wayFindings);
}

/** The member at which all bad paths end, if there is exactly one. Its own link is then the likely cause. */
export function commonEnd(
  before: readonly PolledMember[],
  after: readonly PolledMember[],
): Degradation | undefined {
  const bad = waysOf(before, after).filter((way) => wayFindings(way).length > 0);
  const [end, another] = after.filter(({ name }) =>
    bad.every(({ member, to }) => member.name === name || to === name),
  );
  if (bad.length === 0 || end === undefined || another !== undefined) return undefined;
  const { name } = end;
  const rttMs = Math.max(...bad.map(({ peer }) => peer.rttMs));
  const queueMs = Math.max(
    ...bad.map(({ member, peer }) => peer.rttMs - 2 * distanceMsOf(member, peer, after)),
  );
  if (queueMs > DELAY_MS_MAX / 2)
    return {
      name,
      cause: "bandwidth",
      text: `has a low-bandwidth or overloaded link (a round trip takes ${rttMs.toFixed(0)} ms under load)`,
    };
  if (bad.some((way) => loss(way).length > 0))
    return {
      name,
      ...lossyLink(Math.max(...bad.map(({ lost, sent }) => lost / Math.max(sent, PACKETS_MIN)))),
    };
  if (bad.some((way) => smallMtu(way).length > 0))
    return {
      name,
      cause: "mtu",
      text: "has a link that delivers small packets but drops packets of 900 to 1200 bytes",
    };
  return {
    name,
    cause: "delay",
    text: `has high latency to its peers (a round trip takes ${rttMs.toFixed(0)} ms)`,
  };
}

function distanceMsOf({ status }: Answered, peer: PeerStatus, members: readonly PolledMember[]): number {
  const id = members.find(({ name }) => name === peer.name)?.status?.id;
  return status.leading?.costs?.paths.find(({ to }) => to === id)?.distanceMs ?? peer.rttMs;
}

function waysOf(before: readonly PolledMember[], after: readonly PolledMember[]): readonly Way[] {
  return answeredOf(after).flatMap((member) => {
    const earlier = before.find(({ name }) => name === member.name);
    return member.status.peers.flatMap((peer) => {
      const [{ path }, was] = [peer, linkOf(earlier, peer.name)];
      if (!peer.up || path === undefined) return [];
      // A new link restarts its counters at 0.
      const since =
        was?.path && was.path.acked <= path.acked && was.path.lost <= path.lost ? was.path : undefined;
      const lost = path.lost - (since?.lost ?? 0);
      return [
        { member, to: peer.name, peer, was, path, lost, sent: lost + path.acked - (since?.acked ?? 0) },
      ];
    });
  });
}

function wayFindings(way: Way): readonly Finding[] {
  return [...smallMtu(way), ...loss(way), ...(isStillSlow(way.was, way.peer) ? [slow(way)] : [])];
}

/** Whether one of the leader's paths looks slow or lossy. A second poll is needed to confirm it. */
export function hasSuspectPath(members: readonly PolledMember[]): boolean {
  const peers = leaderOf(members)?.status?.peers ?? [];
  return peers.some((peer) => isDelayed(peer) || peer.loss > LEADER_LOSS_MAX);
}

/** The leader's paths that were slow or lossy between two polls. */
export function leaderPathFindings(
  before: readonly PolledMember[],
  after: readonly PolledMember[],
): readonly Finding[] {
  const leader = leaderOf(after);
  if (leader === undefined) return [];
  const earlier = before.find(({ name }) => name === leader.name);
  return answeredOf(after).flatMap(({ name }): readonly Finding[] => {
    const [was, peer] = [linkOf(earlier, name), linkOf(leader, name)];
    if (peer === undefined || !(isStillSlow(was, peer) || isStillLossy(was, peer))) return [];
    return [
      {
        severity: "warning",
        subject: leader.name,
        evidence: `to ${name}: round trip ${peer.rttMs.toFixed(1)} ms, loss ${(peer.loss * 100).toFixed(1)} %`,
        consequence: "writes wait for it, and heartbeats may be delayed",
        remedy: `ping and mtr between the hosts of ${leader.name} and ${name}; is a host or a switch overloaded?`,
      },
    ];
  });
}

/** Link metrics are updated only by traffic, so an idle link may still reflect an old stall. */
function isStillSlow(was: PeerStatus | undefined, now: PeerStatus): boolean {
  const isUsed = (now.path?.acked ?? 0) - (was?.path?.acked ?? 0) > IDLE_PACKETS_MAX;
  return isUsed && isDelayed(now) && now.rttMs > (1 - RTT_FALL_MAX) * (was?.rttMs ?? 0);
}

/** Distance is not a fault, so only queueing and jitter count. */
function isDelayed({ rttMs, path }: PeerStatus): boolean {
  return rttMs - (path?.smallestRttMs ?? 0) > DELAY_MS_MAX;
}

function isStillLossy(was: PeerStatus | undefined, now: PeerStatus): boolean {
  return now.loss > LEADER_LOSS_MAX && (now.path?.lost ?? 0) > (was?.path?.lost ?? 0);
}

interface Way {
  readonly member: Answered;
  readonly to: string;
  readonly path: PathStatus;
  readonly peer: PeerStatus;
  readonly was: PeerStatus | undefined;
  /** The packets between the two polls. */
  readonly sent: number;
  readonly lost: number;
}

function smallMtu({ member, to, path }: Way): readonly Finding[] {
  if (path.largeLost < LARGE_LOST_MIN) return [];
  return [
    {
      severity: "warning",
      subject: member.name,
      evidence: `to ${to}: small packets arrive, but the last ${path.largeLost} packets of 900 to 1200 bytes were lost`,
      consequence: "heartbeats pass, but values and snapshots do not: writes stall when they need this path",
      remedy: `from ${member.name}'s host: ping -M do -s 1172 to ${to}'s host; the path needs an MTU of at least 1228 bytes`,
    },
  ];
}

function loss({ member, to, path, lost, sent }: Way): readonly Finding[] {
  if (path.largeLost >= LARGE_LOST_MIN || sent < PACKETS_MIN || lost / sent <= LOSS_MAX) return [];
  return [
    {
      severity: "warning",
      subject: member.name,
      evidence: `to ${to}: ${lost} of ${sent} packets were lost just now`,
      consequence: "lost packets are resent: writes take longer, and heartbeats may be missed",
      remedy: `mtr between the hosts of ${member.name} and ${to}; check for interface errors and drops with ip -s link`,
    },
  ];
}

function slow({ member, to, peer: { rttMs } }: Way): Finding {
  return {
    severity: "warning",
    subject: member.name,
    evidence: `to ${to}: a round trip takes ${rttMs.toFixed(0)} ms`,
    consequence: "heartbeats arrive late and elections take longer when they depend on this path",
    remedy: `ping and mtr between the hosts of ${member.name} and ${to}; is a host or a switch overloaded?`,
  };
}
