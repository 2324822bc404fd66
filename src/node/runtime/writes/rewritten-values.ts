import { SLOT_BYTES_MAX, VALUE_BYTES_MAX } from "../../../core/base/limits.ts";
import { type Operation, rewritesOf } from "../../../core/kv/command.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import { COPIES, sizesUpTo } from "../../../core/kv/operations/value-cost.ts";
import type { GroupBase } from "../replica/context.ts";
import type { Proposals } from "./proposals.ts";

interface Context extends Pick<GroupBase, "state"> {
  readonly proposals: Proposals;
}

/**
 * Estimates what a leader's appends and similar commands will store. Each writes its whole value to the history again, and a
 * chosen slot has to be applied, so a burst of small requests could otherwise fill every member's disk.
 */
export class RewrittenValues {
  readonly #context: Context;
  /** What the pending commands add to each value. Computed when an iteration first needs it. */
  #addedBytes: Map<string, number> | undefined;

  constructor(context: Context) {
    this.#context = context;
  }

  /**
   * By how much a command counts as larger than it is. That is half of the values that it rewrites, because they go only to
   * the state, and a command goes to the log too. Call it before the command is queued.
   */
  extraBytesOf(operation: Operation): number {
    const sizeOf = sizesUpTo(SLOT_BYTES_MAX / COPIES.written, this.#context.state.sizeOf);
    let bytes = 0;
    for (const { key, addedBytes } of rewritesOf(operation)) {
      this.#addedBytes ??= this.#pendingAdditions();
      const text = keyText(key);
      const added = this.#addedBytes.get(text) ?? 0;
      this.#addedBytes.set(text, added + addedBytes);
      bytes += Math.min(VALUE_BYTES_MAX, sizeOf(key) + added);
    }
    return Math.ceil(bytes / 2);
  }

  /** Call at the end of each iteration. */
  forget(): void {
    this.#addedBytes = undefined;
  }

  #pendingAdditions(): Map<string, number> {
    const additions = new Map<string, number>();
    for (const operation of this.#context.proposals.pending)
      for (const { key, addedBytes } of rewritesOf(operation)) {
        const text = keyText(key);
        additions.set(text, (additions.get(text) ?? 0) + addedBytes);
      }
    return additions;
  }
}
