import { keyText } from "../../core/kv/key-text.ts";
import type { KeyChange } from "../replies.ts";
import type { Listing } from "./listing.ts";

/** Above this size, key tracking stops and the watch throws `compacted` like a regular watch. */
const BYTES_MAX = 128 * 2 ** 20;
const ENTRY_BYTES = 64;

/**
 * The keys of a live copy. A large range delete takes effect at once but is reported in steps. So while one may be in
 * progress, the keys are compared with the store to see whether more steps will follow.
 */
export class KnownKeys {
  /** The last revision of each key; undefined once there are too many. */
  revisions: Map<string, number> | undefined = new Map();
  #bytes = 0;
  /** Deleted keys whose events have not been delivered yet. */
  #doomed = new Set<string>();
  /** Whether a range delete may have been in progress since the keys were last compared with the store. */
  needsVerifying = false;

  apply(change: KeyChange): void {
    const { revisions } = this;
    const name = keyText(change.key);
    this.#doomed.delete(name);
    if (revisions === undefined) return;
    const { size } = revisions;
    if (change.kind === "put") revisions.set(name, change.revision);
    else revisions.delete(name);
    // Nodes before 0.9.0 give no other indication.
    this.needsVerifying ||= change.kind === "delete" && change.effective !== undefined;
    this.#bytes += (revisions.size - size) * (change.key.length + ENTRY_BYTES);
    if (this.#bytes > BYTES_MAX) this.revisions = undefined;
  }

  /** Whether a range delete is only partially reported at the end of a revision. `list` reads that revision. */
  async awaitsDeletes(list: () => Listing): Promise<boolean> {
    if (this.#doomed.size > 0) return true;
    if (this.needsVerifying && this.revisions?.size) {
      const doomed = new Set(this.revisions?.keys());
      for await (const { key } of list()) doomed.delete(keyText(key));
      this.#doomed = doomed;
    }
    this.needsVerifying = false;
    return this.#doomed.size > 0;
  }
}
