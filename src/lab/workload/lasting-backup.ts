import { ROOT_GROUP } from "../../core/base/ids.ts";
import { copyChanges, HistoryGap, presentPosition } from "../../tools/backup/run/change-feed.ts";
import { HistoryHolds } from "../../tools/backup/run/history-holds.ts";
import type { Program } from "./program.ts";

/** An incremental backup that uses the real reader and holds. It stores nothing, and reports any gaps. */
export class LastingBackup {
  readonly #program: Program;
  readonly #job = {
    signal: new AbortController().signal,
    onProgress: () => undefined,
    onNote: () => undefined,
  };
  readonly #holds: HistoryHolds;
  /** The first revision that is not saved. Undefined until the first cycle, and after a gap. */
  #from: number | undefined;
  /** The revision of the mark with which the last saved cycle began. The cluster may know nothing later of this backup. */
  #markedAt = 0;

  constructor(program: Program, backupId: number) {
    this.#program = program;
    this.#holds = new HistoryHolds({ client: program.client, job: this.#job, backupId });
  }

  /** Rejects with the client's error, or with a Violation. */
  async cycle(): Promise<void> {
    const { client, context } = this.#program;
    const start = await this.#holds.begin(undefined);
    const target = Number(await presentPosition(client, this.#job.signal));
    const markedAt = start.revisions.get(ROOT_GROUP) ?? 0;
    if (this.#from === undefined) this.#markedAt = markedAt;
    const from = this.#from ?? target;
    const feed = { client, job: this.#job, write: async () => undefined, corrected: (ms: number) => ms };
    try {
      this.#from = Number((await copyChanges(from, target, feed)).to);
      this.#markedAt = markedAt;
      context.count("situation:backup-round");
    } catch (error) {
      if (!(error instanceof HistoryGap)) throw error;
      this.#from = undefined;
      return context.listener.compactions.checkGap(from, this.#markedAt);
    }
    await this.#holds.release(start);
  }
}
