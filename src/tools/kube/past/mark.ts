// The history records who wrote a key, but not why. Each restore transaction therefore also writes a marker key that
// the API server never reads. The marker is deleted when the restore finishes, and remains only in the history and the
// audit trail.
import { utf8Text } from "../../../core/base/text/utf8.ts";
import type { Registry } from "./registry.ts";

const MARK = "kvd-restore-";

/** A restore is identified by the revision at which it was planned. */
export function markKeyOf({ root }: Registry, restore: number): string {
  return `${root}${MARK}${restore}.mark`;
}

/** Identifies a restore from its marker key. */
export function restoreMarkedBy({ root }: Registry, key: Uint8Array): number | undefined {
  const remainder = key.length < root.length + 40 ? utf8Text(key)?.slice(root.length) : undefined;
  return remainder?.startsWith(MARK) ? Number.parseInt(remainder.slice(MARK.length), 10) : undefined;
}
