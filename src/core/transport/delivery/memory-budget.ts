import { assert } from "../../base/assert.ts";

/** A link's memory budget. */
export type Budget = Pick<MemoryBudget, "take" | "giveBack">;

/** A memory budget shared by several links. */
export class MemoryBudget {
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Returns false without reserving anything if the budget is insufficient. */
  take(bytes: number): boolean {
    if (this.#bytes + bytes > this.#bytesMax) return false;
    this.#bytes += bytes;
    return true;
  }

  giveBack(bytes: number): void {
    this.#bytes -= bytes;
    assert(this.#bytes >= 0, "released bytes never exceed reserved bytes");
  }
}
