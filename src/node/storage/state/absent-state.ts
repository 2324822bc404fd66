import { AssertionError } from "../../../core/base/assert.ts";
import type { Membership } from "../../../core/paxos/membership/membership.ts";
import type { RecoveredState, StateStorage } from "../storage.ts";
import { emptyState } from "./initial-state.ts";

/**
 * A placeholder for a lost or unusable state, until it is replaced from a snapshot. It has no rows, and must not be
 * written.
 */
export class AbsentState implements StateStorage {
  readonly isLost = true;
  readonly quarantine: string | undefined;
  readonly recovered: RecoveredState;

  /** `quarantine` is the reason that an existing state is not used. */
  constructor(genesis: Membership, quarantine?: string) {
    this.quarantine = quarantine;
    const { mark } = emptyState(genesis);
    this.recovered = {
      ...mark,
      meta: mark.machine,
      executed: () => [],
      leases: () => [],
      expiries: () => [],
      principals: () => [],
      audit: () => [],
      side: () => [],
    };
  }

  get(): undefined {}

  head(): undefined {}

  range(): [] {
    return [];
  }

  heads(): [] {
    return [];
  }

  replaced(): [] {
    return [];
  }

  tombstone(): undefined {}

  tombstones(): [] {
    return [];
  }

  eventRows(): [] {
    return [];
  }

  flush(): never {
    throw new AssertionError("I18: nothing is written to a state that is lost");
  }

  snapshotBytesMax(): number {
    return this.bytes();
  }

  bytes(): number {
    return 0;
  }
}
