import { assert, broken } from "../../../core/base/assert.ts";
import { BALLOT_ZERO, type Ballot, offsetSlot, type Slot, slot } from "../../../core/base/ids.ts";
import type { LogEntry } from "../../../core/paxos/log/log-reader.ts";
import type { GoverningMembership } from "../../../core/paxos/membership/membership.ts";

/** A group's watermarks, updated by every batch. They never decrease, and `firstKept <= learned <= end`. */
export class LogSummary {
  promised: Ballot = BALLOT_ZERO;
  /** The highest ballot of any entry ever written. At most `promised` at the end of a batch (I6). */
  acceptedMax: Ballot = BALLOT_ZERO;
  firstKept: Slot = slot(1);
  /** Exclusive: every slot in [firstKept, learned) holds the chosen value. */
  learned: Slot = slot(1);
  /** The chain digest over the slots below `learned`. */
  digest = 0;
  /** One past the highest slot ever written. */
  end: Slot = slot(1);
  /** The membership after the slots below `learned`. Undefined while the genesis is in effect. */
  membership: GoverningMembership | undefined;

  onPromised(ballot: Ballot): void {
    assert(ballot >= this.promised, `I4: the promise would fall from ${this.promised} to ${ballot}`);
    this.promised = ballot;
  }

  onEntry(entry: LogEntry): void {
    if (entry.slot < this.firstKept)
      broken(`I16: slot ${entry.slot} is below the first kept ${this.firstKept}`);
    if (entry.ballot > this.acceptedMax) this.acceptedMax = entry.ballot;
    if (entry.slot >= this.end) this.end = offsetSlot(entry.slot, 1);
  }

  /** `holds` returns whether the log, including this batch, has an intact entry for the slot. */
  onLearned(watermark: Slot, digest: number, holds: (slot: Slot) => boolean): void {
    if (watermark < this.learned) broken(`I15: learned would fall from ${this.learned} to ${watermark}`);
    for (let at = this.learned; at < watermark; at = offsetSlot(at, 1)) {
      if (!holds(at)) broken(`I16: slot ${at} is learned but not in the log`);
    }
    this.learned = watermark;
    this.digest = digest;
  }

  /**
   * Call when installing a state that covers all slots below the watermark, whether or not this log has learned them.
   * The promise is unchanged (I19).
   */
  onInstall(watermark: Slot, digest: number): void {
    assert(watermark >= this.firstKept, `I16: a gap from an installed ${watermark} to ${this.firstKept}`);
    this.firstKept = watermark;
    if (watermark > this.learned) {
      this.learned = watermark;
      this.digest = digest;
    }
    if (watermark > this.end) this.end = watermark;
  }

  onTruncate(below: Slot): void {
    assert(below <= this.learned, `I17: truncation to ${below} would pass the learned ${this.learned}`);
    if (below > this.firstKept) this.firstKept = below;
  }

  onMembership({ since, membership }: GoverningMembership): void {
    const known = this.membership;
    assert(
      since > (known?.since ?? 1),
      `I11: a membership since ${since} would follow one since ${known?.since}`,
    );
    this.membership = { since, membership };
  }

  /** Call at the end of each batch. The next startup would refuse a summary that fails this check. */
  assertOrder(): void {
    assert(this.firstKept <= this.learned && this.learned <= this.end, "I16: first kept <= learned <= end");
  }

  /** Call at the end of each batch. A membership is in effect only once its entry is known to be chosen (I11). */
  assertMembership(): void {
    const since = this.membership?.since ?? 1;
    if (since > this.learned)
      broken(`I11: the membership since ${since} is ahead of the learned ${this.learned}`);
  }

  /**
   * Call at the end of each batch. This node must have promised the ballot of every entry that it accepted
   * (I6, I8).
   */
  assertAccepted(entry: LogEntry): void {
    if (entry.chosen) return;
    if (entry.ballot > this.promised)
      broken(`I6: slot ${entry.slot} is accepted at ${entry.ballot} above the promise ${this.promised}`);
  }

  copy(): LogSummary {
    return Object.assign(new LogSummary(), this);
  }
}
