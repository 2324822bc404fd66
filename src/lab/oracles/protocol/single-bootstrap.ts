import type { Slot } from "../../../core/base/ids.ts";
import { equalValues, type Value } from "../../../core/paxos/value.ts";
import { demand } from "../violation.ts";
import type { Learning } from "./slot-oracle.ts";

/**
 * Remembers the first value that any member learned in each slot, even if that member's disk is wiped later. This is
 * the only evidence when a cluster is bootstrapped a second time under the same id.
 */
export class SingleBootstrap {
  readonly #values = new Map<Slot, Value>();

  get hasBegun(): boolean {
    return this.#values.size > 0;
  }

  onLearned({ node, from, watermark, read }: Learning): void {
    for (let at = from; at < watermark; at = (at + 1) as Slot) {
      const entry = read(at);
      if (entry === undefined || entry === "damaged") continue;
      const known = this.#values.getOrInsertComputed(at, () => entry.value);
      demand(
        equalValues(known, entry.value),
        "I45 a cluster is founded once",
        () => `${node} learned a value in slot ${at} that differs from the one learned before`,
      );
    }
  }
}
