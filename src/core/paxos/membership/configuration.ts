import { assert } from "../../base/assert.ts";
import { type NodeId, offsetSlot, type Slot } from "../../base/ids.ts";
import type { Outbox } from "../outbox.ts";
import type { Value } from "../value.ts";
import { namesNoDisks } from "./bootstrap-entry.ts";
import type { GoverningMembership, MemberRole, Membership } from "./membership.ts";
import type { MembershipCodec } from "./membership-entry.ts";
import { isStep, memberOf } from "./membership-step.ts";
import { QuorumSystem } from "./quorum.ts";

export interface ConfigurationDeps {
  readonly self: NodeId;
  readonly codec: MembershipCodec;
  readonly outbox: Outbox;
}

/**
 * The membership in effect at the learned watermark, and its quorums. A membership chosen in one slot applies to later
 * slots (I11), so every slot has exactly one. Only learned entries and installed snapshots change it.
 *
 * Invariants:
 * 1. The epoch only grows. `_quorum`, `_others` and `_sequence` change together with `_governing`.
 * 2. `_settled` only grows, and is the epoch or the one before it (I12).
 *    `_departing` is empty once the epoch is settled.
 * 3. `_isFounded` is never cleared. Until it is set, `_quorum` requires every voter (I45).
 * 4. `_entriesLearned` grows whenever `_quorum` is replaced.
 */
export class Configuration {
  private readonly _deps: ConfigurationDeps;
  private _governing: GoverningMembership;
  private _quorum: QuorumSystem;
  private _others: readonly NodeId[];
  /** Members that the last change removed. The leader still sends to them until that change is settled. */
  private _departing: readonly NodeId[] = [];
  private _settled: number;
  private _entriesLearned = 0;
  private _isFounded: boolean;
  /** The write batch that persists the membership, or 0 if it was loaded at startup. */
  private _sequence = 0;

  /** `recovered` is the membership as of the learned watermark `learned`. The genesis has `since` 1. */
  constructor(deps: ConfigurationDeps, recovered: GoverningMembership, learned: Slot) {
    this._deps = deps;
    this._governing = recovered;
    const { membership, since } = recovered;
    this._isFounded = learned > since || !namesNoDisks(membership);
    this._quorum = new QuorumSystem(membership, this._isFounded ? "majority" : "everyone");
    this._others = othersIn(membership, deps.self);
    // An entry is proposed only once the one before it is settled, so only the newest can be open. A genesis
    // is always settled; that of a restored cluster governs from slot 2 on.
    const isGenesis = since === 1 || membership.epoch === 1;
    this._settled = isGenesis ? membership.epoch : membership.epoch - 1;
  }

  /**
   * Whether this node knows that the first slot governed by the genesis is chosen. Until then all voters must
   * participate, and nothing is proposed above that slot.
   */
  get isFounded(): boolean {
    return this._isFounded;
  }

  get membership(): Membership {
    return this._governing.membership;
  }

  /** The slot at which the membership takes effect. The current quorums do not apply to earlier slots. */
  get since(): Slot {
    return this._governing.since;
  }

  get epoch(): number {
    return this.membership.epoch;
  }

  get quorum(): QuorumSystem {
    return this._quorum;
  }

  /** All members except this node. */
  get others(): readonly NodeId[] {
    return this._others;
  }

  /** The leader's replication targets: other members, and removed ones that may not have been notified yet. */
  get recipients(): readonly NodeId[] {
    return this._departing.length === 0 ? this._others : [...this._others, ...this._departing];
  }

  /**
   * Incremented whenever the quorums may have changed: on every learned membership entry (even a no-op), on bootstrap,
   * and when a snapshot has a newer membership.
   */
  get entriesLearned(): number {
    return this._entriesLearned;
  }

  /** The epoch of the newest membership known to be settled. Members that it removed are no longer needed. */
  get settled(): number {
    return this._settled;
  }

  get isSettled(): boolean {
    return this._settled >= this.epoch;
  }

  /** The newest durable membership epoch, given that writes up to `durableSequence` have completed. */
  durableEpoch(durableSequence: number): number {
    return durableSequence >= this._sequence ? this.epoch : this.epoch - 1;
  }

  /** Adopts the membership of an installed snapshot, unless this node knows a newer one. */
  install(watermark: Slot, membership: Membership): void {
    if (membership.epoch <= this.epoch) {
      if (watermark > this.since) this._onFounded();
      return;
    }
    this._entriesLearned++;
    this.onSettled(this.epoch);
    this._govern({ since: watermark, membership });
    // This node cannot tell which members the skipped entries removed. All but the last entry were settled before
    // that one was proposed.
    this._departing = [];
    this.onSettled(membership.epoch - 1);
    assert(this._settled === this.epoch - 1, "I12: only the newest membership is unsettled");
  }

  /**
   * Call for every learned membership entry, and until the cluster is bootstrapped for every other learned value
   * too.
   */
  onLearned(at: Slot, value: Value): void {
    if (value.kind !== "membership") return this._onFounded();
    this._entriesLearned++;
    const { codec, outbox, self } = this._deps;
    const entry = codec.decode(value.bytes);
    assert(typeof entry !== "string", "I3: a chosen membership entry decodes");
    const before = this.membership;
    if (!isStep(before, entry)) {
      this._onFounded();
      outbox.notice({ kind: "membership-void", epoch: before.epoch, replaces: entry.replaces });
      return;
    }
    const { membership } = entry;
    this._govern({ since: offsetSlot(at, 1), membership });
    this._departing = othersIn(before, self).filter((node) => memberOf(membership, node) === undefined);
    this.onSettled(before.epoch);
    assert(this._settled === this.epoch - 1, "I12: only the newest membership is unsettled");
  }

  /**
   * Logs created by older versions required only a majority, and their first entry lists no disks. Such a cluster
   * counts as bootstrapped and keeps its membership.
   */
  private _onFounded(): void {
    if (this._isFounded) return;
    this._isFounded = true;
    this._entriesLearned++;
    this._quorum = new QuorumSystem(this.membership);
  }

  private _govern(governing: GoverningMembership): void {
    const { outbox, self } = this._deps;
    const { membership } = governing;
    assert(membership.epoch > this.epoch, "I11: the epoch only grows");
    this._isFounded = true;
    this._governing = governing;
    this._quorum = new QuorumSystem(membership);
    this._others = othersIn(membership, self);
    this._sequence = outbox.sequence;
    outbox.writeMembership(governing);
    outbox.notice({ kind: "membership-changed", epoch: membership.epoch, role: this.role });
  }

  /**
   * Call when a majority of this epoch's voters has its membership on disk, and a leader has a quorum among
   * them.
   */
  onSettled(epoch: number): void {
    if (epoch <= this._settled || epoch > this.epoch) return;
    this._settled = epoch;
    if (this.isSettled) this._departing = [];
  }

  /** This node's role, as far as it knows; "none" if it is not a member. */
  get role(): MemberRole | "none" {
    return memberOf(this.membership, this._deps.self)?.role ?? "none";
  }
}

function othersIn({ members }: Membership, self: NodeId): readonly NodeId[] {
  return members.map(({ id }) => id).filter((id) => id !== self);
}
