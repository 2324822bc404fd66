import {
  BackupDamage,
  type BackupDirectory,
  dataName,
  orDamage,
  recordName,
} from "../format/backup-directory.ts";
import { COPY_RECORDS, type Generation } from "../format/series.ts";
import type { Uploading } from "./generation-upload.ts";
import { type Listing, RemoteRefusal } from "./remote.ts";

/** Each probe is a request, and uploads wait for it. */
const SAMPLE_FILES = 50;

/** Rejects with RemoteRefusal if a generation has a missing, truncated or unreadable file. The directory must still be open. */
export async function checkGeneration(
  { remote, job }: Uploading,
  directory: BackupDirectory,
  { name, first, count }: Generation,
  listing: Listing = new Map(),
): Promise<void> {
  const cause = directory.unreadable.get(name);
  if (cause !== undefined) throw new RemoteRefusal(`${name}: ${cause.message}`);
  if (first === undefined) throw new RemoteRefusal(`${name}/${recordName(0)} is missing or damaged`);
  const sizeOf = (file: string) => listing.get(file) ?? -1;
  const files: string[] = [];
  for (let index = 0; index < count; index++) {
    const pair = [recordName(index), dataName({ ...first, index })] as const;
    const missing = pair.find((file) => !listing.has(file));
    if (missing !== undefined) throw new RemoteRefusal(`${name}/${missing} is missing`);
    files.push(...pair);
    // Only the records at both ends have been downloaded.
    if (index >= COPY_RECORDS && index < count - 1) continue;
    const record = orDamage(() => directory.record(name, index));
    if (record instanceof BackupDamage) throw new RemoteRefusal(record.message);
    if (sizeOf(pair[1]) !== record.bytes) throw new RemoteRefusal(`${name}/${pair[1]} has the wrong size`);
  }
  // Lifecycle rules archive by age and size, so they reach the oldest or the largest files first.
  const largest = files.toSorted((one, other) => sizeOf(other) - sizeOf(one));
  const sample = new Set([files, largest].flatMap((order) => order.slice(0, SAMPLE_FILES)));
  await remote.probe(
    [...sample].map((file) => `${name}/${file}`),
    job.signal,
  );
}
