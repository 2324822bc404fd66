import { present } from "../../../core/base/assert.ts";
import type { NodeId } from "../../../core/base/ids.ts";
import type { Address } from "../../../core/base/seams.ts";
import type { Member, Membership } from "../../../core/paxos/membership/membership.ts";
import { memberOf, wasRemoved } from "../../../core/paxos/membership/membership-step.ts";
import type { LeaderHint } from "../../../core/wire/status-messages.ts";
import type { Identity } from "../../storage/storage.ts";

/** Maps between member ids, which the protocol uses, and names, which operators use. */
export class Roster {
  readonly #formerNames = new Map<NodeId, string>();
  /** The far end of each peer's link, and the address that the member had when that process first connected from there. */
  readonly #links = new Map<
    NodeId,
    { readonly at: LeaderHint; readonly listed: Address; readonly startCount: number }
  >();
  readonly #moved: readonly MovedMember[];
  #membership: Membership;
  #members: readonly Member[];
  #hints: readonly LeaderHint[];
  /** Whether the last change is settled: members that it removed are no longer needed. */
  #isSettled: boolean;
  #changes = 0;

  /**
   * `recovered`: the membership in this node's log. A node that joins was given a later one when it was added. `moved`:
   * addresses not yet recorded in the log.
   */
  constructor(
    { joined }: Pick<Identity, "joined">,
    recovered: Membership,
    moved: readonly MovedMember[] = [],
  ) {
    this.#moved = moved;
    this.#membership = newer(joined, recovered);
    this.#members = this.#located();
    this.#hints = this.#members.map(hintOf);
    this.#isSettled = false;
  }

  get membership(): Membership {
    return this.#membership;
  }

  /** Whether the membership is known to be settled. */
  get isSettled(): boolean {
    return this.#isSettled;
  }

  /** A change counter. The roster is unchanged while it stays the same. */
  get changes(): number {
    return this.#changes;
  }

  /** The members, with their effective addresses. */
  get members(): readonly Member[] {
    return this.#members;
  }

  /** Whether any member's address differs from the one in the membership. */
  get hasMoved(): boolean {
    return this.#members !== this.#membership.members;
  }

  /** The members as clients see them: name and address. */
  get hints(): readonly LeaderHint[] {
    return this.#hints;
  }

  /** Returns true if anything changed. */
  update(membership: Membership, isSettled: boolean): boolean {
    if (membership === this.#membership && isSettled === this.#isSettled) return false;
    // This node's log has not yet reached the membership that the node was initialized with.
    if (membership.epoch < this.#membership.epoch) return false;
    for (const { id, name } of this.#members) this.#formerNames.set(id, name);
    this.#membership = membership;
    this.#members = this.#located();
    this.#hints = this.#members.map(hintOf);
    this.#isSettled = isSettled;
    this.#changes++;
    return true;
  }

  /** Whether this id belonged to a member that is removed and no longer needed. */
  isRemoved(node: NodeId): boolean {
    return this.#isSettled && wasRemoved(this.#membership, node);
  }

  /** A member that was removed before this process started, or that has just been added, is known only by its id. */
  nameOf(node: NodeId): string {
    return this.#member(node)?.name ?? this.#formerNames.get(node) ?? `member ${node}`;
  }

  /** Call when a link to a member is up. */
  onLinked(node: NodeId, startCount: number, from: Address): void {
    const [member, known] = [this.#member(node), this.#links.get(node)];
    if (member === undefined || (known?.startCount === startCount && isSameAddress(known.at, from))) return;
    this.#links.set(node, { at: hintOf({ ...member, address: from }), listed: member.address, startCount });
  }

  /** Where clients find the leader. After its address is updated, it stays at the old one until it has actually moved. */
  hintOf(node: NodeId): LeaderHint | undefined {
    const hint = this.#hints[this.#members.findIndex(({ id }) => id === node)];
    const link = this.#links.get(node);
    return hint && link && !isSameAddress(link.listed, hint) ? link.at : hint;
  }

  idNamed(name: string): NodeId | undefined {
    return this.members.find((member) => member.name === name)?.id;
  }

  /** The incarnation of the member's disk, if recorded in the membership. */
  diskOf(node: NodeId): Uint8Array | undefined {
    const incarnation = this.#member(node)?.incarnation;
    return incarnation?.length === 0 ? undefined : incarnation;
  }

  /** The public key that authenticates the member. */
  keyOf(node: NodeId): Uint8Array | undefined {
    return this.#member(node)?.key;
  }

  #member(node: NodeId): Member | undefined {
    return this.#members.find(({ id }) => id === node);
  }

  #located(): readonly Member[] {
    const { members } = this.#membership;
    const located = members.map((member) => {
      const address = placeOf(member, this.#moved);
      return address === member.address ? member : { ...member, address };
    });
    return located.every((member, index) => member === members[index]) ? members : located;
  }
}

function newer(joined: Membership | undefined, recovered: Membership): Membership {
  return joined !== undefined && joined.epoch > recovered.epoch ? joined : recovered;
}

/** This node's original membership entry. Its name is fixed, but its address may change. */
export function ownMember({ node, genesis, joined }: Omit<Identity, "startCount">): Member {
  return present(
    memberOf(joined ?? genesis, node),
    "I35: a node belongs to the membership that it was initialised with",
  );
}

function hintOf({ name, address }: Member): LeaderHint {
  return { name, host: address.host, port: address.port };
}

/** A member's new address, which an operator set while this node was stopped. */
export interface MovedMember {
  readonly name: string;
  readonly from: Address;
  readonly to: Address;
}

/**
 * The member's address. An operator's override applies while the membership still has the address `from`; any other
 * address in the membership is newer.
 */
export function placeOf({ name, address }: Member, moved: readonly MovedMember[]): Address {
  const move = moved.find((one) => one.name === name && isSameAddress(one.from, address));
  return move === undefined ? address : move.to;
}

export function isSameAddress(left: Address, right: Address): boolean {
  return left.host === right.host && left.port === right.port;
}
