import { payloadKind } from "../../../src/core/wire/payload.ts";

/** Longer than any offer, shorter than any chunk but the last. */
const CHUNK_BYTES_MIN = 65_536;
const MIB = 2 ** 20;

/** When a node got the chunks of a snapshot. */
export class Arrivals {
  /** The time of the offer that preceded the first chunk. */
  sinceMs = Number.POSITIVE_INFINITY;
  untilMs = Number.NEGATIVE_INFINITY;
  #bytes = 0;

  onPayload(payload: Uint8Array): void {
    if (payloadKind(payload) !== "snapshot") return;
    const nowMs = Date.now();
    if (payload.length >= CHUNK_BYTES_MIN) {
      this.#bytes += payload.length;
      this.untilMs = nowMs;
    } else if (this.#bytes === 0) this.sinceMs = nowMs;
  }

  get mibPerSecond(): number {
    return this.#bytes === 0 ? 0 : (this.#bytes * 1000) / MIB / (this.untilMs - this.sinceMs);
  }
}
