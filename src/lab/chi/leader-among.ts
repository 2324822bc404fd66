import type { NodeStatus } from "../../core/wire/status-messages.ts";

/** The name of the serving leader. If several nodes claim leadership, the highest ballot wins. */
export function leaderAmong(statuses: readonly (NodeStatus | undefined)[]): string | undefined {
  let leader: NodeStatus | undefined;
  for (const status of statuses) {
    if (status?.serving !== true) continue;
    if (leader === undefined || isAbove(status.ballot, leader.ballot)) leader = status;
  }
  return leader?.name;
}

/** Compares ballots written as `ROUND.NODE`. */
function isAbove(left: string, right: string): boolean {
  const [leftRound = 0, leftNode = 0] = left.split(".").map(Number);
  const [rightRound = 0, rightNode = 0] = right.split(".").map(Number);
  return leftRound === rightRound ? leftNode > rightNode : leftRound > rightRound;
}
