import type { Reading } from "../../backup/format/file-content.ts";
import { visitChanges } from "../../backup/restore/tallies.ts";
import { bytesOf } from "../../client/arguments/key-bytes.ts";
import type { ObjectName } from "../objects/names.ts";
import { isPartOfDeletion } from "./deletion.ts";
import { keyOf, type Registry } from "./registry.ts";

/** The moment just before the object's last deletion began. Undefined if the backup ends before that. */
export async function beforeDeletionMs(
  registry: Registry,
  target: ObjectName,
  reading: Reading,
): Promise<number | undefined> {
  const prefix = bytesOf(keyOf(registry, target));
  let beforeMs: number | undefined;
  let isDeleted = false;
  await visitChanges(
    reading,
    { prefix, sinceMs: 0, untilMs: Number.POSITIVE_INFINITY },
    ({ key, put, timeMs }) => {
      if (key.length > prefix.length) return;
      if (isPartOfDeletion(put) && !isDeleted) beforeMs = timeMs - 1;
      isDeleted = isPartOfDeletion(put);
    },
  );
  const { record } = await registry.client.get(prefix, { signal: registry.signal });
  return isPartOfDeletion(record) && !isDeleted ? undefined : beforeMs;
}
