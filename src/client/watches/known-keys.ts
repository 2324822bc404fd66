import { keyText } from "../../core/kv/key-text.ts";
import type { KeyChange } from "../replies.ts";
import type { Listing } from "./listing.ts";

/** Beyond this, the keys are forgotten, and the watch throws `compacted` like any other. */
const BYTES_MAX = 128 * 2 ** 20;
const ENTRY_BYTES = 64;
/** Bounds the cost of verifying a bulk delete. */
const LISTED_PER_DELETE_MAX = 100;

/**
 * The keys of a live copy. A large range delete takes effect at once but is reported in steps, and nothing marks the
 * first step. So after a bulk delete, the keys are compared with the store to see whether more steps will follow.
 */
export class KnownKeys {
  /** The last revision of each key; undefined once there are too many. */
  revisions: Map<string, number> | undefined = new Map();
  #bytes = 0;
  /** Keys that the store has deleted, and whose events are still to come. */
  #doomed = new Set<string>();
  /** The deletes since the last put or complete state. */
  #deletes = 0;
  #hasSeenStep = false;

  apply(change: KeyChange): void {
    const { revisions } = this;
    const name = keyText(change.key);
    this.#doomed.delete(name);
    if (revisions === undefined) return;
    const { size } = revisions;
    if (change.kind === "put") revisions.set(name, change.revision);
    else revisions.delete(name);
    this.#deletes = change.kind === "put" ? 0 : this.#deletes + 1;
    this.#hasSeenStep ||= change.kind === "delete" && change.effective !== undefined;
    this.#bytes += (revisions.size - size) * (change.key.length + ENTRY_BYTES);
    if (this.#bytes > BYTES_MAX) this.revisions = undefined;
  }

  /** Call when the keys have been compared with the store. */
  markVerified(): void {
    this.#deletes = 0;
    this.#hasSeenStep = false;
  }

  /** At the end of a revision: whether a range delete is reported only in part. `list` reads that revision. */
  async awaitsDeletes(list: () => Listing): Promise<boolean> {
    if (this.#doomed.size > 0) return true;
    const size = this.revisions?.size ?? 0;
    const isBulk = this.#deletes > 1 && this.#deletes * LISTED_PER_DELETE_MAX >= size;
    if (size > 0 && (isBulk || this.#hasSeenStep)) {
      const doomed = new Set(this.revisions?.keys());
      for await (const { key } of list()) doomed.delete(keyText(key));
      this.#doomed = doomed;
    }
    this.markVerified();
    return this.#doomed.size > 0;
  }
}
