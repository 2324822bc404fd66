import type { Client } from "../../client/client.ts";
import type { ShardMap } from "../../core/kv/shards/map.ts";
import type { Position } from "../../tools/backup/format/backup-record.ts";
import {
  copyChanges,
  HistoryGap,
  presentPosition,
  revisionBefore,
} from "../../tools/backup/run/change-feed.ts";
import { type CycleStart, HistoryHolds } from "../../tools/backup/run/history-holds.ts";
import { QUIET_JOB } from "./quiet-job.ts";

export interface LastingBackupOptions {
  readonly client: Client;
  /** Counts an event for the report. */
  readonly count: (name: string) => void;
  /** Absent without shards. */
  readonly readMap?: () => Promise<ShardMap>;
  /** Throws a Violation unless the changes from this revision on may be gone, although the backup has set these marks. */
  readonly checkGap: (from: number, marks: CycleStart) => void;
}

/** An incremental backup that uses the real reader and holds. It stores nothing, and reports any gaps. */
export class LastingBackup {
  readonly #options: LastingBackupOptions;
  readonly #holds: HistoryHolds;
  /**
   * The first position that is not saved, and the marks with which the last saved cycle began. The cluster may know nothing
   * later of this backup. Undefined until the first cycle, and after a gap.
   */
  #saved: { readonly from: Position; readonly marks: CycleStart } | undefined;

  constructor(backupId: number, options: LastingBackupOptions) {
    this.#options = options;
    this.#holds = new HistoryHolds({ client: options.client, job: QUIET_JOB, backupId });
  }

  /** Rejects with the client's error, or with a Violation. */
  async cycle(): Promise<void> {
    const { client, count, readMap, checkGap } = this.#options;
    const start = await this.#holds.begin(await readMap?.());
    const target = await presentPosition(client, QUIET_JOB.signal);
    const { from, marks } = this.#saved ?? { from: target, marks: start };
    const feed = { client, job: QUIET_JOB, write: async () => undefined, corrected: (ms: number) => ms };
    try {
      this.#saved = { from: (await copyChanges(from, target, feed)).to, marks: start };
      count("situation:backup-round");
    } catch (error) {
      if (!(error instanceof HistoryGap)) throw error;
      this.#saved = undefined;
      return checkGap(revisionBefore(from) + 1, marks);
    }
    await this.#holds.release(start);
  }
}
