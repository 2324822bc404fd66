// Limits the memory that leases and expiring keys take on each node, in all of its groups. The leader decides, so that the
// limit is no part of replay, and a store that is above it still opens. Pending writes count, or a burst would overshoot it.

import { type Failure, failure } from "../../../core/base/errors.ts";
import { EXPIRIES_BYTES_MAX, EXPIRIES_MAX, SHORT_NAME_BYTES } from "../../../core/base/limits.ts";
import { expiringKeys, invalidReason } from "../../../core/kv/command.ts";
import type { Group } from "../groups/group.ts";
import type { NodeBase } from "../replica/context.ts";
import { type EncodedCommand, isExecuted } from "../writes/encoded-command.ts";
import type { MemoryLevels } from "../writes/memory-levels.ts";

const FULL = `leases and expiring keys are at their limit (${EXPIRIES_MAX} per node, or fewer if names exceed ${SHORT_NAME_BYTES} bytes)`;
/** The alarm stays until the level is well below the limit, because new entries replace those that expire. */
const ALARM_PART = 7 / 8;

interface Context extends Pick<NodeBase, "alarms" | "clock" | "options" | "roster"> {
  readonly expiryLevels: MemoryLevels;
}

/** Decides at a leader whether there is memory for the leases and expiring keys that a write adds. */
export class ExpiryBudget {
  readonly #context: Context;
  readonly #groups: { readonly all: readonly Group[] };
  readonly #bytesMax: number;

  constructor(context: Context, groups: { readonly all: readonly Group[] }) {
    this.#context = context;
    this.#groups = groups;
    this.#bytesMax = context.options.expiriesBytesMax ?? EXPIRIES_BYTES_MAX;
  }

  tick(): void {
    const { expiryLevels, roster, clock, alarms } = this.#context;
    const { all } = this.#groups;
    const level = heldBytes(all) / this.#bytesMax;
    // A node with one group holds only what its leader knows better, so its lag must not block writes.
    expiryLevels.own = all.length > 1 ? level : 0;
    if (Math.max(level, expiryLevels.fullest(roster.members, clock.nowMs())) < ALARM_PART)
      alarms.clear("expiries_full");
  }

  /** Returns the bytes that a write may add to the table, or the reason to refuse it. */
  admit(group: Group, write: EncodedCommand): number | Failure {
    const { operation } = write.command;
    const addedBytes = group.state.machine.expiries.growthBy(expiringKeys(operation));
    if (addedBytes === 0) return 0;
    const { expiryLevels, alarms } = this.#context;
    const { all } = this.#groups;
    // An idle group hears no reports, so a member's last one holds for as long as it is connected.
    const { groupRoster, peers } = group.context;
    const level = expiryLevels.fullest(
      groupRoster.members.filter(({ id }) => peers.linkTo(id) !== undefined),
    );
    const bytes = Math.max(heldBytes(all), Math.floor(level * this.#bytesMax));
    const pendingBytes = all.reduce((sum, { context }) => sum + context.proposals.expiryBytes, 0);
    if (bytes + pendingBytes + addedBytes <= this.#bytesMax) return addedBytes;
    // A retry adds nothing, and its client needs the answer. An invalid request must not be retried.
    if (isExecuted(write, group.state.machine) || invalidReason(operation) !== undefined) return 0;
    alarms.raise("expiries_full", `${FULL}, so new ones are refused`);
    return failure("overloaded", "not_applied", `${FULL}; try again when some have expired or been deleted`);
  }
}

function heldBytes(groups: readonly Group[]): number {
  return groups.reduce((sum, { state }) => sum + state.machine.expiries.bytes, 0);
}
