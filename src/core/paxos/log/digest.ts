import type { Slot } from "../../base/ids.ts";
import type { Crypto } from "../../base/seams.ts";
import type { Value, ValueKind } from "../value.ts";

const KIND_CODES: Record<ValueKind, number> = { noop: 0, batch: 1, membership: 2, genesis: 3 };
const HEADER_BYTES = 17;

/**
 * The chain digest over chosen slots: d(s) = crc32(d(s-1), slot, kind, length, bytes), all integers little-endian.
 * Replicas with equal digests at a watermark hold the same values in the same order below it, apart from collisions of
 * a 32-bit sum. This detects bugs and memory corruption, but not tampering.
 */
export class ChainDigest {
  private readonly _crypto: Pick<Crypto, "crc32">;
  private readonly _header = new DataView(new ArrayBuffer(HEADER_BYTES));
  private readonly _headerBytes = new Uint8Array(this._header.buffer);

  constructor(crypto: Pick<Crypto, "crc32">) {
    this._crypto = crypto;
  }

  /** The digest at watermark `slot + 1`, given the one at `slot`. */
  extend(previous: number, slot: Slot, value: Value): number {
    this._header.setUint32(0, previous, true);
    this._header.setUint32(4, slot % 2 ** 32, true);
    this._header.setUint32(8, Math.floor(slot / 2 ** 32), true);
    this._header.setUint8(12, KIND_CODES[value.kind]);
    this._header.setUint32(13, value.bytes.length, true);
    return this._crypto.crc32(value.bytes, this._crypto.crc32(this._headerBytes));
  }
}

const RING_SIZE = 4096;

/** The digests at the last 4,096 watermarks, for comparison with members that are behind. */
export class DigestRing {
  private readonly _watermarks = new Float64Array(RING_SIZE).fill(-1);
  private readonly _digests = new Uint32Array(RING_SIZE);

  set(watermark: Slot, digest: number): void {
    const index = watermark % RING_SIZE;
    this._watermarks[index] = watermark;
    this._digests[index] = digest;
  }

  /** Undefined if the watermark is too old or has not been reached. */
  get(watermark: Slot): number | undefined {
    const index = watermark % RING_SIZE;
    return this._watermarks[index] === watermark ? this._digests[index] : undefined;
  }
}
