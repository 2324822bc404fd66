import type { Operator } from "../../../client/operator.ts";
import { present } from "../../../core/base/assert.ts";
import { type GroupId, ROOT_GROUP } from "../../../core/base/ids.ts";
import type { BackupProgress } from "../../../core/kv/backup-holds.ts";
import type { SideEntry, SidePage } from "../../../core/kv/side-log.ts";
import { encodeBlock } from "../format/change-file.ts";
import { placeOf } from "../format/positions.ts";
import { type Feed, HistoryGap } from "./change-feed.ts";

// A side log position consists of the ID, revision and both timestamps of the last entry read. Together they uniquely
// identify a history.

/** Reads the root group's side log by default. `backupId` identifies this backup's marks. */
export type Reader = Pick<Feed, "client" | "job"> & { readonly backupId: number; readonly group?: GroupId };

type SideFeed = Feed & Reader & { readonly onSideEntry?: (entry: SideEntry) => void };

function operatorOf({ client, group = ROOT_GROUP }: Reader): Operator {
  return group === ROOT_GROUP ? client.operator : client.shards.operator(group);
}

/** Writes a mark and returns the group's revision at that point. */
export function markSideLog(reader: Reader, progress: BackupProgress = {}): Promise<number> {
  return operatorOf(reader).holdHistory(
    { ...progress, backup: reader.backupId },
    { signal: reader.job.signal },
  );
}

/** Enables the side log and returns a position after all acknowledged changes. */
export async function presentSidePosition(reader: Reader): Promise<string> {
  const [operator, { signal }] = [operatorOf(reader), reader.job];
  await markSideLog(reader);
  return endOf(await operator.sideLog(0, { signal }));
}

/** Reads the page starting at a position. Rejects with HistoryGap if that entry is missing. */
export async function sidePageAt(position: string, reader: Reader): Promise<SidePage> {
  const id = Number.parseInt(position, 10);
  const page = await operatorOf(reader).sideLog(id, { signal: reader.job.signal });
  const found = findIn(page, id, position);
  if (found === "same") return page;
  throw new HistoryGap(
    found === "forgotten"
      ? "the cluster's history no longer has the changes since the last backup"
      : "the cluster has a different history than at the last backup: it was recreated or rolled back",
  );
}

/** Whether the entry at a position never existed in this cluster. False if it may have been discarded. */
export async function hasOtherHistory(client: Reader["client"], position: string): Promise<boolean> {
  const id = Number.parseInt(position, 10);
  return findIn(await client.operator.sideLog(id), id, position) === "other";
}

function findIn(
  { entries: [entry], newest }: SidePage,
  id: number,
  position: string,
): "same" | "forgotten" | "other" {
  if (entry === undefined) return newest > id ? "forgotten" : "other";
  return positionOf(id, entry) === position ? "same" : "other";
}

/** Whether all entries after the first are backup marks. */
export function isQuiet({ first, newest, entries }: SidePage): boolean {
  return first + entries.length > newest && entries.slice(1).every(({ change }) => change.kind === "mark");
}

/**
 * Sets a mark, writes the entries from a position, or else from the very first, up to that mark at least, and returns where they end. Call it after
 * the keys are copied: a cluster that has the returned entry then has all those changes too.
 */
export async function copySideLog(from: string | undefined, feed: SideFeed): Promise<string> {
  const { write, corrected, onSideEntry } = feed;
  await markSideLog(feed);
  let page = await (from === undefined ? firstPage(feed) : sidePageAt(from, feed));
  for (
    let known = from === undefined ? 0 : 1, { newest } = page;
    ;
    known = 1, page = await sidePageAt(endOf(page), feed)
  ) {
    const side = page.entries
      .slice(known)
      .filter(({ change }) => change.kind !== "mark")
      .map((entry) => ({ ...entry, wallMs: corrected(entry.wallMs, placeOf(entry)) }));
    for (const entry of side) onSideEntry?.(entry);
    if (side.length > 0) await write(encodeBlock({ changes: [], side }));
    if (page.first + page.entries.length > newest) return endOf(page);
  }
}

async function firstPage(reader: Reader): Promise<SidePage> {
  const page = await operatorOf(reader).sideLog(1, { signal: reader.job.signal });
  if (page.entries.length === 0) throw new HistoryGap("the group's history no longer has its first changes");
  return page;
}

function endOf({ first, entries }: SidePage): string {
  return positionOf(first + entries.length - 1, present(entries.at(-1), "a marked side log has an entry"));
}

function positionOf(id: number, { revision, wallMs, timeMs }: SideEntry): string {
  return [id, revision, wallMs, timeMs].join(":");
}
