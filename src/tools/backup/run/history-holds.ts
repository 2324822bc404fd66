import { hasCode } from "../../../core/base/errors.ts";
import { type GroupId, ROOT_GROUP } from "../../../core/base/ids.ts";
import type { ShardMap } from "../../../core/kv/shards/map.ts";
import { markSideLog, type Reader } from "./side-feed.ts";

/** Each group's position at the start of a backup cycle. The cycle saves the changes at least up to that point. */
export interface CycleStart {
  readonly revisions: ReadonlyMap<GroupId, number>;
  readonly mapEpoch: number;
}

/** The client side of `kv/backup-holds.ts`: reports backup progress to each group. */
export class HistoryHolds {
  readonly #reader: Reader;
  /** Until its first backup cycle is saved, a run holds all history. */
  #saved: CycleStart = { revisions: new Map([[ROOT_GROUP, 0]]), mapEpoch: 0 };

  constructor(reader: Reader) {
    this.#reader = reader;
  }

  /** Call before choosing a backup cycle's end position. A restarted node recovers the hold from these marks. */
  async begin(map: ShardMap | undefined): Promise<CycleStart> {
    const groups = [ROOT_GROUP, ...(map?.groups ?? []).filter(({ isLost }) => !isLost).map(({ id }) => id)];
    // Nothing of a new group is saved yet. Its hold must be renewed too, if cycles are slow or fail.
    const unsaved = groups.map((group) => [group, 0] as const);
    this.#saved = { ...this.#saved, revisions: new Map([...unsaved, ...this.#saved.revisions]) };
    const revisions = new Map<GroupId, number>();
    await Promise.all(
      groups.map(async (group) => {
        try {
          revisions.set(group, await markSideLog({ ...this.#reader, group }));
        } catch (error) {
          if (!hasCode(error, "moved")) throw error;
        }
      }),
    );
    return { revisions, mapEpoch: map?.epoch ?? 0 };
  }

  /** Call once the backup cycle is durable. */
  release(saved: CycleStart): Promise<void> {
    this.#saved = saved;
    return this.renew();
  }

  /** Releases the hold on the changes not saved so far, because they use disk space on every node. Never rejects. */
  async giveUp(map: ShardMap | undefined): Promise<void> {
    await Promise.allSettled([this.begin(map).then((now) => this.release(now))]);
  }

  /** Never rejects: a group that misses a report only keeps its history for longer. */
  async renew(): Promise<void> {
    const { revisions, mapEpoch } = this.#saved;
    await Promise.allSettled(
      [...revisions].map(([group, revision]) =>
        markSideLog(
          { ...this.#reader, group },
          { needsFrom: revision + 1, ...(mapEpoch > 0 && { mapEpoch }) },
        ),
      ),
    );
  }
}
