import type { NodeState } from "./execution.ts";

/** The samples [from, to). */
export interface Span {
  readonly from: number;
  to: number;
}

/** A run of samples in which a node keeps its role and ballot. */
export interface Band extends Span {
  /** A role, or the status of a process that has no role. */
  readonly look: "leader" | "candidate" | "follower" | "leaderless" | NodeState["status"];
  readonly ballot: string;
  /** The intervals in which the node holds the leader lease. */
  readonly leases: Span[];
}

export interface Sample {
  readonly at: number;
  readonly state: NodeState | undefined;
}

/** Merges a node's adjacent equal samples. A sample without a state leaves a gap. */
export function bandsOf(samples: readonly Sample[]): readonly Band[] {
  const bands: Band[] = [];
  samples.forEach(({ at, state }, index) => {
    if (state === undefined) return;
    const look = lookOf(state);
    const ballot = state.replica?.ballot ?? "";
    let band = bands.at(-1);
    if (band?.to !== index || band.look !== look || band.ballot !== ballot) {
      band = { from: index, to: index, look, ballot, leases: [] };
      bands.push(band);
    }
    band.to++;
    if ((state.replica?.leaseEndsAt ?? 0) <= at) return;
    const lease = band.leases.at(-1);
    if (lease?.to === index) lease.to++;
    else band.leases.push({ from: index, to: index + 1 });
  });
  return bands;
}

function lookOf({ status, replica, variables }: NodeState): Band["look"] {
  if (status !== "running" || variables !== undefined) return status;
  if (replica?.role === "leader" || replica?.role === "candidate") return replica.role;
  return replica?.leader ? "follower" : "leaderless";
}
