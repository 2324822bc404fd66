import { KEY_BYTES_MAX } from "../../core/base/limits.ts";
import { usageError } from "../../core/base/program-error.ts";
import type { Json } from "../../core/kv/arguments/json-text.ts";
import type { FoundEntry } from "./entry.ts";
import { entryOfFields, refuseInvisible, storedValueOf } from "./records.ts";

/**
 * Flattens nested objects, and joins their names with a slash. A list is one value, its JSON text: with a key for each
 * item, a list that got shorter would keep its old end.
 * Entries are made on demand, because a long name multiplies with the values below it.
 */
export function entriesOfTree(json: Json): Iterable<FoundEntry> {
  if (json.kind !== "object") throw usageError("the input is not a map of names to values");
  const leaves = () => json.members.entries().flatMap(([name, { value }]) => leavesOf(name, value));
  return {
    [Symbol.iterator]: () => leaves().map(([key, value], at) => entryOf(key, value, `entry ${at + 1}`)),
  };
}

function* leavesOf(key: string, value: Json): Generator<readonly [key: string, value: Json]> {
  if (key.length > KEY_BYTES_MAX)
    throw usageError(
      `a name that begins with ${JSON.stringify(key.slice(0, 60))} exceeds ${KEY_BYTES_MAX} bytes`,
    );
  if (value.kind !== "object" || value.members.size === 0 || encodedIn(value)) yield [key, value];
  else for (const [name, member] of value.members) yield* leavesOf(`${key}/${name}`, member.value);
}

/** This is how `kvcli watch --write` saves a value that is not text. */
function encodedIn(value: Json): Json | undefined {
  return value.kind === "object" && value.members.size === 1
    ? value.members.get("value_b64")?.value
    : undefined;
}

function entryOf(key: string, value: Json, where: string): FoundEntry {
  refuseInvisible(key, where);
  const encoded = encodedIn(value);
  const stored = encoded ? { value_b64: storedValueOf(encoded) } : { value: storedValueOf(value) ?? "null" };
  return entryOfFields({ key, ...stored }, where);
}
