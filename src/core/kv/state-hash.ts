import { unreachable } from "../base/assert.ts";
import { crc32Within } from "../base/crc32.ts";
import { LEADER_POLICY } from "../base/leader-policy.ts";
import type { Crypto } from "../base/seams.ts";
import { encodeShape } from "../base/shape.ts";
import type { Principal } from "./access/principal.ts";
import { EXTENSION, extensionOf, ROLES } from "./access/principal.ts";
import { CLEARINGS } from "./clearings.ts";
import type { ChangeRecord } from "./history/change-record.ts";
import type { FastChange } from "./history/fast-puts.ts";
import { textBytes } from "./key-text.ts";
import { type MustPause, NEVER, type Pausable, runToEnd } from "./pausable.ts";
import type { ExecutedRecord, Row, SlotEffects, StoredOutcome } from "./slot-effects.ts";
import type { Expiry, Lease, MachineMeta } from "./state.ts";

/** Arrays up to this length are hashed directly. Longer ones are cheaper to checksum natively. */
const SHORT_BYTES_MAX = 64;
const WAITING_BYTES = 512;
const HIGH_BITS = 21;
const OUTCOME_KINDS: readonly StoredOutcome["kind"][] = ["result", "failure", "too-large"];

/**
 * The state hash: h(s+1) combines h(s) with all effects of slot s. Equal hashes at a watermark mean that all earlier
 * slots were applied identically, barring 53-bit collisions. This detects bugs, incompatible builds and memory
 * corruption, whereas the log digest only shows that the slots were the same. Once hashes diverge, they stay different.
 * The hash is not cryptographic.
 */
export class StateHash {
  readonly #crypto: Pick<Crypto, "crc32">;
  /** Buffers words, big-endian, so that one tight loop can hash many of them. */
  readonly #waiting = new DataView(new ArrayBuffer(WAITING_BYTES + SHORT_BYTES_MAX + 4));
  #length = 0;
  /** A copy of the last short array hashed, which is usually the same client id. */
  readonly #copy = new Uint8Array(new ArrayBuffer(SHORT_BYTES_MAX));
  readonly #copyView = new DataView(this.#copy.buffer);
  #copied: Uint8Array | undefined;
  #low = 0;
  #high = 0;
  /** Cached checksums of the owned shards and authors, which are large and rarely change. */
  readonly #sums = new WeakMap<Uint8Array, number>();

  constructor(crypto: Pick<Crypto, "crc32">) {
    this.#crypto = crypto;
  }

  /** The hash at the watermark `effects.slot + 1`, given the one at `effects.slot`: a safe integer. */
  extend(previous: number, effects: SlotEffects): number {
    return runToEnd(this.extending(previous, effects, NEVER));
  }

