import { assert } from "../../base/assert.ts";
import { BALLOT_ZERO, type Ballot, type Slot } from "../../base/ids.ts";
import type { Crypto } from "../../base/seams.ts";
import type { Configuration } from "../membership/configuration.ts";
import { ChainDigest, DigestRing } from "./digest.ts";
import type { Log } from "./log.ts";
import type { LogEntry } from "./log-reader.ts";
import type { Outbox } from "../outbox.ts";
import { equalValues, type Value } from "../value.ts";

export interface LearnerDeps {
  readonly crypto: Pick<Crypto, "crc32">;
  readonly log: Log;
  readonly outbox: Outbox;
  readonly configuration: Configuration;
}

/**
 * Learns which values are chosen, one slot after the other: by counting votes (at the leader), by a leader's
 * watermark, or by fetching. Only the Learner moves the learned watermark and the chain digest.
 */
export class Learner {
  readonly #log: Log;
  readonly #outbox: Outbox;
  readonly #configuration: Configuration;
  readonly #chain: ChainDigest;
  readonly #ring = new DigestRing();
  #digest: number;
  #leaderBallot: Ballot = BALLOT_ZERO;
  #leaderChosen: Slot;

  constructor(deps: LearnerDeps, digest: number) {
    this.#log = deps.log;
    this.#outbox = deps.outbox;
    this.#configuration = deps.configuration;
    this.#chain = new ChainDigest(deps.crypto);
    this.#digest = digest;
    this.#leaderChosen = deps.log.learned;
    this.#ring.set(deps.log.learned, digest);
  }

  /** The chain digest at the learned watermark. */
  get digest(): number {
    return this.#digest;
  }

  /** Call when the leader of `ballot` says that every slot below `watermark` is chosen. */
  hearWatermark(ballot: Ballot, watermark: Slot): void {
    if (ballot < this.#leaderBallot) return;
    if (ballot > this.#leaderBallot) {
      this.#leaderBallot = ballot;
      this.#leaderChosen = watermark;
    } else if (watermark > this.#leaderChosen) {
      this.#leaderChosen = watermark;
    }
    this.advance();
  }

  /**
   * Learns by the leader's watermark, but only entries accepted at that leader's own ballot. An entry
   * accepted at another ballot may hold a value that lost, so its slot has to be fetched (I31).
   */
  advance(): void {
    while (this.#log.learned < this.#leaderChosen) {
      const entry = this.#log.entry(this.#log.learned);
      if (entry === undefined || (entry.ballot !== this.#leaderBallot && !entry.chosen)) return;
      this.#conclude(entry.value);
    }
  }

  /**
   * Concludes from an entry above the founding entry that the latter is chosen: nothing is proposed above it
   * before every voter has accepted it. Without this rule a node that missed the decision would wait for all
   * founders once more.
   */
  concludeFounding(): void {
    const { learned, end } = this.#log;
    if (this.#configuration.isFounded || end <= learned + 1) return;
    const held = this.#log.entry(learned);
    if (held?.value.kind === "membership") this.#conclude(held.value);
  }

  /**
   * Learns that `value` is chosen in the slot at the watermark. If this node holds an equal value it keeps
   * that object, so that its proposer recognises it. Otherwise it stores the entry, marked as chosen.
   */
  learn(slot: Slot, value: Value): void {
    assert(slot === this.#log.learned, "I14: slots are learned one by one");
    const held = this.#log.entry(slot);
    if (held !== undefined && equalValues(held.value, value)) {
      this.#conclude(held.value);
      return;
    }
    this.#store({ slot, ballot: held?.ballot ?? BALLOT_ZERO, value, chosen: true });
    this.#conclude(value);
  }

  /**
   * Call when the state covers every slot below `watermark`, where the chain has `digest`. The learned
   * watermark never falls by this (I19).
   */
  install(watermark: Slot, digest: number): void {
    assert(!this.contradicts(watermark, digest), "I2: the installed state's digest differs from ours");
    const isAhead = watermark > this.#log.learned;
    this.#log.install(watermark);
    if (!isAhead) return;
    this.#digest = digest;
    this.#ring.set(watermark, digest);
    this.advance();
  }

  /** Puts a fetched value back into a damaged slot below the watermark. */
  heal(slot: Slot, value: Value): void {
    assert(slot < this.#log.learned && this.#log.isDamaged(slot), "I32: only a damaged slot is healed");
    this.#store({ slot, ballot: BALLOT_ZERO, value, chosen: true });
  }

  /**
   * Whether another node's digest at `watermark` contradicts this node's (I2). Without an own digest there is
   * no contradiction.
   */
  contradicts(watermark: Slot, digest: number): boolean {
    return (this.digestAt(watermark) ?? digest) !== digest;
  }

  /** Undefined unless this process has lately passed the watermark. */
  digestAt(watermark: Slot): number | undefined {
    return this.#ring.get(watermark);
  }

  #store(entry: LogEntry): void {
    this.#log.store(entry, this.#outbox.sequence);
    this.#outbox.writeEntry(entry);
  }

  #conclude(value: Value): void {
    const slot = this.#log.learned;
    this.#digest = this.#chain.extend(this.#digest, slot, value);
    this.#log.advance();
    this.#ring.set(this.#log.learned, this.#digest);
    this.#outbox.choose(slot, value);
    this.#outbox.writeLearned(this.#log.learned, this.#digest);
    if (value.kind === "membership" || !this.#configuration.isFounded)
      this.#configuration.onLearned(slot, value);
    assert(this.#log.learned === slot + 1, "I15: the watermark rises by one");
  }
}
