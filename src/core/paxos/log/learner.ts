import { assert } from "../../base/assert.ts";
import { BALLOT_ZERO, type Ballot, type NodeId, nodeOf, type Slot } from "../../base/ids.ts";
import type { Crypto } from "../../base/seams.ts";
import type { Configuration } from "../membership/configuration.ts";
import type { AcceptedMessage } from "../messages.ts";
import type { Outbox } from "../outbox.ts";
import { equalValues, type Value } from "../value.ts";
import { ChainDigest, DigestRing } from "./digest.ts";
import type { Log } from "./log.ts";
import type { LogEntry } from "./log-reader.ts";

/**
 * Once a gap is closed, the disk may hold a long run of entries that can be learned. One tick reads this many bytes of
 * them, and counts each entry as at least a minimum size, so that the node continues voting meanwhile.
 */
const READ_BYTES_PER_TICK = 2 * 1024 * 1024;
const READ_BYTES_MIN = 8 * 1024;

/** A leader has its entries below `end` on disk, and proposed them under the membership of `epoch`. */
interface SharedVote {
  readonly end: number;
  readonly epoch: number;
}

export interface LearnerDeps {
  readonly self: NodeId;
  readonly crypto: Pick<Crypto, "crc32">;
  readonly log: Log;
  readonly outbox: Outbox;
  readonly configuration: Configuration;
}

/**
 * Learns chosen values in slot order: by counting votes, from a leader's watermark, or by fetching. A follower counts two
 * votes: the one that its leader has shared, and its own. Only the Learner advances the learned watermark and the chain digest.
 */
export class Learner {
  private readonly _self: NodeId;
  private readonly _log: Log;
  private readonly _outbox: Outbox;
  private readonly _configuration: Configuration;
  private readonly _chain: ChainDigest;
  private readonly _ring = new DigestRing();
  /** Covers exactly the slots below the learned watermark, so the two always change together (I2). */
  private _digest: number;
  /** The highest ballot that has announced a watermark to this process. */
  private _leaderBallot: Ballot = BALLOT_ZERO;
  /** The highest watermark of `_leaderBallot`. A new ballot replaces it, even with a lower one (I31). */
  private _leaderChosen: Slot;
  /** The furthest vote of `_leaderBallot`. A new ballot clears it (I54). */
  private _leaderVote: SharedVote | undefined;
  /** Bytes that were read from disk and learned since the last tick. At most one entry above the limit. */
  private _readBytes = 0;

  constructor(deps: LearnerDeps, digest: number) {
    this._self = deps.self;
    this._log = deps.log;
    this._outbox = deps.outbox;
    this._configuration = deps.configuration;
    this._chain = new ChainDigest(deps.crypto);
    this._digest = digest;
    this._leaderChosen = deps.log.learned;
    this._ring.set(deps.log.learned, digest);
  }

  /** The chain digest at the learned watermark. */
  get digest(): number {
    return this._digest;
  }

  /** Call when the leader at `ballot` announces that all slots below `watermark` are chosen. */
  hearWatermark(ballot: Ballot, watermark: Slot): void {
    if (ballot < this._leaderBallot) return;
    if (ballot > this._leaderBallot) {
      this._leaderBallot = ballot;
      this._leaderVote = undefined;
      this._leaderChosen = watermark;
    } else if (watermark > this._leaderChosen) {
      this._leaderChosen = watermark;
    }
    this.advance();
  }

  /** Call when a leader shares its own vote. */
  hearVote({ ballot, slots, progress }: AcceptedMessage): void {
    this.hearWatermark(ballot, progress.learned);
    const end = progress.learned + slots.length;
    if (ballot !== this._leaderBallot || end <= (this._leaderVote?.end ?? 0)) return;
    this._leaderVote = { end, epoch: progress.epoch };
    this.advance();
  }

