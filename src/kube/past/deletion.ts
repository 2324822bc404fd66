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

/** The change that began the object's last deletion. Throws `bad_request` if the history has none. */
export async function deletionInHistory(registry: Registry, target: ObjectName): Promise<KeyChange> {
  const { client, signal } = registry;
  const label = visible(fullLabelOf(target));
  let first: KeyChange | undefined;
  for await (const change of client.history(keyOf(registry, target), { signal })) {
    const record = change.kind === "put" ? change.record : undefined;
    if (record && hasContents(target) && !objectIn(record))
      throw misuse(
        `kvd cannot read ${label}, and so cannot tell when its deletion began; name a time with --at`,
      );
    if (isPartOfDeletion(record)) first = change;
    else if (first !== undefined) break;
  }
  if (first !== undefined) return first;
  const { record } = await client.get(keyOf(registry, target), { signal });
  const advice = isPartOfDeletion(record)
    ? "check its name and namespace, or name a backup with --from"
    : "it exists, and --at TIME puts it back as it was then";
  throw misuse(`the history has no deletion of ${label}; ${advice}`);
}
