import { demand } from "../violation.ts";
import type { History, Operation, SeenRecord } from "./history.ts";

/** The result of reading one key, and the store revision of that read. */
export interface Observation {
  readonly client: string;
  readonly key: string;
  readonly record: SeenRecord | undefined;
  readonly revision: number;
}

/**
 * Checks that a read of any level shows the store as it was at some revision. That revision must never decrease within
 * a session, and the read must include every acknowledged change up to it.
 */
export class SnapshotOracle {
  readonly #seen = new Map<string, number>();
  readonly #observations: Observation[] = [];
  /** The records at each revision. */
  readonly #records = new Map<number, string>();

  /** The highest revision that the client has observed. Pass it to `onRead` for reads that start now. */
  floorOf(client: string): number {
    return this.#seen.get(client) ?? 0;
  }

  /** Called for every response to the client. */
  onAnswer(client: string, revision: number): void {
    this.#seen.set(client, Math.max(this.floorOf(client), revision));
  }

  onRead(observation: Observation, floor: number): void {
    const { client, key, record, revision } = observation;
    demand(
      revision >= floor,
      "a session never goes back",
      () => `${client} read ${key} at revision ${revision} after it had seen ${floor}`,
    );
    this.onAnswer(client, revision);
    this.#observations.push(observation);
    if (record === undefined) return;
    demand(
      record.modRevision <= revision,
      "no read from the future",
      () => `${key} has revision ${record.modRevision} in a store of revision ${revision}`,
    );
    const text = JSON.stringify([key, record.tag, record.version, record.createRevision]);
    const known = this.#records.getOrInsertComputed(record.modRevision, () => text);
    demand(
      known === text,
      "one change per revision",
      () => `revision ${record.modRevision} is ${text} here, and was ${known}`,
    );
  }

  /** Compares all observations with the clients' write responses. */
  finish(history: History): void {
    for (const observation of this.#observations) {
      const operations = history.of(observation.key);
      const last = lastChange(operations, observation.revision);
      if (last === undefined) continue;
      if (observation.record !== undefined) {
        demand(last.revision <= observation.record.modRevision, "a read shows its whole revision", () =>
          describe(observation, last),
        );
      } else if (!last.isDelete) {
        const mayBeDeleted = operations.some(
          ({ action, outcome }) => action.kind === "delete" && outcome.kind === "unknown",
        );
        demand(mayBeDeleted, "a read shows its whole revision", () => describe(observation, last));
      }
    }
  }
}

interface AcknowledgedChange {
  readonly revision: number;
  readonly isDelete: boolean;
}

/** The last acknowledged change at or below `revision`. */
function lastChange(operations: readonly Operation[], revision: number): AcknowledgedChange | undefined {
  let last: AcknowledgedChange | undefined;
  for (const { outcome } of operations) {
    if (outcome.kind !== "put" && !(outcome.kind === "deleted" && outcome.deleted)) continue;
    if (outcome.revision > revision || (last !== undefined && outcome.revision < last.revision)) continue;
    last = { revision: outcome.revision, isDelete: outcome.kind === "deleted" };
  }
  return last;
}

function describe({ client, key, record, revision }: Observation, last: AcknowledgedChange): string {
  return `${client} read ${key} at revision ${revision} as of ${record?.modRevision ?? "absent"}, but it was changed at ${last.revision}`;
}
