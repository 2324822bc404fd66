import { assert, broken } from "../../../core/base/assert.ts";
import { offsetSlot, type Slot } from "../../../core/base/ids.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { ChainDigest } from "../../../core/paxos/log/digest.ts";
import type { GoverningMembership, Membership } from "../../../core/paxos/membership/membership.ts";
import { isStep } from "../../../core/paxos/membership/membership-step.ts";
import type { Value } from "../../../core/paxos/value.ts";
import { MEMBERSHIP_CODEC } from "../../../core/wire/members/membership-codec.ts";
import type { MarkedBatch } from "../../storage/storage.ts";

/**
 * The chain digest and membership at every possible flush watermark, from the on-disk state to the last applied slot.
 */
export class FlushMarks {
  readonly #chain: ChainDigest;
  #from: Slot;
  /** One entry per watermark, starting at `#from`. */
  readonly #digests: number[];
  /** In ascending order. The first takes effect at `#from`. */
  #memberships: readonly GoverningMembership[];

  /** `recovered` describes the on-disk state. */
  constructor(
    crypto: Pick<Crypto, "crc32">,
    recovered: Pick<MarkedBatch, "watermark" | "digest" | "membership">,
  ) {
    const { watermark, digest, membership } = recovered;
    this.#chain = new ChainDigest(crypto);
    this.#from = watermark;
    this.#digests = [digest];
    this.#memberships = [{ since: watermark, membership }];
  }

  /** Call when the next slot has been applied. */
  add(slot: Slot, value: Value): void {
    assert(slot === this.#from + this.#digests.length - 1, "I2: the digest covers each slot once, in order");
    this.#digests.push(this.#chain.extend(this.#digestAt(slot), slot, value));
    if (value.kind !== "membership") return;
    const entry = MEMBERSHIP_CODEC.decode(value.bytes);
    assert(typeof entry !== "string", "I3: a chosen membership entry decodes");
    if (!isStep(this.#membershipAt(slot), entry)) return;
    this.#memberships = [...this.#memberships, { since: offsetSlot(slot, 1), membership: entry.membership }];
  }

  /** The digest and the membership after all slots below `watermark`. */
  at(watermark: Slot): Pick<MarkedBatch, "digest" | "membership"> {
    return { digest: this.#digestAt(watermark), membership: this.#membershipAt(watermark) };
  }

  /** Call when the on-disk state has reached this watermark. */
  drop(below: Slot): void {
    assert(below >= this.#from, "I18: the watermark of the state on disk never falls");
    this.#digests.splice(0, below - this.#from);
    this.#from = below;
    const first = this.#memberships.findLastIndex(({ since }) => since <= below);
    if (first > 0) this.#memberships = this.#memberships.slice(first);
  }

  #digestAt(watermark: Slot): number {
    const digest = this.#digests[watermark - this.#from];
    if (digest === undefined) broken(`I2: the digest at ${watermark} is known`);
    return digest;
  }

  #membershipAt(watermark: Slot): Membership {
    const governing = this.#memberships.findLast(({ since }) => since <= watermark);
    assert(governing !== undefined, "I11: a flush never ends before the previous one");
    return governing.membership;
  }
}
