import { assert } from "../../base/assert.ts";

/** The memory that a link draws on. */
export type Budget = Pick<MemoryBudget, "take" | "giveBack">;

/** Bytes of memory that several links share. */
export class MemoryBudget {
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Returns false, and takes nothing, when too little is left. */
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
