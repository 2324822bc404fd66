import { formatEndpoint } from "../../../core/base/text/endpoint-text.ts";
import type { MemberRole } from "../../../core/paxos/membership/membership.ts";
import type { MembersView } from "../../../core/wire/member-messages.ts";
import { formatTable } from "../../../system/text/table.ts";
import {
  absenceOf,
  bestInformed,
  compareNames,
  leaderNameOf,
  type PolledMember,
} from "../../../tools/monitor/poll.ts";

/** A row of the member list. */
export interface MemberRow {
  readonly node: string;
  /** Undefined if no member that knows the id responded. */
  readonly id: number | undefined;
  readonly endpoint: string | undefined;
  readonly role: MemberRole;
  readonly leads: boolean;
  readonly answers: boolean;
  /** Set if it is reachable only from another member. */
  readonly reached_by?: string;
  /** The number of chosen but unapplied slots. Undefined if the member is unreachable. */
  readonly lag: number | undefined;
  /** Whether the member is fetching a snapshot. */
  readonly copying?: true;
}

/** Sorted by id. `polled` has each member's own status. */
export function memberRows(
  { membership }: MembersView,
  polled: readonly PolledMember[],
): readonly MemberRow[] {
  const newest = Math.max(0, ...polled.map(({ status }) => status?.chosen ?? 0));
  return membership.members.map(({ id, name, address, role }) => {
    const { status, reachedBy, copy } = polled.find((one) => one.name === name) ?? {};
    return {
      node: name,
      id,
      endpoint: formatEndpoint(address),
      role,
      leads:
        reachedBy === undefined ? status?.role === "leader" && status.serving : name === leaderNameOf(polled),
      answers: status !== undefined,
      ...(reachedBy !== undefined && { reached_by: reachedBy }),
      ...(copy !== undefined && { copying: true }),
      lag: status === undefined ? undefined : Math.max(0, newest - status.applied),
    };
  });
}

/** One member's view of the membership, used when there is no leader. */
export interface KnownMembers {
  readonly knownBy: string;
  /** Sorted by name. No member is marked as leader, and every non-voter appears as a learner. */
  readonly rows: readonly MemberRow[];
}

/** The view of the most up-to-date reachable member, if any. */
export function knownMembers(polled: readonly PolledMember[]): KnownMembers | undefined {
  const best = bestInformed(polled);
  if (best === undefined) return undefined;
  const names = [best.name, ...best.peers.map(({ name }) => name)];
  const rows = names.toSorted(compareNames).map((node): MemberRow => {
    const one = polled.find(({ name }) => name === node);
    const status = one?.status;
    return {
      node,
      id: status?.id,
      endpoint: one?.endpoint,
      role: best.voters.includes(node) ? "voter" : "learner",
      leads: false,
      answers: status !== undefined,
      lag: status === undefined ? undefined : Math.max(0, best.chosen - status.applied),
    };
  });
  return { knownBy: best.name, rows };
}

export function memberLines(rows: readonly MemberRow[]): string {
  const isLed = rows.some(({ leads }) => leads);
  const cells = rows.map(({ node, id, endpoint, role, leads, answers, reached_by, copying, lag }) => {
    const other = answers ? (isLed ? "follows" : "answers") : absenceOf({ reachedBy: reached_by });
    const state = leads ? "leads" : copying ? "copying" : other;
    return [node, `${id ?? "-"}`, endpoint ?? "-", role, state, `${lag ?? "-"}`];
  });
  return formatTable(["NODE", "ID", "ADDR", "ROLE", "STATE", "LAG"], cells);
}
