import { present, unreachable } from "../../core/base/assert.ts";
import {
  BALLOT_ZERO,
  formatBallot,
  type NodeId,
  nodeOf,
  ROOT_GROUP,
  type Slot,
  slot,
} from "../../core/base/ids.ts";
import { ELECTION_TIMEOUT_MS_MIN, LEASE_MS_MAX } from "../../core/base/limits.ts";
import type { Crypto, Random } from "../../core/base/seams.ts";
import type { Effects, Envelope, Input, Write } from "../../core/paxos/effects.ts";
import type { RecoveredLog } from "../../core/paxos/log/log-reader.ts";
import { SlotSet } from "../../core/paxos/log/slot-set.ts";
import type { Membership } from "../../core/paxos/membership/membership.ts";
import type { Message, PreVoteMessage, PromiseMessage } from "../../core/paxos/messages.ts";
import { Replica } from "../../core/paxos/replica.ts";
import { MEMBERSHIP_CODEC } from "../../core/wire/members/membership-codec.ts";
import type { StepObserver } from "../../node/runtime/base/step.ts";
import { recoveredLog } from "../../node/storage/log/log-group.ts";
import type { LogImage } from "../oracles/log-image.ts";
import { hasCountedVotes } from "../oracles/protocol/counted-votes.ts";
import { votersOf } from "../oracles/protocol/governing-history.ts";
import { ascending } from "../oracles/state-rows.ts";
import { demandRule } from "./broken-rule.ts";
import { diskAtStart } from "./disk-at-start.ts";
import type { Fact, FactTable } from "./fact.ts";
import { MemberRules } from "./member-rules.ts";
import type { MessageTable } from "./message-table.ts";
import { messageText, valueText, writeText } from "./message-text.ts";
import { describeGraph } from "./object-graph.ts";
import { changedBy, type MemberEvent, type Scenario, type ScenarioChange } from "./scenario.ts";

/** The largest clock advance that is not detected as a process pause. */
const STRIDE_MS = 150;
/** Enough clock advances to exceed the longest election timeout, including backoff. */
const STRIDES_MAX = 16;
const BEAT_MS = 50;

export interface SearchContext {
  readonly crypto: Pick<Crypto, "crc32">;
  readonly scenario: Scenario;
  readonly membership: Membership;
  readonly messages: MessageTable;
  readonly facts: FactTable;
}

interface Queued {
  readonly sequence: number;
  readonly urgent: boolean;
  readonly writes: readonly Write[];
  readonly after: readonly Envelope[];
}

/** Per-member counts of the events that the scenario limits. */
export interface Counts {
  stand: number;
  beat: number;
  propose: number;
  read: number;
  handOver: number;
  lease: number;
  crashes: number;
  damages: number;
  ballots: number;
  /** The scenario indexes of the membership changes that this member has started. */
  changes: number[];
}

/** Called for every event. `line` builds the text lazily. */
export type Note = (line: () => string) => void;

/**
 * Thrown when the process dies before a write. It passes through the protocol's callers, never through the
 * protocol.
 */
class Died extends Error {}

/**
 * Runs one member through a list of events. The member is a real replica with a disk in memory, and its rules are
 * checked at each step.
 */
export class MemberRun {
  readonly id: NodeId;
  /** The ids of the messages sent. */
  readonly sent = new Set<number>();
  readonly facts = new Set<number>();
  readonly counts: Counts = {
    stand: 0,
    beat: 0,
    propose: 0,
    read: 0,
    handOver: 0,
    lease: 0,
    crashes: 0,
    damages: 0,
    ballots: 0,
    changes: [],
  };
  /** The number of writes that completed during the last event. */
  commits = 0;
  /** Whether the member has learned a slot as a follower by counting votes, during the last event. */
  hasCounted = false;
  /** Called after each step of the replica, before its rules are checked. */
  onStep: StepObserver | undefined;
  readonly #context: SearchContext;
  readonly #disk: LogImage;
  #rules: MemberRules;
  readonly #note: Note;
  #replica: Replica;
  #nowMs = 0;
  #queue: Queued[] = [];
  #diesAt = -1;

  /** `note` is called for every event. */
  constructor(id: NodeId, context: SearchContext, note: Note = () => undefined) {
    this.id = id;
    this.#context = context;
    this.#note = note;
    const { disk, facts } = diskAtStart(id, context.scenario);
    this.#disk = disk;
    for (const fact of facts) this.#learnFact(fact);
    this.#rules = new MemberRules(this.#disk, () => this.#voters);
    this.#replica = this.#boot();
  }

