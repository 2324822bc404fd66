import type { Random } from "../../core/base/seams.ts";

/** A deterministic, seeded random number generator. Source: Steele and others, SplitMix32. */
export class SeededRandom implements Random {
  #state: number;
  /** Shared with all forks. The salt is 0 until `diverge`. */
  #family = { salt: 0 };

  constructor(seed: number) {
    this.#state = seed >>> 0;
  }

  below(limit: number): number {
    return Math.floor(this.fraction() * limit);
  }

  /** Returns a number in [0, 1). */
  fraction(): number {
    this.#state = (this.#state + 0x9e3779b9) >>> 0;
    let mixed = this.#state ^ this.#family.salt;
    mixed = Math.imul(mixed ^ (mixed >>> 16), 0x21f0aaad);
    mixed = Math.imul(mixed ^ (mixed >>> 15), 0x735a2d97);
    return ((mixed ^ (mixed >>> 15)) >>> 0) / 2 ** 32;
  }

  /** An integer in [from, to]. */
  between(from: number, to: number): number {
    return from + this.below(to - from + 1);
  }

  isLucky(chance: number): boolean {
    return this.fraction() < chance;
  }

  pick<T>(items: readonly T[]): T {
    return items[this.below(items.length)] as T;
  }

  bytes(count: number): Uint8Array {
    return Uint8Array.from({ length: count }, () => this.below(256));
  }

  /** Forks an independent generator for one component, so that its draws do not affect the others. */
  fork(): SeededRandom {
    const fork = new SeededRandom(this.below(2 ** 32));
    fork.#family = this.#family;
    return fork;
  }

  /** Changes all further draws of this generator and of every generator related to it by `fork`. */
  diverge(variant: number): void {
    this.#family.salt = new SeededRandom(variant).between(1, 2 ** 30 - 1);
  }
}