  /** No other hash may be computed during a pause. */
  *extending(
    previous: number,
    { slot, fast, rows, meta }: SlotEffects,
    mustPause: MustPause,
  ): Pausable<number> {
    this.#length = 0;
    this.#copied = undefined;
    this.#low = previous | 0;
    this.#high = Math.floor(previous / 2 ** 32);
    this.#double(slot);
    if (fast !== undefined) for (const change of fast.changes) this.#fastChange(fast.view, change);
    for (const row of rows) {
      this.#row(row);
      if (mustPause()) yield;
    }
    this.#copied = undefined;
    this.#meta(meta);
    this.#mix();
    const low = finish(this.#low);
    const high = finish(this.#high ^ low) >>> (32 - HIGH_BITS);
    return high * 2 ** 32 + (low >>> 0);
  }

  #row(row: Row): void {
    switch (row.table) {
      case "keys":
        if (row.isMoved)
          this.#event({
            key: row.key,
            record: row.record,
            revision: row.record?.modRevision ?? 0,
            previousRevision: 0,
          });
        return;
      case "tombstones":
        // These rows, and those of keys that did not move, follow from the slot's changes, which are hashed.
        return;
      case "events":
        for (const event of row.events) this.#event(event);
        return;
      case "executed":
        // Dropped rows are omitted, because nodes may drop them in different orders.
        for (const record of row.records ?? []) this.#executed(record);
        return;
      case "leases":
        this.#double(row.id);
        return this.#lease(row.lease);
      case "expiries":
        this.#bytes(row.key);
        return this.#expiry(row.expiry);
      case "principals":
        this.#text(row.id);
        return this.#principal(row.principal);
      case "audit":
      case "side":
        // The body contains human-readable text, which may differ between versions.
        this.#double(row.id);
        return this.#word(row.body === undefined ? 0 : 1);
      default:
        unreachable(row);
    }
  }

  #event(change: ChangeRecord): void {
    const { key, revision, previousRevision, record, wallMs, author, timeLeftMs, replacedExpiryMs } = change;
    this.#bytes(key);
    this.#double(revision);
    this.#double(previousRevision);
    if (wallMs !== undefined) this.#double(wallMs);
    if (author !== undefined) this.#double(author);
    if (timeLeftMs !== undefined) this.#double(timeLeftMs);
    if (replacedExpiryMs !== undefined) this.#double(replacedExpiryMs);
    if (record === undefined) return this.#word(0);
    this.#bytes(record.value);
    this.#double(record.createRevision);
    this.#double(record.version);
    this.#double(record.leaseId);
  }

  /** Like `#event`. */
  #fastChange(source: DataView, change: FastChange): void {
    const { keyStart, keyEnd, valueStart, end } = change.put;
    this.#word(keyEnd - keyStart);
    if (keyEnd - keyStart > SHORT_BYTES_MAX) this.#word(crc32Within(source, keyStart, keyEnd));
    else this.#short(source, keyStart, keyEnd);
    this.#double(change.modRevision);
    this.#double(change.previousRevision);
    if (change.wallMs > 0) {
      this.#double(change.wallMs);
      this.#double(change.author);
    }
    this.#word(end - valueStart);
    if (end - valueStart > SHORT_BYTES_MAX) this.#word(change.valueSum);
    else this.#short(source, valueStart, end);
    this.#double(change.createRevision);
    this.#double(change.version);
    this.#double(0);
  }

  #executed(record: ExecutedRecord): void {
    this.#bytes(record.client);
    this.#double(record.sequence);
    this.#double(record.acknowledged);
    if (typeof record.payloadHash === "number") this.#double(record.payloadHash);
    else this.#fingerprint(record.payloadHash);
    this.#double(record.keepUntilMs);
    this.#double(record.clientKeepUntilMs);
    const { outcome } = record;
    this.#word(OUTCOME_KINDS.indexOf(outcome.kind));
    if (outcome.kind === "failure") this.#text(outcome.failure.code);
    else this.#double(outcome.kind === "result" ? outcome.result.revision : outcome.revision);
  }

  #lease(lease: Lease | undefined): void {
    if (lease === undefined) return this.#word(0);
    this.#double(lease.ttlMs);
    this.#double(lease.expiresMs);
    this.#text(lease.owner ?? "");
    if (lease.wideLeaseId !== undefined) this.#text(lease.wideLeaseId);
  }

  #expiry(expiry: Expiry | undefined): void {
    if (expiry === undefined) return this.#word(0);
    this.#word(expiry.kind === "ttl" ? 1 : 2);
    this.#double(expiry.kind === "ttl" ? expiry.expiresMs : expiry.leaseId);
  }

  #principal(principal: Principal | undefined): void {
    if (principal === undefined) return this.#word(0);
    const { role, prefix, verifier, former, serial, creator, expires } = principal;
    this.#word(1 + ROLES.indexOf(role));
    this.#bytes(prefix);
    this.#bytes(verifier);
    if (serial !== undefined) this.#double(serial);
    const extension = extensionOf(principal);
    if (extension !== undefined) this.#bytes(encodeShape(EXTENSION, extension));
    if (creator !== undefined) this.#bytes(textBytes(creator));
    if (expires !== undefined) for (const ms of [expires.timeMs, expires.wallMs]) this.#double(ms);
    if (former === undefined) return this.#word(0);
    this.#bytes(former.verifier);
    this.#double(former.untilMs);
  }

  #meta(meta: MachineMeta): void {
    this.#double(meta.revision);
    this.#double(meta.timeMs);
    this.#double(meta.stampBallot);
    this.#double(meta.keyCount);
    this.#double(meta.expiryCount);
    this.#double(meta.leaseCount);
    this.#double(meta.lastLeaseId);
    this.#double(meta.principalCount);
    this.#double(meta.compacted);
    this.#double(meta.leaderLeaseMs);
    if (meta.clusterVersion !== undefined) this.#word(meta.clusterVersion);
    if (meta.floor !== undefined) this.#double(meta.floor);
    if (meta.wall !== undefined) {
      this.#double(meta.wall.sinceMs);
      this.#double(meta.wall.lastMs);
    }
    if (meta.authors !== undefined) this.#lasting(meta.authors);
    if (meta.sharding !== undefined) this.#lasting(meta.sharding);
    if (meta.clearings !== undefined) this.#bytes(encodeShape(CLEARINGS, meta.clearings));
    if (meta.leaderPolicy !== undefined) this.#bytes(encodeShape(LEADER_POLICY, meta.leaderPolicy));
  }

  #lasting(bytes: Uint8Array): void {
    const sum = this.#sums.get(bytes) ?? this.#crypto.crc32(bytes);
    this.#sums.set(bytes, sum);
    this.#word(sum);
  }

  #bytes(bytes: Uint8Array): void {
    this.#word(bytes.length);
    if (bytes.length > SHORT_BYTES_MAX) return this.#word(this.#crypto.crc32(bytes));
    if (bytes !== this.#copied) this.#copy.set(bytes);
    this.#copied = bytes;
    this.#short(this.#copyView, 0, bytes.length);
  }

  /** Little-endian words, with the last one zero-padded. */
  #short(source: DataView, start: number, end: number): void {
    const waiting = this.#waiting;
    let to = this.#length;
    let at = start;
    for (; at + 4 <= end; at += 4, to += 4) waiting.setInt32(to, source.getInt32(at, true));
    let last = 0;
    for (let back = end - 1; back >= at; back--) last = (last << 8) | source.getUint8(back);
    waiting.setInt32(to, last);
    this.#advance((end - start + 3) & ~3);
  }

  #text(text: string): void {
    this.#word(text.length);
    for (let at = 0; at < text.length; at++) this.#word(text.charCodeAt(at));
  }

  #fingerprint(text: string): void {
    for (let at = 0; at < text.length; at++) this.#waiting.setUint8(this.#length + at, text.charCodeAt(at));
    this.#advance(text.length);
  }

  #double(value: number): void {
    this.#waiting.setFloat64(this.#length, value);
    this.#advance(8);
  }

  #word(word: number): void {
    this.#waiting.setInt32(this.#length, word);
    this.#advance(4);
  }

  #advance(bytes: number): void {
    this.#length += bytes;
    if (this.#length >= WAITING_BYTES) this.#mix();
  }

  /** Two lanes of MurmurHash3 (public domain, A. Appleby), with constants of their own. */
  #mix(): void {
    const waiting = this.#waiting;
    let low = this.#low | 0;
    let high = this.#high | 0;
    for (let at = 0, end = this.#length; at < end; at += 4) {
      const word = waiting.getInt32(at);
      low ^= Math.imul(rotate(Math.imul(word, 0xcc9e2d51), 15), 0x1b873593);
      low = (Math.imul(rotate(low, 13), 5) + 0xe6546b64) | 0;
      high ^= Math.imul(rotate(Math.imul(word, 0x239b961b), 17), 0xab0e9789);
      high = (Math.imul(rotate(high, 19), 5) + 0x561ccd1b) | 0;
    }
    this.#low = low;
    this.#high = high;
    this.#length = 0;
  }
}

function rotate(word: number, bits: number): number {
  return (word << bits) | (word >>> (32 - bits));
}

function finish(value: number): number {
  let hash = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}

/** Formats a hash as 14 hexadecimal digits. */
export function formatStateHash(hash: number): string {
  return hash.toString(16).padStart(14, "0");
}
