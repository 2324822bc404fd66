import { KEY_BYTES_MAX } from "../../core/base/limits.ts";
import { usageError } from "../../core/base/program-error.ts";
import type { Json } from "../../core/kv/arguments/json-text.ts";
import type { FoundEntry } from "./entry.ts";
import { entryOfFields, refuseInvisible, storedValueOf } from "./records.ts";

/**
 * Flattens nested objects, and joins their names with a slash. A list is one value, its JSON text: with a key for each
 * item, a list that got shorter would keep its old end.
 */
export function entriesOfTree(json: Json): readonly FoundEntry[] {
  if (json.kind !== "object") throw usageError("the input is not a map of names to values");
  const entries: FoundEntry[] = [];
  const add = (key: string, value: Json): void => {
    const where = `entry ${entries.length + 1}`;
    if (key.length > KEY_BYTES_MAX)
      throw usageError(`${where} has a name of more than ${KEY_BYTES_MAX} bytes`);
    const members = value.kind === "object" ? [...value.members] : [];
    // This is how `kvcli watch --write` saves a value that is not text.
    const [, encoded] = members.length === 1 && members[0]?.[0] === "value_b64" ? members[0] : [];
    if (members.length > 0 && encoded === undefined) {
      for (const [name, member] of members) add(`${key}/${name}`, member.value);
      return;
    }
    refuseInvisible(key, where);
    const stored = encoded
      ? { value_b64: storedValueOf(encoded.value) }
      : { value: storedValueOf(value) ?? "null" };
    entries.push(entryOfFields({ key, ...stored }, where));
  };
  for (const [name, { value }] of json.members) add(name, value);
  return entries;
}
