import { encodedIn, type Leaf, leavesOf, segmentOf } from "../../client/live/tree-keys.ts";
import { KEY_BYTES_MAX } from "../../core/base/limits.ts";
import { usageError } from "../../core/base/program-error.ts";
import type { Json } from "../../core/kv/arguments/json-text.ts";
import type { FoundEntry } from "./entry.ts";
import { entryOfFields, refuseInvisible, storedValueOf } from "./records.ts";

export interface TreeOptions {
  readonly splitsLists: boolean;
  /** Whether the top-level names are keys already, as in a file of `watch --write`. */
  readonly isFlat?: boolean;
}

/** Entries are made on demand, because a long name multiplies with the values below it. */
export function entriesOfTree(
  json: Json,
  { splitsLists, isFlat = false }: TreeOptions,
): Iterable<FoundEntry> {
  if (json.kind !== "object") throw usageError("the input is not a map of names to values");
  const leaves = () =>
    json.members
      .entries()
      .flatMap(([name, { value }]) => leavesOf(isFlat ? name : segmentOf(name), value, splitsLists));
  return { [Symbol.iterator]: () => leaves().map((leaf, at) => entryOf(leaf, `entry ${at + 1}`)) };
}

function entryOf(leaf: Leaf, where: string): FoundEntry {
  const key = leaf.name;
  if (key.length > KEY_BYTES_MAX)
    throw usageError(
      `a name that begins with ${JSON.stringify(key.slice(0, 60))} exceeds ${KEY_BYTES_MAX} bytes`,
    );
  refuseInvisible(key, where);
  if (leaf.kind !== "value") return { ...entryOfFields({ key, value: "" }, where), role: leaf.kind };
  const encoded = encodedIn(leaf.json);
  const stored = encoded ? { value_b64: storedValueOf(encoded) } : { value: storedValueOf(leaf.json) };
  const found = entryOfFields({ key, ...stored }, encoded ? JSON.stringify(key) : where);
  return leaf.json.kind === "array" ? { ...found, role: "list" } : found;
}
