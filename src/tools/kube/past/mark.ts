// The history tells who wrote a key, but not why. So each transaction of a restore also puts a mark beside Kubernetes'
// folders, which the API server never reads. The restore deletes its mark at the end, and only the history and
// the audit trail keep it.
import { textOf } from "../../../system/text/word-bytes.ts";
import type { Registry } from "./registry.ts";

const MARK = "kvd-restore-";

/** A restore is identified by the revision at which it was planned. */
export function markKeyOf({ root }: Registry, restore: number): string {
  return `${root}${MARK}${restore}.mark`;
}

/** The restore whose mark has this key. */
export function restoreMarkedBy({ root }: Registry, key: Uint8Array): number | undefined {
  const remainder = key.length < root.length + 40 ? textOf(key)?.slice(root.length) : undefined;
  return remainder?.startsWith(MARK) ? Number.parseInt(remainder.slice(MARK.length), 10) : undefined;
}
