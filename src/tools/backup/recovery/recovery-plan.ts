import { assert } from "../../../core/base/assert.ts";
import { offsetSlot, type Slot, slot } from "../../../core/base/ids.ts";
import { type Reach, Salvage } from "../../../core/paxos/log/salvage.ts";
import type { Member, Membership } from "../../../core/paxos/membership/membership.ts";
import { isStep } from "../../../core/paxos/membership/membership-step.ts";
import { decodeBatch } from "../../../core/wire/commands/command-codec.ts";
import { MEMBERSHIP_CODEC } from "../../../core/wire/members/membership-codec.ts";
import type { Base, StoppedNode } from "./stopped-nodes.ts";

/** A base state, and how far the logs can be replayed from it. */
export interface RecoveryPath extends Reach {
  readonly base: Base;
}

/** The time of the last recovered batch. */
export interface LastWrite {
  /** The leader's wall clock, in ms since the epoch. Undefined if no log still has the batch. */
  readonly wallMs: number | undefined;
  /** Cluster time, ms. */
  readonly stampMs: number;
}

/** The recovery options for a set of directories. */
export interface RecoveryPlan {
  readonly survivors: readonly StoppedNode[];
  readonly salvage: Salvage;
  /** Best first: the path that reaches furthest with the least replay. Empty if nothing can be recovered. */
  readonly paths: readonly RecoveryPath[];
  /** The lost cluster's last known membership. */
  readonly membership: Membership;
  /** The voters with intact directories, if they form a majority. Starting them is then enough. */
  readonly majority: readonly string[] | undefined;
}

export function planRecovery(survivors: readonly StoppedNode[]): RecoveryPlan {
  const salvage = new Salvage(survivors.map(({ log: { recovered, reader } }) => ({ recovered, reader })));
  const isUnused = survivors.every(({ log }) => log.recovered.end === slot(1));
  const paths = survivors
    .flatMap(({ bases }) => bases)
    .map((base): RecoveryPath => ({ ...salvage.reach(base.initialState.mark.watermark), base }))
    // If the cluster was in use, a path that ends in the empty state recovers nothing.
    .filter(({ end }) => end > slot(1) || isUnused)
    .toSorted((left, right) => right.end - left.end || watermarkOf(right) - watermarkOf(left));
  const membership = membershipOf(survivors, salvage);
  const voters = membership.members.filter(({ role }) => role === "voter");
  const sound = survivors.filter(({ faults }) => faults.length === 0);
  const answering = voters.filter((voter) => isAmong(sound, voter));
  const isMajority = answering.length > voters.length / 2;
  const majority = isMajority ? answering.map(({ name }) => name) : undefined;
  return { survivors, salvage, paths, membership, majority };
}

export function isAmong(survivors: readonly StoppedNode[], { id }: Member): boolean {
  return survivors.some(({ log }) => log.identity.node === id);
}

/** The time of the last batch in the logs, or else of the state. Undefined if cluster time never started. */
export function lastWriteOf({ salvage }: RecoveryPlan, { base, end }: RecoveryPath): LastWrite | undefined {
  for (let at = slot(end - 1); isHeld(salvage, at); at = offsetSlot(at, -1)) {
    const value = salvage.read(at);
    const batch = value.kind === "batch" ? decodeBatch(value.bytes) : undefined;
    if (typeof batch === "object") return { wallMs: batch.wallMs, stampMs: batch.stampMs };
  }
  const { timeMs } = base.initialState.mark.machine;
  return timeMs === 0 ? undefined : { wallMs: undefined, stampMs: timeMs };
}

/** Whether the root group has a shard map at the end of the path. */
export function hasMap({ salvage }: RecoveryPlan, { base, end }: RecoveryPath): boolean {
  const { watermark, machine } = base.initialState.mark;
  if (machine.sharding !== undefined) return true;
  for (let at = watermark; at < end; at = offsetSlot(at, 1)) {
    const value = salvage.read(at);
    const batch = value.kind === "batch" ? decodeBatch(value.bytes) : undefined;
    if (typeof batch === "object" && batch.commands.some(({ operation }) => operation.kind === "change-map"))
      return true;
  }
  return false;
}

function isHeld(salvage: Salvage, at: Slot): boolean {
  const { kind } = salvage.at(at);
  return at > 0 && (kind === "chosen" || kind === "accepted");
}

function watermarkOf({ base }: RecoveryPath): Slot {
  return base.initialState.mark.watermark;
}

/** The membership in the most advanced log, plus the changes accepted since. */
function membershipOf(survivors: readonly StoppedNode[], salvage: Salvage): Membership {
  const [latest] = survivors.toSorted(
    (left, right) => right.log.recovered.learned - left.log.recovered.learned,
  );
  assert(latest !== undefined, "a plan has a directory");
  let { membership } = latest.log.recovered.membership;
  const { learned } = latest.log.recovered;
  const { end } = salvage.reach(learned);
  for (let at = learned; at < end; at = offsetSlot(at, 1)) {
    const value = salvage.read(at);
    if (value.kind !== "membership") continue;
    const entry = MEMBERSHIP_CODEC.decode(value.bytes);
    if (typeof entry !== "string" && isStep(membership, entry)) membership = entry.membership;
  }
  return membership;
}
