import { misuse } from "../../client/arguments/misuse.ts";
import type { KeyChange } from "../../client/replies.ts";
import type { KeyRecord } from "../../kv/key-record.ts";
import { fullLabelOf, type ObjectName } from "../objects/names.ts";
import { visible } from "../objects/object-text.ts";
import { isTerminating, objectIn } from "../objects/stored-object.ts";
import { keyOf, type Registry } from "./registry.ts";

/** A deletion begins with the write that marks the object as terminating. The key goes only after its contents. */
function isPartOfDeletion(record: KeyRecord | undefined): boolean {
  return record === undefined || isTerminating(objectIn(record));
}

/** The change that began the object's last deletion. Throws `bad_request` if the history has none. */
export async function deletionInHistory(registry: Registry, target: ObjectName): Promise<KeyChange> {
  const { client, signal } = registry;
  let first: KeyChange | undefined;
  for await (const change of client.history(keyOf(registry, target), { signal })) {
    if (isPartOfDeletion(change.kind === "put" ? change.record : undefined)) first = change;
    else if (first !== undefined) break;
  }
  if (first !== undefined) return first;
  const { record } = await client.get(keyOf(registry, target), { signal });
  const advice = isPartOfDeletion(record)
    ? "check its name and namespace, or name a backup with --from"
    : "it exists, and --at TIME puts it back as it was then";
  throw misuse(`the history has no deletion of ${visible(fullLabelOf(target))}; ${advice}`);
}

/** The same among the changes of one key that come oldest first, as in a backup. */
export async function deletionAmong<Change extends { readonly record?: KeyRecord | undefined }>(
  changes: AsyncIterable<Change>,
): Promise<Change | undefined> {
  let first: Change | undefined;
  let wasDeleting = false;
  for await (const change of changes) {
    const isDeleting = isPartOfDeletion(change.record);
    if (isDeleting && !wasDeleting) first = change;
    wasDeleting = isDeleting;
  }
  return first;
}