  get hasQueue(): boolean {
    return this.#queue.length > 0;
  }

  get canPropose(): boolean {
    return this.#replica.canPropose(8);
  }

  get isServing(): boolean {
    return this.#replica.view(this.#nowMs).serving;
  }

  /** Whether the member is the leader and may start this change. */
  canChange(change: ScenarioChange): boolean {
    return this.#replica.changeRefusal(changedBy(this.#replica.membership, change)) === undefined;
  }

  /** Slots whose records a crash could destroy, ascending. */
  get slotsOnDisk(): readonly Slot[] {
    return [...this.#disk.entries.keys()].sort((left, right) => left - right);
  }

  /** Serializes the full state for equality checks: replica, disk, pending writes, sent messages and counters. */
  describe(): string {
    const { summary, entries, damaged } = this.#disk;
    const listed = (numbers: Iterable<number>) => [...numbers].sort((left, right) => left - right).join();
    return describeGraph([
      this.#replica,
      { summary, rows: ascending(entries), damaged: listed(damaged) },
      this.#queue,
      this.#rules.outstanding,
      [this.#nowMs, listed(this.sent), listed(this.facts), this.counts],
    ]);
  }

  /** @throws BrokenRule or the protocol's AssertionError */
  perform(event: MemberEvent): void {
    this.commits = 0;
    this.hasCounted = false;
    switch (event.kind) {
      case "deliver":
        return this.#deliver(event.message);
      case "stand":
        this.counts.stand++;
        return this.#stand();
      case "beat":
        this.counts.beat++;
        this.#nowMs += BEAT_MS;
        this.#give({ kind: "tick" });
        return;
      case "propose":
        this.counts.propose++;
        this.#propose();
        return;
      case "read":
        this.counts.read++;
        this.#rules.onRead(this.counts.read, event.least);
        this.#give({ kind: "read", id: this.counts.read });
        return;
      case "change":
        return this.#change(event.change);
      case "hand-over":
        this.counts.handOver++;
        this.#give({ kind: "hand-over", to: event.to });
        return;
      case "lease":
        this.counts.lease++;
        this.#note(() => "turns the leader lease on");
        this.#give({ kind: "lease", leaseMs: LEASE_MS_MAX });
        return;
      case "disk":
        return this.#commitOldest();
      case "restart":
        return this.#restart(event.damaged);
      case "torn":
        return this.#tear(event.event, event.write);
      default:
        return unreachable(event);
    }
  }

  /**
   * @throws BrokenRule when a crash now would lose what this member has said, or could not be recovered from
   */
  checkDisk(): void {
    const { summary, entries, damaged } = this.#disk;
    const { promised, acceptedMax } = this.#boot().view(this.#nowMs);
    demandRule(
      promised === summary.promised && acceptedMax === summary.acceptedMax,
      "I8",
      () => "a restarted replica has other ballots than its disk",
    );
    for (const id of this.facts) {
      const fact = this.#context.facts.fact(id);
      if (fact.kind === "promised") {
        demandRule(
          summary.promised >= fact.ballot,
          "I8",
          () => `${formatBallot(fact.ballot)} was promised, but the disk has a lower promise`,
        );
      } else if (fact.kind === "accepted" && fact.slot >= summary.learned && !damaged.has(fact.slot)) {
        const held = entries.get(fact.slot)?.ballot ?? BALLOT_ZERO;
        demandRule(held >= fact.ballot, "I8", () => `slot ${fact.slot} was accepted, and is gone`);
      }
    }
  }

  #deliver(id: number): void {
    const { from, message } = this.#context.messages.at(id);
    this.#note(() => `<- n${from} ${messageText(message)}`);
    this.#give({ kind: "received", from, message });
  }

  /** Expires the election timeout in steps too small to be detected as a pause. Then all members grant the pre-vote. */
  #stand(): void {
    this.#note(() => "its election timeout expires");
    let preVote: PreVoteMessage | undefined;
    for (let stride = 0; preVote === undefined && stride < STRIDES_MAX; stride++) {
      this.#nowMs += STRIDE_MS;
      for (const { message } of this.#give({ kind: "tick" }).messages) {
        if (message.kind === "pre-vote") preVote = message;
      }
    }
    if (preVote === undefined || this.#context.scenario.preVotes === "real") return;
    for (const id of this.#voters) {
      if (id === this.id) continue;
      const { ballot } = preVote;
      const grant: Message = {
        kind: "pre-vote-reply",
        ballot,
        granted: true,
        promised: BALLOT_ZERO,
        learned: slot(1),
      };
      this.#give({ kind: "received", from: id, message: grant });
    }
  }

  get #voters(): readonly NodeId[] {
    return votersOf(this.#replica.membership);
  }

  #change(place: number): void {
    const change = present(this.#context.scenario.changes?.[place], "the scenario has this change");
    this.counts.changes.push(place);
    this.#note(() => `is asked to ${change.kind} n${change.member}`);
    this.#give({ kind: "change", membership: changedBy(this.#replica.membership, change) });
  }

  #propose(): void {
    const text = `v${this.id}${this.counts.propose}`;
    this.#note(() => `proposes ${text}`);
    const bytes = new TextEncoder().encode(text);
    this.#give({ kind: "propose", bytes, ...(this.#context.scenario.votes && { sharesVote: true }) });
  }

