import {
  type Ballot,
  formatBallot,
  type GroupId,
  type NodeId,
  nodeId,
  nodeOf,
  ROOT_GROUP,
  type Slot,
  slot,
} from "../../../core/base/ids.ts";
import type { ChosenEntry, Write } from "../../../core/paxos/effects.ts";
import type { LogEntry } from "../../../core/paxos/log/log-reader.ts";
import type { Membership } from "../../../core/paxos/membership/membership.ts";
import type { Message } from "../../../core/paxos/messages.ts";
import { equalValues, type Value } from "../../../core/paxos/value.ts";
import type { Step } from "../../../node/runtime/base/step.ts";
import type { DiskRecord } from "../disk-record.ts";
import type { LogImage } from "../log-image.ts";
import { demand } from "../violation.ts";
import { Acceptances, type MemberSet, memberBit, type ProposalSeen } from "./acceptances.ts";
import { GoverningHistory, votersOf } from "./governing-history.ts";
import { MemberTrack } from "./member-track.ts";
import { checkStep } from "./step-rules.ts";

export interface ProtocolOracleOptions {
  /** The names of the nodes 1, 2, ..., including those that become members later. */
  readonly names: readonly string[];
  /** The root group by default. */
  readonly group?: GroupId;
  readonly genesis: Membership;
  /** Returns the member's disk as it is now. */
  readonly diskOf: (index: number) => DiskRecord;
  /** Called when a member is the first to learn a slot. Slots are ascending and contiguous. */
  readonly onChosen?: (slot: Slot, value: Value, node: string) => void;
}

/**
 * Checks the protocol invariants on every step of a group, and on the disk after every process exit. It observes
 * externally, and never trusts a member's own view.
 */
export class ProtocolOracle {
  readonly #options: ProtocolOracleOptions;
  readonly #group: GroupId;
  readonly #acceptances: Acceptances;
  readonly #tracks: readonly MemberTrack[];
  readonly #governing: GoverningHistory;
  /** The highest slot in which each ballot proposed a membership entry (I10). */
  readonly #barriers = new Map<Ballot, Slot>();
  /** One past the highest slot that any member has learned. */
  #learnedMax = slot(1);

