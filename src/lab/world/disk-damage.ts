import { equalBytes } from "../../core/base/bytes.ts";
import type { GroupId, Slot } from "../../core/base/ids.ts";
import type { Crypto } from "../../core/base/seams.ts";
import { PAGE_BYTES } from "../../node/storage/disk.ts";
import { cutEntry, type EntryRow } from "../../node/storage/format/entry-rows.ts";
import { RECORD_HEADER_BYTES } from "../../node/storage/format/record.ts";
import { DATA_FILE, LOG_DIRECTORY } from "../../node/storage/format/schema.ts";
import { JOURNAL_FILE } from "../../node/storage/log/journal-file.ts";
import { SECTOR_BYTES } from "../../node/storage/log/journal-layout.ts";
import { EnvironmentFile, indexOf } from "../disk/environment-file.ts";
import { Directory, PlainFile, type Volume } from "../disk/volume.ts";
import { DATA_DIRECTORY, type MemberDisk } from "./member-disk.ts";
import type { SeededRandom } from "./seeded-random.ts";

// Corrupts a member's disk, whether or not its process is running.

const LOG = `${DATA_DIRECTORY}/${LOG_DIRECTORY}`;
/** The approximate end offsets of a small commit's first mark, row list, records and block. */
const COMMIT_PARTS_BYTES = [8, 56, 56, 256, PAGE_BYTES];
/** The record's offset in a commit that contains only a log summary. */
const SUMMARY_OFFSET = 28;
export const JOURNAL_FAULTS = ["lost-journal", "old-journal", "stale-sector"] as const;

/** Corrupts one row of an entry, in both LMDB and the journal. The node must still start. */
export function damageEntry(
  disk: MemberDisk,
  group: GroupId,
  at: Slot,
  { crypto, random }: { crypto: Crypto; random: SeededRandom },
): void {
  const entry = disk.record.log(group).entries.get(at);
  const [file, journal] = logFiles(disk);
  if (entry === undefined || file === undefined) return;
  disk.note("damaged", `slot ${at}`);
  disk.logDamage ??= "entries";
  const rows: EntryRow[] = [];
  cutEntry(crypto, group, entry, rows);
  const { key, value } = random.pick(rows);
  const stored = file.latest?.table("entries").rows ?? [];
  const row = stored[indexOf(stored, key)];
  if (row !== undefined && equalBytes(row.key, key))
    file.flip(row, "value", random.below(8 * row.value.length));
  if (journal === undefined) return;
  // The header contains the record's checksum, so it is unique. Its last byte is the record's type.
  const found = Buffer.from(journal.cached.buffer).indexOf(value.subarray(0, RECORD_HEADER_BYTES));
  if (found >= 0) journal.flip(8 * (found + RECORD_HEADER_BYTES - 1));
}

/** Corrupts the journal's last commit, or any log row. The node may refuse to start. */
export function damageLog(disk: MemberDisk, random: SeededRandom): void {
  const [file, journal] = logFiles(disk);
  if (file === undefined || journal === undefined) return;
  disk.logDamage = "anywhere";
  if (random.isLucky(0.4)) return disk.note("damaged", flipRow(file, random));
  const offset = journal.lastOffset + random.below(random.pick(COMMIT_PARTS_BYTES));
  disk.note("damaged", `byte ${offset} of the journal`);
  journal.flip(8 * offset + random.below(8));
}

/**
 * Removes the journal, or puts that of an `earlier` copy in its place, or lets the first sector of its last commit end in
 * the records of the commit before. The node may refuse to start.
 */
export function spoilJournal(disk: MemberDisk, earlier: Volume | undefined, random: SeededRandom): void {
  const [[, journal], [, old], log] = [logFiles(disk), logFiles({ volume: earlier }), disk.volume?.find(LOG)];
  if (journal === undefined || old === undefined || !(log instanceof Directory)) return;
  const fault = random.pick(JOURNAL_FAULTS);
  disk.logDamage = "anywhere";
  disk.note(fault);
  if (fault === "lost-journal") return log.remove(JOURNAL_FILE);
  if (fault === "old-journal") return journal.write(old.cached, 0);
  const { cached, lastOffset } = journal;
  const sectorBefore = cached.subarray(lastOffset - PAGE_BYTES).subarray(0, SECTOR_BYTES);
  journal.write(sectorBefore.subarray(SUMMARY_OFFSET), lastOffset + SUMMARY_OFFSET);
}

/** Corrupts a row in any state or snapshot, or only in the given state table. */
export function damageState(disk: MemberDisk, random: SeededRandom, table?: string): void {
  const files = disk.environments(table && "state").filter(([path]) => !path.startsWith(LOG));
  if (files.length === 0) return;
  const [path, file] = random.pick(files);
  disk.isStateDamaged = true;
  disk.note("damaged-state", `${path}: ${flipRow(file, random, table)}`);
}

/** Returns the location of the flipped bit. */
function flipRow(file: EnvironmentFile, random: SeededRandom, table?: string): string {
  const tables = [...(file.latest?.tables ?? [])].filter(
    ([name, { rows }]) => rows.length > 0 && name === (table ?? name),
  );
  if (tables.length === 0) return "nothing";
  const [name, { rows }] = random.pick(tables);
  const row = random.pick(rows);
  const part = random.pick(["key", "value"] as const);
  file.flip(row, part, random.below(8 * row[part].length));
  return `a ${part} in ${name}`;
}

function logFiles({
  volume,
}: Pick<MemberDisk, "volume">): readonly [EnvironmentFile | undefined, PlainFile | undefined] {
  const [file, journal] = [DATA_FILE, JOURNAL_FILE].map((name) => volume?.find(`${LOG}/${name}`));
  return [
    file instanceof EnvironmentFile ? file : undefined,
    journal instanceof PlainFile && journal.bytes > 0 ? journal : undefined,
  ];
}
