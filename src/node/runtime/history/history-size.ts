// Estimates the size of the history. The size of its table does not show this, because a current value is stored in its
// change, and only moves elsewhere when that change is discarded. Reading the whole history would take too long. These
// functions therefore sample rows and measure the fraction of bytes superseded by later changes.

import type { HistoryReport } from "../../../core/wire/history-report.ts";
import type { PeerDisks } from "../members/peer-disks.ts";
import type { GroupBase } from "../replica/context.ts";
import type { State } from "../state/state.ts";
import type { Compaction } from "./compaction.ts";
import { discardable, needsOf, oldestHold } from "./retention.ts";

const SAMPLED_ROWS = 48;
const SAMPLED_CHANGES_PER_ROW = 16;
/** The approximate overhead of a stored change in bytes, excluding its key and value. */
const CHANGE_BYTES = 40;
/** How often the cached estimate is recomputed, even if its revisions have not changed. */
const ESTIMATE_MS = 60_000;

interface Context
  extends Pick<GroupBase, "clock" | "group" | "homeState" | "log" | "options" | "roster" | "state" | "time"> {
  readonly compaction: Compaction;
  readonly disks: Pick<PeerDisks, "etcdUrlOf">;
}

export function historyReport(context: Context): HistoryReport {
  const { state, compaction, time } = context;
  const { revision, compacted } = state.machine;
  const agedInMs = compaction.agedAtMs(Math.max(compacted, revision - 1)) - time.timeMs;
  return {
    bytes: discardedBytes(state, revision),
    agedInMs: Number.isFinite(agedInMs) ? Math.max(0, Math.ceil(agedInMs)) : 0,
    waitsForEtcd: needsOf(context).etcd < revision - 1,
    heldAbove: oldestHold(context)?.revision,
  };
}

/** Estimates how many bytes of history compacted by etcd clients a defragmentation would discard now. */
export class HiddenHistory {
  #last: { readonly key: string; readonly bytes: number } | undefined;

  bytes(context: Context): number {
    const { state, clock } = context;
    const { floor, compacted } = state.machine;
    if (floor <= compacted + 1) return 0;
    const upTo = discardable({ kind: "request", revision: floor - 1, isForced: false }, needsOf(context));
    // The estimate is cached until the state size changes by a sixteenth.
    const size = Math.round(Math.log(1 + state.bytes) * 16);
    const key = [compacted, upTo, size, Math.floor(clock.nowMs() / ESTIMATE_MS)].join();
    if (this.#last?.key !== key) this.#last = { key, bytes: discardedBytes(state, upTo) };
    return this.#last.bytes;
  }
}

/** Estimates the bytes freed by discarding the changes up to a revision. */
function discardedBytes({ machine, reader, space, isLost }: State, upTo: number): number {
  const { compacted, revision } = machine;
  if (isLost || upTo <= compacted) return 0;
  const stride = Math.max(1, (revision - compacted) / SAMPLED_ROWS);
  let [sampled, obsolete] = [0, 0];
  for (let at = compacted + 1; at <= revision; at += stride) {
    const [row] = reader.eventRows(Math.floor(at));
    const changes = row?.events.filter((change) => change.revision >= Math.floor(at)) ?? [];
    // Revisions are sampled uniformly, so a row that spans many revisions must be counted only once.
    const drawn = changes.filter(
      (change) => change.revision === changes[0]?.revision && change.key.length > 0,
    );
    for (const { key, record, revision: changedAt } of drawn.slice(0, SAMPLED_CHANGES_PER_ROW)) {
      const valueBytes = record?.value.length ?? 0;
      const bytes = CHANGE_BYTES + key.length + valueBytes;
      sampled += bytes;
      if (changedAt <= upTo)
        obsolete += reader.head(key)?.modRevision === changedAt ? bytes - valueBytes : bytes;
    }
  }
  const { changeBytes = 0, replacedBytes = 0 } = space;
  // A defragmentation also frees the records that the next revision has replaced.
  const replacedShare = Math.min(1, (upTo + 1 - compacted) / (revision - compacted));
  return Math.round((changeBytes * obsolete) / Math.max(1, sampled) + replacedBytes * replacedShare);
}