  constructor(options: ProtocolOracleOptions) {
    this.#options = options;
    this.#group = options.group ?? ROOT_GROUP;
    const { names, genesis } = options;
    this.#governing = new GoverningHistory(genesis);
    this.#acceptances = new Acceptances((at, set) => {
      return this.#governing.isQuorumAt(at, (node) => (set & memberBit(node)) !== 0);
    });
    const votersIn = (epoch: number) => votersOf(this.#governing.membershipOf(epoch) ?? genesis);
    this.#tracks = names.map(
      (name, index) => new MemberTrack(nodeId(index + 1), name, genesis.epoch, votersIn),
    );
  }

  /** Whether the node is in the group, according to the slots that any member has learned. */
  isMember(node: NodeId): boolean {
    return this.#governing.membershipAt(this.#learnedMax).members.some(({ id }) => id === node);
  }

  /** Whether the node is or was in the group. */
  hasJoined(node: NodeId): boolean {
    return node < this.#governing.membershipAt(this.#learnedMax).nextNodeId;
  }

  /** `index` is 0-based: index 0 is member 1. */
  onStep(index: number, step: Step): void {
    const track = this.#trackOf(index);
    if (track.isIdle(step)) {
      if (step.view.serving) this.#demandOwnEntry(track, step.view.ballot);
      return;
    }
    const disk = this.#options.diskOf(index);
    if (track.isNew) this.#onBirth(track, disk, step);
    const { input, effects, view } = step;
    track.epoch = view.epoch;
    checkStep(track, step);
    if (input.kind === "received") this.#onReceived(track, input.from, input.message);
    else if (input.kind === "durable") this.#onDurable(track, input.writeSequence);
    else if (input.kind === "read") track.floors.set(`${input.id}`, this.#learnedMax);
    if (input.kind === "install") this.#onInstall(track, input);
    track.onWrites(effects.writeSequence, effects.writes);
    // Learned entries come before messages, since a proposal of this step may depend on an entry that this step has learned.
    for (const entry of effects.chosen) this.#onLearned(track, step, entry);
    for (const { to, message } of effects.messages) this.#onSent(track, { disk, to, message });
    for (const write of effects.writes) this.#onWrite(track, disk, write);
    this.#checkMembership(track, step);
    demand(
      view.chosen === track.learned,
      "I14 every learned slot is reported",
      () => `${track.name} has watermark ${view.chosen}, but has reported slots up to ${track.learned}`,
    );
    for (const { id, index: readAt } of effects.reads) this.#onReadIndex(track, `${id}`, readAt);
    // An index that this node requested from the leader stays valid across leader changes.
    const isAsked = input.kind === "received" && input.message.kind === "read-index-reply";
    const isGiven = !isAsked && effects.reads.some((read) => read.index !== undefined);
    if (view.serving || (view.role === "leader" && isGiven)) this.#demandOwnEntry(track, view.ballot);
    track.promised = view.promised;
  }

  /** Called when the member's process exits. */
  onDeath(index: number): void {
    const track = this.#trackOf(index);
    const disk = this.#options.diskOf(index);
    track.onDeath(disk);
    this.#checkImage(track, disk);
    this.#forgetTruncated();
  }

  #checkImage(track: MemberTrack, disk: DiskRecord): void {
    const log = disk.lastLog(this.#group);
    track.statements.onImage(log);
    // Writes in flight when the last process died may have reached the disk. From now on they count as durable.
    for (const entry of log.entries.values()) this.#onHeld(track, entry, log);
  }

  #trackOf(index: number): MemberTrack {
    const track = this.#tracks[index];
    if (track === undefined) throw new Error(`no member ${index}`);
    return track;
  }

  #onBirth(track: MemberTrack, disk: DiskRecord, { view }: Step): void {
    track.onBirth(disk, this.#group);
    this.#checkImage(track, disk);
    demand(
      view.promised === track.promised,
      "I4 the promise never falls",
      () =>
        `${track.name} starts with ${formatBallot(view.promised)}, but its disk has ${formatBallot(track.promised)}`,
    );
    demand(
      view.chosen >= track.learned,
      "I15 the learned watermark never falls",
      () => `${track.name} starts at ${view.chosen}, but its disk has ${track.learned}`,
    );
  }

  #onReceived(track: MemberTrack, from: NodeId, message: Message): void {
    const sender = this.#trackOf(from - 1);
    const log = (): LogImage => this.#options.diskOf(from - 1).lastLog(this.#group);
    if (message.kind === "promise") sender.statements.onPromise(message.ballot, log());
    else if (message.kind === "accepted") {
      sender.statements.onAccepted(message.ballot, message.slots, log());
      for (const at of message.slots) this.#acceptances.onAccepted(from, at, message.ballot);
    } else if (message.kind === "read-index") {
      // A request that doubles as a vote is valid as of when it was sent. The sender's own floor checks that.
      track.floors.set(
        `${from}/${message.id}`,
        message.ballot === undefined ? this.#learnedMax : track.learned,
      );
    }
  }

  #onSent(track: MemberTrack, sent: { disk: DiskRecord; to: readonly NodeId[]; message: Message }): void {
    const { message } = sent;
    switch (message.kind) {
      case "accept":
        this.#onProposed(track, message);
        return;
      case "prepare":
        demand(
          sent.disk.lastLog(this.#group).summary.promised >= message.ballot,
          "I8 a round is on disk before it is used",
          () => `${track.name} prepares ${formatBallot(message.ballot)}`,
        );
        return;
      case "accepted":
        track.statements.onAccepted(message.ballot, message.slots, sent.disk.lastLog(this.#group));
        return;
      case "read-index-reply":
        for (const asker of sent.to) this.#onReadIndex(track, `${asker}/${message.id}`, message.index);
        return;
      default:
        return;
    }
  }

  /** I19: installing a snapshot advances the learned watermark and changes nothing else. */
  #onInstall(track: MemberTrack, { watermark }: Extract<Step["input"], { kind: "install" }>): void {
    demand(
      watermark <= this.#learnedMax,
      "I18 a snapshot holds only chosen slots",
      () => `${track.name} installs a state at ${watermark}, but no member has learned that far`,
    );
    if (watermark > track.learned) track.learned = watermark;
    for (const at of track.held.keys()) if (at < watermark) track.held.delete(at);
  }

  #onWrite(track: MemberTrack, disk: DiskRecord, write: Write): void {
    // A leader that is the only voter sends no Accept: this write is its proposal.
    if (write.kind === "entry" && !write.entry.chosen && nodeOf(write.entry.ballot) === track.id) {
      this.#onProposed(track, write.entry);
    }
    if (write.kind !== "truncate") return;
    const watermark = disk.stateWatermarks.get(this.#group) ?? slot(1);
    demand(
      watermark >= write.below,
      "I17 truncation never passes the node's state",
      () => `${track.name} truncates below ${write.below}, but its state is at ${watermark}`,
    );
  }

  #onProposed(track: MemberTrack, seen: ProposalSeen): void {
    const { ballot, slot: at, value } = seen;
    const barrier = this.#barriers.get(ballot) ?? slot(0);
    demand(
      at <= barrier || barrier < track.learned,
      "I10 nothing is proposed above an open membership entry",
      () =>
        `${track.name} proposes in slot ${at} at ${formatBallot(ballot)}, while its membership entry in slot ${barrier} is open`,
    );
    if (value.kind === "membership" && at > barrier) this.#barriers.set(ballot, at);
    this.#acceptances.onProposed(seen, () => this.#promisedBy(ballot));
  }

  /**
   * I11: the slots below a slot determine the membership that a member uses for it. I12: a change ends before the next
   * one begins.
   */
  #checkMembership(track: MemberTrack, { effects, view }: Step): void {
    const { epoch } = this.#governing.membershipAt(view.chosen);
    demand(
      view.epoch === epoch,
      "I11 one membership per slot",
      () => `${track.name} is in epoch ${view.epoch} at watermark ${view.chosen}; expected ${epoch}`,
    );
    for (const notice of effects.notices) {
      if (notice.kind !== "membership-settled") continue;
      demand(
        this.#governing.isQuorumOf(notice.epoch, (node) => this.#epochOnDisk(node) >= notice.epoch),
        "I12 a change is settled once a majority has it on disk",
        () => `${track.name} reports epoch ${notice.epoch} as settled`,
      );
    }
  }

  #epochOnDisk(node: NodeId): number {
    const { membership } = this.#options.diskOf(node - 1).lastLog(this.#group).summary;
    return membership?.membership.epoch ?? this.#options.genesis.epoch;
  }

  #onDurable(track: MemberTrack, sequence: number): void {
    for (const entry of track.takeDurable(sequence)) {
      if (!entry.chosen) this.#acceptances.onAccepted(track.id, entry.slot, entry.ballot);
    }
  }

  #onLearned(track: MemberTrack, step: Step, { slot: at, value }: ChosenEntry): void {
    demand(
      at === track.learned,
      "I14 slots are learned without a gap",
      () => `${track.name} learns slot ${at} after ${track.learned}`,
    );
    const chosen = this.#acceptances.chosenAt(at);
    demand(
      chosen !== undefined,
      "I1 only chosen values are learned",
      () => `${track.name} learns slot ${at}, which no quorum has accepted`,
    );
    demand(
      equalValues(chosen, value),
      "I1 one value per slot",
      () => `${track.name} learns a different value in slot ${at}`,
    );
    // Every voter has accepted the bootstrap entry, so an Accept above it proves it chosen without a watermark.
    const isBootstrap = at === 1 && value.kind === "membership" && track.held.size > 1;
    if (!isBootstrap) this.#demandLearnable(track, step, at);
    track.learned = slot(at + 1);
    track.held.delete(at);
    if (at !== this.#learnedMax) return;
    this.#learnedMax = track.learned;
    this.#governing.onChosen(at, value);
    this.#options.onChosen?.(at, value, track.name);
  }

  /** I31: from a watermark, a member may learn only what it accepted at that leader's ballot. */
  #demandLearnable(track: MemberTrack, { input }: Step, at: Slot): void {
    if (input.kind !== "received") return;
    const { message } = input;
    if (message.kind !== "accept" && message.kind !== "heartbeat" && message.kind !== "hand-over") return;
    const held = track.held.get(at);
    demand(
      held !== undefined && (held.chosen || held.ballot === message.ballot),
      "I31 a watermark confirms only entries of its own ballot",
      () =>
        `${track.name} learns slot ${at} from ${formatBallot(message.ballot)} and holds ` +
        `${held === undefined ? "nothing" : formatBallot(held.ballot)} there`,
    );
  }

  #onReadIndex(track: MemberTrack, key: string, readAt: Slot | undefined): void {
    const floor = track.floors.get(key);
    track.floors.delete(key);
    if (floor === undefined || readAt === undefined) return;
    demand(
      readAt >= floor,
      "I28 no stale read index",
      () => `${track.name} returns index ${readAt} to a read that arrived when ${floor} was learned`,
    );
  }

  #demandOwnEntry(track: MemberTrack, ballot: Ballot): void {
    demand(
      this.#acceptances.hasChosen(ballot),
      "I30 a leader serves only after an entry of its own is chosen",
      () => `${track.name} serves at ${formatBallot(ballot)}, which has chosen nothing`,
    );
  }

  /** Checks an on-disk entry when a process starts or exits. */
  #onHeld(track: MemberTrack, entry: LogEntry, log: LogImage): void {
    if (entry.slot >= log.summary.learned) {
      if (!entry.chosen) this.#acceptances.onAccepted(track.id, entry.slot, entry.ballot);
      return;
    }
    if (track.verified.has(entry)) return;
    const chosen = this.#acceptances.chosenAt(entry.slot);
    demand(
      chosen === undefined || equalValues(chosen, entry.value),
      "I1 one value per slot",
      () => `the log of ${track.name} marks a different value as learned in slot ${entry.slot}`,
    );
    track.verified.add(entry);
  }

  #promisedBy(ballot: Ballot): MemberSet {
    let set: MemberSet = 0;
    for (const [index, { id }] of this.#tracks.entries()) {
      const { promised } = this.#options.diskOf(index).lastLog(this.#group).summary;
      if (promised >= ballot) set |= memberBit(id);
    }
    return set;
  }

  /** Discards the slots that every disk has truncated, since no message can refer to them again. */
  #forgetTruncated(): void {
    let floor = this.#learnedMax;
    for (const [index, { id }] of this.#tracks.entries()) {
      if (!this.isMember(id)) continue;
      const { firstKept } = this.#options.diskOf(index).lastLog(this.#group).summary;
      if (firstKept < floor) floor = firstKept;
    }
    this.#acceptances.forgetBelow(floor);
  }
}