  /**
   * Learns entries that are below the leader's watermark or have a quorum of votes, provided that they were accepted at the
   * leader's ballot. An entry accepted at another ballot may hold a value that lost, so its slot has to be fetched (I31).
   */
  advance(): void {
    while (this._log.learned < this._leaderChosen || this._hasQuorum(this._log.learned)) {
      const isOnDisk = !this._log.isInMemory(this._log.learned);
      if (isOnDisk && this._readBytes >= READ_BYTES_PER_TICK) return;
      const entry = this._log.entry(this._log.learned);
      if (entry === undefined || (entry.ballot !== this._leaderBallot && !entry.chosen)) return;
      if (isOnDisk) this._readBytes += Math.max(entry.value.bytes.length, READ_BYTES_MIN);
      this._conclude(entry.value);
    }
  }

  onTick(): void {
    const wasInterrupted = this._readBytes >= READ_BYTES_PER_TICK;
    this._readBytes = 0;
    if (wasInterrupted) this.advance();
  }

  /**
   * Infers that the bootstrap entry is chosen if a later entry exists, since none is proposed until every voter has
   * accepted it. Without this rule a node that missed the decision would wait for all initial members once more.
   */
  concludeFounding(): void {
    const { learned, end } = this._log;
    if (this._configuration.isFounded || end <= learned + 1) return;
    const held = this._log.entry(learned);
    if (held?.value.kind === "membership") this._conclude(held.value);
  }

  /**
   * Learns that `value` is chosen in the slot at the watermark. If this node holds an equal value it keeps
   * that object, so that its proposer recognizes it. Otherwise it stores the entry, marked as chosen.
   */
  learn(slot: Slot, value: Value): void {
    assert(slot === this._log.learned, "I14: slots are learned one by one");
    const held = this._log.entry(slot);
    if (held !== undefined && equalValues(held.value, value)) {
      this._conclude(held.value);
      return;
    }
    this._store({ slot, ballot: held?.ballot ?? BALLOT_ZERO, value, chosen: true });
    this._conclude(value);
  }

  /**
   * Call when the state covers every slot below `watermark`, where the chain has `digest`. The learned
   * watermark never decreases as a result (I19).
   */
  install(watermark: Slot, digest: number): void {
    assert(!this.contradicts(watermark, digest), "I2: the installed state's digest differs from ours");
    const isAhead = watermark > this._log.learned;
    this._log.install(watermark);
    if (!isAhead) return;
    this._digest = digest;
    this._ring.set(watermark, digest);
    this.advance();
  }

  /** Repairs a damaged slot below the watermark with a fetched value. */
  heal(slot: Slot, value: Value): void {
    assert(slot < this._log.learned && this._log.isDamaged(slot), "I32: only a damaged slot is healed");
    this._store({ slot, ballot: BALLOT_ZERO, value, chosen: true });
  }

  /**
   * Whether another node's digest at `watermark` contradicts this node's (I2). False if the local digest is unknown.
   */
  contradicts(watermark: Slot, digest: number): boolean {
    return (this.digestAt(watermark) ?? digest) !== digest;
  }

  /** Undefined unless this process has recently passed the watermark. */
  digestAt(watermark: Slot): number | undefined {
    return this._ring.get(watermark);
  }

  /** Whether the leader's vote and this node's entry, if that has the same ballot, choose the slot at the watermark (I54). */
  private _hasQuorum(slot: Slot): boolean {
    const vote = this._leaderVote;
    if (vote === undefined || slot >= vote.end || !this._log.isDurable(slot)) return false;
    const { epoch, quorum } = this._configuration;
    return vote.epoch === epoch && quorum.isQuorumOfTwo(nodeOf(this._leaderBallot), this._self);
  }

  private _store(entry: LogEntry): void {
    this._log.store(entry, this._outbox.sequence);
    this._outbox.writeEntry(entry);
  }

  private _conclude(value: Value): void {
    const slot = this._log.learned;
    this._digest = this._chain.extend(this._digest, slot, value);
    this._log.advance();
    this._ring.set(this._log.learned, this._digest);
    this._outbox.choose(slot, value);
    this._outbox.writeLearned(this._log.learned, this._digest);
    if (value.kind === "membership" || !this._configuration.isFounded)
      this._configuration.onLearned(slot, value);
    assert(this._log.learned === slot + 1, "I15: the watermark rises by one");
  }
}
