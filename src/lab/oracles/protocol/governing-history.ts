import type { NodeId, Slot } from "../../../core/base/ids.ts";
import type { Member, Membership } from "../../../core/paxos/membership/membership.ts";
import type { Value } from "../../../core/paxos/value.ts";
import { MEMBERSHIP_CODEC } from "../../../core/wire/members/membership-codec.ts";

interface Period {
  readonly since: number;
  readonly membership: Membership;
}

/**
 * Derives each slot's membership from the chosen slots, independently of the members' views. An entry changes who votes
 * above it when it replaces the membership in effect and differs from it in one member. The first entry of a new
 * cluster names every member's disk instead, and all members must have accepted it.
 */
export class GoverningHistory {
  readonly #periods: Period[];

  constructor(genesis: Membership) {
    this.#periods = [{ since: 1, membership: genesis }];
  }

  /** Correct once every slot below `at` has been reported. */
  membershipAt(at: number): Membership {
    const found = this.#periods.findLast(({ since }) => since <= at) ?? this.#periods[0];
    if (found === undefined) throw new Error("the first membership exists");
    return found.membership;
  }

  /** Returns undefined until a log entry introduces that epoch. */
  membershipOf(epoch: number): Membership | undefined {
    return this.#periods.find(({ membership }) => membership.epoch === epoch)?.membership;
  }

  isQuorumAt(at: number, holds: (node: NodeId) => boolean): boolean {
    const membership = this.membershipAt(at);
    return namesDisks(membership) ? isMajority(membership, holds) : votersOf(membership).every(holds);
  }

  isQuorumOf(epoch: number, holds: (node: NodeId) => boolean): boolean {
    const membership = this.membershipOf(epoch);
    return membership !== undefined && isMajority(membership, holds);
  }

  /**
   * Call in ascending slot order; only membership entries have an effect. Returns true if a new membership takes effect
   * at the next slot.
   */
  onChosen(at: Slot, value: Value): boolean {
    if (value.kind !== "membership") return false;
    const entry = MEMBERSHIP_CODEC.decode(value.bytes);
    const before = this.membershipAt(at);
    if (typeof entry === "string" || entry.replaces !== before.epoch) return false;
    const { membership } = entry;
    if (!(namesDisks(before) ? isOneStep(before, membership) : isBootstrap(before, membership))) return false;
    this.#periods.push({ since: at + 1, membership });
    return true;
  }
}

export function votersOf({ members }: Membership): readonly NodeId[] {
  return members.filter(({ role }) => role === "voter").map(({ id }) => id);
}

function isMajority(membership: Membership, holds: (node: NodeId) => boolean): boolean {
  const voters = votersOf(membership);
  return voters.filter(holds).length * 2 > voters.length;
}

/**
 * Whether the cluster is bootstrapped, which means that its membership names the disks. A cluster file names none. A member
 * that joins later has no named disk either, but the epoch is above 1 by then.
 */
function namesDisks({ epoch, members }: Membership): boolean {
  return epoch > 1 || members.some(({ incarnation }) => incarnation.length > 0);
}

function isBootstrap(before: Membership, after: Membership): boolean {
  const isNamed = after.members.every(({ incarnation }) => incarnation.length > 0);
  const words = ({ members }: Membership) =>
    members.map(({ id, name, role }) => `${id} ${name} ${role}`).join();
  return isNamed && after.epoch === 2 && words(before) === words(after);
}

/**
 * Whether `after` differs from `before` in one step: exactly one member was added, removed or promoted, or has a new
 * address or key.
 */
function isOneStep(before: Membership, after: Membership): boolean {
  const roles = changedMembers(before, after, ({ name, role }) => `${name} ${role}`);
  const places = changedMembers(
    before,
    after,
    ({ address, key }) => `${address.host} ${address.port} ${key?.join() ?? ""}`,
  );
  const ids = new Set([...roles, ...places]);
  const isReturn = after.members.some(
    ({ id }) => id < before.nextNodeId && !before.members.some((member) => member.id === id),
  );
  return ids.size === 1 && !isReturn && after.epoch === before.epoch + 1;
}

/** The ids of the members for which `wordsOf` differs between the two memberships. */
function changedMembers(
  before: Membership,
  after: Membership,
  wordsOf: (member: Member) => string,
): readonly NodeId[] {
  const everybody = new Set([...before.members, ...after.members].map(({ id }) => id));
  const find = ({ members }: Membership, node: NodeId): string | undefined =>
    members.filter(({ id }) => id === node).map(wordsOf)[0];
  return [...everybody].filter((node) => find(before, node) !== find(after, node));
}
