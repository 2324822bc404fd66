import { KvdError } from "../../../core/base/errors.ts";
import type { GroupId } from "../../../core/base/ids.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import type { Timer, Timers } from "../../../core/base/seams.ts";
import type { StoredRow } from "../../../node/storage/format/snapshot-chunks.ts";
import { rowsIn } from "../../../node/storage/snapshots/snapshot-source.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { groupName } from "../../monitor/group-poll.ts";
import { type Part, partOf } from "./joined-snapshot.ts";
import type { RemoteSnapshot } from "./snapshot-fetch.ts";
import { verifiedContents } from "./snapshot-job.ts";

/** One third of a node's snapshot retention time. */
const RENEWAL_MS = 10_000;
/** Members and other saves may be waiting for newer snapshots, so a save that stalls for this long releases its own. */
const STALLED_MS = 5 * 60_000;

/** A node has stopped, or has lost a snapshot that it was asked to retain. */
export class SnapshotGoneError extends ProgramError {}

/** Pins one snapshot per group on the nodes, so it can be read twice without a local copy. The caller closes it. */
export class KeptSnapshots {
  readonly #snapshots = new Map<GroupId, RemoteSnapshot>();
  readonly #renewal: Timer;
  #stalledMs = 0;

  constructor(timers: Pick<Timers, "every">) {
    this.#renewal = timers.every(RENEWAL_MS, () => {
      this.#stalledMs += RENEWAL_MS;
      if (this.#stalledMs > STALLED_MS) return;
      // The next read detects a missing snapshot.
      for (const snapshot of this.#snapshots.values()) snapshot.keep().catch(() => undefined);
    });
  }

  /** This and the part's rows reject with SnapshotGoneError. */
  async add(group: GroupId, snapshot: RemoteSnapshot): Promise<Part> {
    this.#snapshots.set(group, snapshot);
    this.#stalledMs = 0;
    await snapshot.keep().catch((error: unknown) => Promise.reject(explained(error, group, snapshot)));
    return partOf(group, snapshot.manifest, () => this.#rowsOf(group, snapshot));
  }

  /** Does not wait, because the node may be down. */
  release(group: GroupId): void {
    void this.#snapshots.get(group)?.release();
    this.#snapshots.delete(group);
  }

  [Symbol.dispose](): void {
    this.#renewal.cancel();
    for (const group of this.#snapshots.keys()) this.release(group);
  }

  async *#rowsOf(group: GroupId, snapshot: RemoteSnapshot): AsyncGenerator<readonly StoredRow[]> {
    const contents = verifiedContents({ ...snapshot, chunks: snapshot.chunks() });
    try {
      for await (const rows of rowsIn(new SystemCrypto(), contents)) {
        this.#stalledMs = 0;
        yield rows;
      }
    } catch (error) {
      throw explained(error, group, snapshot);
    }
  }
}

function explained(error: unknown, group: GroupId, { servedBy }: RemoteSnapshot): unknown {
  if (!(error instanceof KvdError && error.failure.retryable)) return error;
  const message = `nothing was saved, because ${servedBy} no longer serves its snapshot of ${groupName(group)}: see kvadm status, and try again`;
  return new SnapshotGoneError(message, { reason: "notApplied", code: error.failure.code, cause: error });
}
