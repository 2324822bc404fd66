import type { Crypto } from "../../../core/base/seams.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import { visibleRow } from "../../../node/storage/format/visible-row.ts";
import type { SnapshotSource } from "../../../node/storage/snapshots/snapshot-source.ts";

/**
 * A manifest also counts the keys that an unfinished range delete has yet to remove. `keyCount` leaves them out once the
 * rows have been read.
 */
export function countingKeys(
  source: SnapshotSource,
  crypto: Crypto,
): SnapshotSource & { keyCount(): number } {
  const { machine } = source.manifest;
  // A later row replaces an earlier one, so a counter would not do.
  const covered = new Set<string>();
  async function* rows(): ReturnType<SnapshotSource["rows"]> {
    for await (const page of source.rows()) {
      for (const stored of page) {
        const row = visibleRow(crypto, machine, stored);
        if (row.table !== "keys") continue;
        if (stored.value !== undefined && row.record === undefined) covered.add(keyText(row.key));
        else covered.delete(keyText(row.key));
      }
      yield page;
    }
  }
  return { ...source, ...(machine.clearings && { rows }), keyCount: () => machine.keyCount - covered.size };
}
