/**
 * Estimates the write latency with each voter as leader, from the members' measurements.
 *
 * A write is chosen once a quorum has it on disk. For a follower that takes one *exchange* with the leader, which is a message
 * and its answer, and then one commit. The leader's own disk counts too, because it paces the batches. The members time real
 * exchanges, so distance, loss, a low-bandwidth link and a CPU-starved process all show in the same measurement.
 *
 * A write that a follower forwards takes one exchange with the leader. That is all if the follower learns the result from the
 * leader's shared vote. Otherwise the leader's own latency comes on top.
 *
 * A busy leader also responds slowly, but the same load would affect any successor. Its healthy paths are therefore
 * rated by network distance only.
 */
import type { NodeId } from "../../base/ids.ts";

/** Packet loss rate above which a slow exchange is attributed to retransmissions. */
const LOSSY_SHARE = 0.05;

/** One member's measurements of the path to another. */
export interface PathCost {
  readonly to: NodeId;
  readonly exchangeMs: number;
  /** The minimum round-trip time, which is unaffected by load and packet loss. */
  readonly distanceMs: number;
  /** From 0 to 1. */
  readonly loss: number;
}

/** A member's recent measurements. */
export interface CostReport {
  /** Log commit latency. */
  readonly diskMs: number;
  /** Timer delay. */
  readonly lateMs: number;
  /** Whether its own CPU usage is high. */
  readonly isBusy: boolean;
  readonly paths: readonly PathCost[];
}

/** Encoded as an index on the wire. */
export const COST_CAUSES = ["disk", "processor", "loss", "distance", "bandwidth"] as const;

export interface WriteCost {
  readonly ms: number;
  /** The part caused by network distance. */
  readonly distanceMs: number;
  /** The largest contributor to the latency. */
  readonly cause: (typeof COST_CAUSES)[number];
}

export interface Measured {
  readonly voters: readonly NodeId[];
  /** The current leader. */
  readonly leader: NodeId;
  readonly reports: ReadonlyMap<NodeId, CostReport>;
}

/** Undefined unless a quorum has reported. */
export function writeCostUnder(voter: NodeId, measured: Measured): WriteCost | undefined {
  const { voters, reports } = measured;
  const own = reports.get(voter);
  const votes = voters.flatMap((other) => {
    const path = pathBetween(voter, other, measured);
    return path === undefined ? [] : [{ path, ms: path.exchangeMs + (reports.get(other)?.diskMs ?? 0) }];
  });
  const deciding = votes.sort((one, other) => one.ms - other.ms)[Math.floor(voters.length / 2) - 1];
  if (own === undefined || deciding === undefined) return undefined;
  const { path } = deciding;
  const ms = Math.max(own.diskMs, deciding.ms);
  return { ms, distanceMs: path.distanceMs, cause: path.exchangeMs < ms / 2 ? "disk" : causeOf(path, own) };
}

/** The slower end counts, because a CPU-starved process measures only while it runs. */
function pathBetween(one: NodeId, other: NodeId, { leader, reports }: Measured): PathCost | undefined {
  const there = reports.get(one)?.paths.find(({ to }) => to === other);
  const back = reports.get(other)?.paths.find(({ to }) => to === one);
  if (there === undefined || back === undefined) return undefined;
  const exchangeMs = Math.max(there.exchangeMs, back.exchangeMs);
  const distanceMs = Math.min(there.distanceMs, back.distanceMs, exchangeMs);
  const loss = Math.max(there.loss, back.loss);
  const isLoad = (one === leader || other === leader) && reports.get(leader)?.isBusy && loss <= LOSSY_SHARE;
  return { to: other, exchangeMs: isLoad ? distanceMs : exchangeMs, distanceMs, loss };
}

function causeOf({ exchangeMs, distanceMs, loss }: PathCost, { lateMs }: CostReport): WriteCost["cause"] {
  if (distanceMs >= exchangeMs / 2) return "distance";
  if (loss > LOSSY_SHARE) return "loss";
  return lateMs >= exchangeMs / 2 ? "processor" : "bandwidth";
}
