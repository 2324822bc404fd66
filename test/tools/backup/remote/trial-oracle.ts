import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import type { Model } from "../trial-model.ts";

/** Knows every state of a cluster and its successors, in their true order, and which of them a restore may return. */
export class CopyOracle {
  readonly #states: { readonly model: Model; readonly acknowledgedMs: number }[] = [];
  /** The latest time that a clock has shown. Timestamps never decrease, so later changes may be dated this late. */
  #latestMs = 0;
  /** The index of the last state that was reported as copied. */
  #copied = 0;

  /** The index of the current state. */
  get current(): number {
    return this.#states.length - 1;
  }

  onClock(wallMs: number): void {
    this.#latestMs = Math.max(this.#latestMs, wallMs);
  }

  onChange(model: Model, wallMs: number): void {
    this.onClock(wallMs);
    this.#states.push({ model: structuredClone(model), acknowledgedMs: this.#latestMs });
  }

  /** Even if its time is wrong, a report covers the state `saved`, at which its backup began. */
  onCopied(untilMs: number, saved: number): void {
    const dated = this.#states.findLastIndex(({ acknowledgedMs }) => acknowledgedMs < untilMs);
    this.#copied = Math.max(this.#copied, saved, dated);
  }

  allows(restored: Model): boolean {
    return this.#withKeysOf(restored).some(({ principals }) =>
      isDeepStrictEqual(principals, restored.principals),
    );
  }

  /** Throws unless this is the last state that was reported as copied, or a later one. */
  check(restored: Model): void {
    assert.ok(this.#withKeysOf(restored).length > 0, "a restore has every write that was reported as copied");
    assert.ok(this.allows(restored), "a restore has the users of its time, and no revoked credential");
  }

  #withKeysOf({ keys }: Model): readonly Model[] {
    return this.#states
      .slice(this.#copied)
      .flatMap(({ model }) => (isDeepStrictEqual(model.keys, keys) ? model : []));
  }
}
