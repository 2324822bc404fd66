import { misuse } from "../../client/arguments/misuse.ts";
import type { KeyChange } from "../../client/replies.ts";
import type { KeyRecord } from "../../kv/key-record.ts";
import { fullLabelOf, hasContents, type ObjectName } from "../objects/names.ts";
import { visible } from "../objects/object-text.ts";
import { isTerminating, objectIn } from "../objects/stored-object.ts";
import { keyOf, type Registry } from "./registry.ts";

/** A deletion begins with the write that marks the object as terminating. The key goes only after its contents. */
export function isPartOfDeletion(record: Pick<KeyRecord, "value"> | undefined): boolean {
  return record === undefined || isTerminating(objectIn(record));
}

/** The change that began the object's last deletion, or the last one below the revision `before`. */
export async function lastDeletion(
  registry: Registry,
  target: ObjectName,
  before?: number,
): Promise<KeyChange | "unreadable" | undefined> {
  const { client, signal } = registry;
  let first: KeyChange | undefined;
  for await (const change of client.history(keyOf(registry, target), { signal })) {
    if (before !== undefined && change.revision >= before) continue;
    const record = change.kind === "put" ? change.record : undefined;
    if (record && hasContents(target) && !objectIn(record)) return "unreadable";
    if (isPartOfDeletion(record)) first = change;
    else if (first !== undefined) break;
  }
  return first;
}

/** Like `lastDeletion`, but throws `bad_request` if that finds no change. */
export async function deletionInHistory(
  registry: Registry,
  target: ObjectName,
  before?: number,
): Promise<KeyChange> {
  const { client, signal } = registry;
  const label = visible(fullLabelOf(target));
  const deletion = await lastDeletion(registry, target, before);
  if (deletion === "unreadable")
    throw misuse(
      `kvd cannot read ${label}, and so cannot tell when its deletion began; name a time with --at`,
    );
  if (deletion !== undefined) return deletion;
  const { record } = await client.get(keyOf(registry, target), { signal });
  const advice = isPartOfDeletion(record)
    ? "check its name and namespace, or name a backup with --from"
    : "it exists, and --at TIME puts it back as it was then";
  throw misuse(`the history has no deletion of ${label}; ${advice}`);
}
