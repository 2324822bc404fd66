import { broken, present } from "../../../core/base/assert.ts";
import type { Slot } from "../../../core/base/ids.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import type { MustPause, Pausable } from "../../../core/kv/pausable.ts";
import type { SlotEffects } from "../../../core/kv/slot-effects.ts";
import { StateHash } from "../../../core/kv/state-hash.ts";

/** The number of past hashes kept for comparison with lagging members. */
const KEPT = 4096;

/** The summary that members use to compare their states. */
export interface HashedState {
  readonly hash: number;
  /** The number of keys. */
  readonly keys: number;
}

/** State hashes at recent watermarks, going back at least to the on-disk state. */
export class StateHashes {
  readonly #hash: StateHash;
  #from = 0;
  /** One entry per watermark, starting at `#from`. */
  #hashes: number[] = [];
  #keys: number[] = [];

  constructor(crypto: Pick<Crypto, "crc32">) {
    this.#hash = new StateHash(crypto);
  }

  /** Resets to the on-disk state, which has this watermark. */
  begin(watermark: Slot, { hash, keys }: HashedState): void {
    this.#from = watermark;
    this.#hashes = [hash];
    this.#keys = [keys];
  }

  /** Call when the next slot has been applied. */
  *adding(effects: SlotEffects, mustPause: MustPause): Pausable<void> {
    const previous = this.at(effects.slot);
    if (previous === undefined) broken(`I18: the hash at ${effects.slot} is known`);
    const hash = yield* this.#hash.extending(previous.hash, effects, mustPause);
    this.#hashes.push(hash);
    this.#keys.push(effects.meta.keyCount);
  }

  /** The last watermark with a known hash: every slot below is applied. */
  get watermark(): Slot {
    return (this.#from + this.#hashes.length - 1) as Slot;
  }

  /** The hash at `watermark`. */
  get last(): number {
    return present(this.#hashes.at(-1), "the hash at the last watermark is always known");
  }

  /** Undefined if the watermark is too old or has not been reached. */
  at(watermark: Slot): HashedState | undefined {
    const hash = this.#hashes[watermark - this.#from];
    const keys = this.#keys[watermark - this.#from];
    return hash === undefined || keys === undefined ? undefined : { hash, keys };
  }

  /** Call when the on-disk state has reached this watermark. */
  drop(below: Slot): void {
    const from = Math.min(below, this.watermark - KEPT);
    if (from <= this.#from) return;
    this.#hashes.splice(0, from - this.#from);
    this.#keys.splice(0, from - this.#from);
    this.#from = from;
  }
}
