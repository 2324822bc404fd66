import type { ClusterVersion } from "../../../core/base/cluster-version.ts";
import { ROOT_GROUP } from "../../../core/base/ids.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { BACKUP_ID, backupsRow, SideLog } from "../../../core/kv/side-log.ts";
import { isMonitored } from "../../../core/kv/watched-backups.ts";
import { readPrincipalId, readSlot } from "../format/schema.ts";
import type { StoredRow } from "../format/snapshot-chunks.ts";
import { stateOperation } from "../format/state-operation.ts";
import { decodeStoredRow } from "../format/stored-row.ts";

/** Whether this row holds the list of monitored backups. */
export function isBackupsRow({ table, key }: StoredRow): boolean {
  return table === "side" && readSlot(key) === BACKUP_ID;
}

/** Collects a snapshot's monitored backups, so that the restored cluster notices those that do not resume. */
export class ExpectedBackups {
  readonly #principals = new Set<string>();
  #stored: StoredRow | undefined;

  note(row: StoredRow): void {
    if (isBackupsRow(row)) this.#stored = row;
    if (row.table !== "principals") return;
    if (row.value === undefined) this.#principals.delete(readPrincipalId(row.key));
    else this.#principals.add(readPrincipalId(row.key));
  }

  /** The backups lose their principals, because restored machines report under new keys. */
  rows(crypto: Crypto, version: ClusterVersion): readonly StoredRow[] {
    const row = this.#stored && decodeStoredRow(crypto, this.#stored);
    if (row?.table !== "side" || row.body === undefined) return [];
    const { watched, backupUntilMs = 0 } = new SideLog([{ id: row.id, body: row.body }], 0);
    const expected = watched
      .filter((backup) => isMonitored(backup, (id) => this.#principals.has(id)))
      .map((backup) => ({ ...backup, principal: "" }));
    if (expected.length === 0) return [];
    return [
      { ...stateOperation(crypto, ROOT_GROUP, backupsRow(version, expected, backupUntilMs)), table: "side" },
    ];
  }
}