  #tear(event: MemberEvent, write: number): void {
    this.#diesAt = write;
    try {
      this.perform(event);
    } catch (error) {
      if (!(error instanceof Died)) throw error;
    }
    this.#diesAt = -1;
    this.#restart(undefined);
  }

  #restart(damaged: Slot | undefined): void {
    this.counts.crashes++;
    if (damaged !== undefined) {
      this.counts.damages++;
      if (this.#disk.entries.delete(damaged)) this.#disk.damaged.add(damaged);
    }
    this.#note(
      () =>
        `crashes and restarts${damaged === undefined ? "" : `; the record of slot ${damaged} is damaged`}`,
    );
    this.#queue = [];
    this.#rules = new MemberRules(this.#disk, () => this.#voters);
    this.#replica = this.#boot();
  }

  #boot(): Replica {
    const { crypto, membership } = this.#context;
    const codec = MEMBERSHIP_CODEC;
    const read = (at: Slot) => (this.#disk.damaged.has(at) ? "damaged" : this.#disk.entries.get(at));
    const random = constantRandom(this.counts.crashes);
    return new Replica(
      {
        self: this.id,
        electionTimeoutMs: ELECTION_TIMEOUT_MS_MIN,
        windowSlots: this.#context.scenario.windowSlots,
      },
      { random, crypto, codec, log: { read } },
      recovered(this.#disk, membership),
      this.#nowMs,
    );
  }

  #give(input: Input): Effects {
    const effects = this.#replica.step(input, this.#nowMs);
    const view = this.#replica.view(this.#nowMs);
    this.onStep?.({ group: ROOT_GROUP, nowMs: this.#nowMs, input, effects, view });
    this.hasCounted ||= hasCountedVotes({ input, effects, view });
    for (const { to, message } of effects.messages) for (const node of to) this.#send(node, message);
    this.#rules.onStep({ input, effects, view, entryAt: (at) => this.#replica.read(at) });
    for (const { slot: at, value } of effects.chosen) {
      this.#note(() => `learns s${at}=${valueText(value)}`);
      this.#learnFact({ kind: "learned", slot: at, value });
    }
    for (const { index } of effects.reads) this.#note(() => `a read gets ${index ?? "no index"}`);
    for (const notice of effects.notices) {
      if (notice.kind !== "membership-settled") continue;
      this.#note(() => `reports membership ${notice.epoch} as settled`);
      this.#learnFact({ kind: "settled", epoch: notice.epoch });
    }
    this.counts.ballots += effects.notices.filter(({ kind }) => kind === "became-candidate").length;
    const { writes, messagesAfterWrites: after, writeSequence: sequence, urgent } = effects;
    if (writes.length > 0 || after.length > 0) this.#queue.push({ sequence, urgent, writes, after });
    if (this.#context.scenario.disk === "slow") this.#releaseUnwritten();
    else while (this.#queue.some((queued) => queued.urgent)) this.#commit(this.#queue.length);
    return effects;
  }

  /** Sends the messages that do not depend on a pending write. */
  #releaseUnwritten(): void {
    while (this.#queue[0] !== undefined && this.#queue[0].writes.length === 0) this.#commit(1);
  }

  #commitOldest(): void {
    this.#note(() => "its disk write completes");
    this.#commit(1);
    this.#releaseUnwritten();
  }

  /** Writes the `count` oldest batches in one commit, and then sends the messages that waited for it. */
  #commit(count: number): void {
    const batch = this.#queue.slice(0, count);
    const writes = batch.flatMap((queued) => queued.writes);
    if (writes.length > 0) {
      if (this.#diesAt === this.commits) throw new Died();
      this.commits++;
    }
    this.#queue = this.#queue.slice(count);
    for (const write of writes) this.#note(() => `disk: ${writeText(write)}`);
    for (const queued of batch) if (queued.writes.length > 0) this.#disk.apply(queued.writes);
    for (const write of writes) this.#onWritten(write);
    for (const { after } of batch) for (const { to, message } of after) this.#send(to, message);
    const sequence = Math.max(...batch.map((queued) => queued.sequence));
    if (sequence > 0) this.#give({ kind: "durable", writeSequence: sequence });
  }

  #onWritten(write: Write): void {
    // A sole voter sends nothing, so its promises and proposals are inferred from its writes.
    const isAlone = this.#voters.length === 1;
    if (write.kind === "promised" && isAlone) this.#learnFact({ kind: "promised", ballot: write.ballot });
    if (write.kind === "entry") {
      const { slot: at, ballot, value, chosen } = write.entry;
      const isOwn = isAlone && nodeOf(ballot) === this.id && !chosen;
      if (isOwn) this.#learnFact({ kind: "proposed", slot: at, ballot, value });
      const fact: Fact = { kind: "accepted", slot: at, ballot, value };
      this.#learnFact(chosen ? { kind: "learned", slot: at, value } : fact);
    }
    if (write.kind === "membership") {
      this.#learnFact({ kind: "governed", epoch: write.membership.epoch });
    }
    if (write.kind === "learned") {
      this.#learnFact({ kind: "digest", watermark: write.watermark, digest: write.digest });
    }
  }

  #send(to: NodeId, message: Message): void {
    // `#stand` fakes the pre-vote responses.
    if (message.kind === "pre-vote" && this.#context.scenario.preVotes !== "real") return;
    const isLost = this.#isLost(to, message);
    this.#note(() => `-> n${to} ${messageText(message)}${isLost ? " (lost)" : ""}`);
    this.#rules.onSend(message, this.#replica.view(this.#nowMs).chosen);
    for (const fact of factsSaid(message, this.id)) this.#learnFact(fact);
    if (!isLost) this.sent.add(this.#context.messages.idOf(this.id, to, message));
  }

  /** Whether the scenario drops this message. */
  #isLost(to: NodeId, message: Message): boolean {
    const { lost, slots, promises } = this.#context.scenario;
    if (lost?.includes(message.kind) === true) return true;
    if (message.kind === "accept" && message.slot > slots) return true;
    return message.kind === "promise" && promises === "once" && this.#hasPromised(to, message);
  }

  #hasPromised(to: NodeId, { ballot, from }: PromiseMessage): boolean {
    for (const id of this.sent) {
      const sent = this.#context.messages.at(id);
      if (sent.to !== to || sent.message.kind !== "promise") continue;
      if (sent.message.ballot === ballot && sent.message.from === from) return true;
    }
    return false;
  }

  #learnFact(fact: Fact): void {
    this.facts.add(this.#context.facts.idOf(fact));
  }
}

/** The permanent facts that a message proves about its sender. */
function factsSaid(message: Message, self: NodeId): readonly Fact[] {
  switch (message.kind) {
    case "promise":
    case "prepare":
      return [{ kind: "promised", ballot: message.ballot }];
    case "accept": {
      const { slot: at, ballot, value } = message;
      return nodeOf(ballot) === self ? [{ kind: "proposed", slot: at, ballot, value }] : [];
    }
    case "hand-over":
      return [{ kind: "handed-over", ballot: message.ballot }];
    default:
      return [];
  }
}

/** A constant source of randomness: it gives the shortest timeouts, and ids that differ after each restart. */
function constantRandom(life: number): Random {
  return {
    below: (limit) => (limit > 65_536 ? life * 4096 : 0),
    bytes: (count) => new Uint8Array(count),
  };
}

function recovered({ summary, damaged }: LogImage, genesis: Membership): RecoveredLog {
  const membership = summary.membership ?? { since: slot(1), membership: genesis };
  return recoveredLog({ summary, membership, damaged: new SlotSet(damaged) });
}
