import type { PathStatus } from "../wire/status-messages.ts";
import { type Answered, answeredOf, type Finding } from "./findings.ts";
import type { Surveyed } from "./survey.ts";

/** A loss rate from fewer packets is not meaningful. */
const PACKETS_MIN = 20;
const LOSS_MAX = 0.1;
/** Losing this many large packets in a row is not chance if small ones get through. */
const LARGE_LOST_MIN = 10;
const RTT_MS_MAX = 100;

/** Finds problems on the paths between members, from the packets sent between two surveys. */
export function pathFindings(before: readonly Surveyed[], after: readonly Surveyed[]): readonly Finding[] {
  return answeredOf(after).flatMap((member) => {
    const earlier = before.find(({ name }) => name === member.name)?.status;
    return member.status.peers.flatMap((peer): readonly Finding[] => {
      if (!peer.up || peer.path === undefined) return [];
      const was = earlier?.peers.find(({ name }) => name === peer.name)?.path;
      const way = { member, to: peer.name, path: peer.path };
      return [...smallMtu(way), ...loss(way, was), ...slow(way, peer.rttMs)];
    });
  });
}

interface Way {
  readonly member: Answered;
  readonly to: string;
  readonly path: PathStatus;
}

function smallMtu({ member, to, path }: Way): readonly Finding[] {
  if (path.largeLost < LARGE_LOST_MIN) return [];
  return [
    {
      severity: "warning",
      subject: member.name,
      evidence: `to ${to}: small packets arrive, the last ${path.largeLost} of 900 to 1200 bytes did not`,
      consequence: "heartbeats pass, but values and snapshots do not: writes stall when they need this path",
      remedy: `from the host of ${member.name}: ping -M do -s 1172 to that of ${to}; its path has to carry 1228 bytes`,
    },
  ];
}

/** A new link restarts its counters at 0. */
function loss({ member, to, path }: Way, was: PathStatus | undefined): readonly Finding[] {
  const since = was !== undefined && was.acked <= path.acked && was.lost <= path.lost ? was : undefined;
  const acked = path.acked - (since?.acked ?? 0);
  const lost = path.lost - (since?.lost ?? 0);
  if (path.largeLost >= LARGE_LOST_MIN || acked + lost < PACKETS_MIN) return [];
  if (lost / (acked + lost) <= LOSS_MAX) return [];
  return [
    {
      severity: "warning",
      subject: member.name,
      evidence: `to ${to}: ${lost} of ${acked + lost} packets were lost just now`,
      consequence: "lost packets are resent: writes take longer, and heartbeats may be missed",
      remedy: `mtr between the hosts of ${member.name} and ${to}; errors and drops of their interfaces: ip -s link`,
    },
  ];
}

function slow({ member, to }: Way, rttMs: number): readonly Finding[] {
  if (rttMs <= RTT_MS_MAX) return [];
  return [
    {
      severity: "warning",
      subject: member.name,
      evidence: `to ${to}: a round trip takes ${rttMs.toFixed(0)} ms`,
      consequence: "heartbeats arrive late and elections take longer when they depend on this path",
      remedy: `ping and mtr between the hosts of ${member.name} and ${to}; is a host or a switch overloaded?`,
    },
  ];
}
