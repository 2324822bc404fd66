import { assert } from "../../base/assert.ts";
import { type NodeId, offsetSlot, type Slot } from "../../base/ids.ts";
import { namesNoDisks } from "./founding.ts";
import type { GoverningMembership, MemberRole, Membership } from "./membership.ts";
import type { MembershipCodec } from "./membership-entry.ts";
import { isStep, memberOf } from "./membership-step.ts";
import type { Outbox } from "../outbox.ts";
import { QuorumSystem } from "./quorum.ts";
import type { Value } from "../value.ts";

export interface ConfigurationDeps {
  readonly self: NodeId;
  readonly codec: MembershipCodec;
  readonly outbox: Outbox;
}

/**
 * The membership that governs the slots from the learned watermark on, and its quorums. The membership
 * decided in one slot governs the slots above it (I11), so that no slot ever has two. Only learned entries
 * and installed snapshots change it.
 */
export class Configuration {
  readonly #deps: ConfigurationDeps;
  #governing: GoverningMembership;
  #quorum: QuorumSystem;
  #others: readonly NodeId[];
  /** Members that the last change removed. The leader still sends to them until that change is settled. */
  #departing: readonly NodeId[] = [];
  #settled: number;
  #entriesLearned = 0;
  #isFounded: boolean;
  /** The batch of writes that brings the membership to disk; 0 when it was there at start. */
  #sequence = 0;

  /** `recovered` is the membership as of the learned watermark `learned`. The genesis has `since` 1. */
  constructor(deps: ConfigurationDeps, recovered: GoverningMembership, learned: Slot) {
    this.#deps = deps;
    this.#governing = recovered;
    const { membership, since } = recovered;
    this.#isFounded = learned > since || !namesNoDisks(membership);
    this.#quorum = new QuorumSystem(membership, this.#isFounded ? "majority" : "everyone");
    this.#others = othersIn(membership, deps.self);
    // An entry is proposed only once the one before it is settled, so only the newest can be open. A genesis
    // is always settled; that of a restored cluster governs from slot 2 on.
    const isGenesis = since === 1 || membership.epoch === 1;
    this.#settled = isGenesis ? membership.epoch : membership.epoch - 1;
  }

  /**
   * Whether this node knows that the first slot governed by the genesis is chosen. Until then every voter has
   * to take part in everything, and nothing is proposed above that slot.
   */
  get isFounded(): boolean {
    return this.#isFounded;
  }

  get membership(): Membership {
    return this.#governing.membership;
  }

  /** The first slot that the membership governs. Today's quorums say nothing about the slots below it. */
  get since(): Slot {
    return this.#governing.since;
  }

  get epoch(): number {
    return this.membership.epoch;
  }

  get quorum(): QuorumSystem {
    return this.#quorum;
  }

  /** All members except this node. */
  get others(): readonly NodeId[] {
    return this.#others;
  }

  /** The nodes that a leader sends to: the other members, and removed ones that may not know it yet. */
  get recipients(): readonly NodeId[] {
    return this.#departing.length === 0 ? this.#others : [...this.#others, ...this.#departing];
  }

  /**
   * Rises whenever the quorums may have changed: with every learned membership entry, even one that changes
   * nothing, with the founding of the cluster, and with a newer membership from a snapshot.
   */
  get entriesLearned(): number {
    return this.#entriesLearned;
  }

  /** The epoch of the newest membership known to be settled. Members that it removed are no longer needed. */
  get settled(): number {
    return this.#settled;
  }

  get isSettled(): boolean {
    return this.#settled >= this.epoch;
  }

  /**
   * The epoch of the newest membership on this node's disk, when the writes up to `durableSequence` are
   * there.
   */
  durableEpoch(durableSequence: number): number {
    return durableSequence >= this.#sequence ? this.epoch : this.epoch - 1;
  }

  /** Takes over the membership of an installed snapshot, unless this node knows a newer one. */
  install(watermark: Slot, membership: Membership): void {
    if (membership.epoch <= this.epoch) {
      if (watermark > this.since) this.#onFounded();
      return;
    }
    this.#entriesLearned++;
    this.onSettled(this.epoch);
    this.#govern({ since: watermark, membership });
    // This node cannot tell which members the skipped entries removed. All but the last entry were settled before
    // that one was proposed.
    this.#departing = [];
    this.onSettled(membership.epoch - 1);
  }

  /**
   * Call for every learned membership entry, and until the cluster is founded for every other learned value
   * too.
   */
  onLearned(at: Slot, value: Value): void {
    if (value.kind !== "membership") return this.#onFounded();
    this.#entriesLearned++;
    const { codec, outbox, self } = this.#deps;
    const entry = codec.decode(value.bytes);
    assert(typeof entry !== "string", "I3: a chosen membership entry decodes");
    const before = this.membership;
    if (!isStep(before, entry)) {
      this.#onFounded();
      outbox.notice({ kind: "membership-void", epoch: before.epoch, replaces: entry.replaces });
      return;
    }
    const { membership } = entry;
    this.#govern({ since: offsetSlot(at, 1), membership });
    this.#departing = othersIn(before, self).filter((node) => memberOf(membership, node) === undefined);
    this.onSettled(before.epoch);
  }

  /**
   * The cluster is founded without named disks when an older version, with a majority, began this log. It
   * then goes on as it is.
   */
  #onFounded(): void {
    if (this.#isFounded) return;
    this.#isFounded = true;
    this.#entriesLearned++;
    this.#quorum = new QuorumSystem(this.membership);
  }

  #govern(governing: GoverningMembership): void {
    const { outbox, self } = this.#deps;
    const { membership } = governing;
    this.#isFounded = true;
    this.#governing = governing;
    this.#quorum = new QuorumSystem(membership);
    this.#others = othersIn(membership, self);
    this.#sequence = outbox.sequence;
    outbox.writeMembership(governing);
    outbox.notice({ kind: "membership-changed", epoch: membership.epoch, role: this.role });
  }

  /**
   * Call when a majority of this epoch's voters has its membership on disk, and a leader has a quorum among
   * them.
   */
  onSettled(epoch: number): void {
    if (epoch <= this.#settled || epoch > this.epoch) return;
    this.#settled = epoch;
    if (this.isSettled) this.#departing = [];
  }

  /** This node's role, as far as it knows; "none" if it is not a member. */
  get role(): MemberRole | "none" {
    return memberOf(this.membership, this.#deps.self)?.role ?? "none";
  }
}

function othersIn({ members }: Membership, self: NodeId): readonly NodeId[] {
  return members.map(({ id }) => id).filter((id) => id !== self);
}
