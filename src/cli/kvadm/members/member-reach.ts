import type { Client } from "../../../client/client.ts";
import type { NodeStatus } from "../../../wire/status-messages.ts";
import { NODE_TIMEOUT_MS, type Surveyed, surveyAgain } from "../../shared/monitor/survey.ts";

/** Whether the target of a hand-over is reachable. */
export type Reach =
  | { readonly kind: "reached" }
  /** Only one of the leader and this client reaches it. It may be starting or stopping. */
  | { readonly kind: "doubtful"; readonly why: string }
  /** Neither reaches it, so it cannot take over. */
  | { readonly kind: "away"; readonly why: string };

/** The two sides of a hand-over, and the timeout of the survey that found them. */
interface Succession {
  readonly leader: Surveyed;
  /** The name of a member, which is not the leader. */
  readonly to: string;
  readonly timeoutMs: number;
}

/** Checks whether the leader and this client reach the member. If it is silent, asks the leader again. */
export async function lookAtReach(
  client: Pick<Client, "status">,
  members: readonly Surveyed[],
  { leader, to, timeoutMs }: Succession,
): Promise<Reach> {
  const isSilent = members.some(({ name, status }) => name === to && status === undefined);
  // A shorter survey does not prove that the member is silent.
  if (!isSilent || timeoutMs < NODE_TIMEOUT_MS) return reachOf(members, leader, to);
  const [later] = await surveyAgain(client, [leader]);
  return reachOf(members, leader, to, later?.status);
}

/**
 * Judges reachability from existing answers. `later` is the leader's status after several heartbeats. A link
 * outlives its peer, so it counts only if some of those were acknowledged.
 */
export function reachOf(
  members: readonly Surveyed[],
  leader: Surveyed,
  to: string,
  later?: NodeStatus,
): Reach {
  const answers = members.some(({ name, status }) => name === to && status !== undefined);
  const first = linkTo(leader.status, to);
  const last = later === undefined ? first : linkTo(later, to);
  const isMute = later !== undefined && first?.path !== undefined && first.path.acked === last?.path?.acked;
  const isHeard = last?.up === true && !isMute;
  const silent = `${to} does not answer`;
  const apart = `the leader ${leader.name} hears nothing from it`;
  if (answers && isHeard) return { kind: "reached" };
  if (!answers && !isHeard) return { kind: "away", why: `${silent}, and ${apart}` };
  return { kind: "doubtful", why: answers ? `${to} answers, but ${apart}` : silent };
}

function linkTo(status: NodeStatus | undefined, name: string): NodeStatus["peers"][number] | undefined {
  return status?.peers.find((peer) => peer.name === name);
}
