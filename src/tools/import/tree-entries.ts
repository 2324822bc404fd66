import { segmentOf } from "../../client/live/tree-keys.ts";
import { usageError } from "../../core/base/program-error.ts";
import type { Json } from "../../core/kv/arguments/json-text.ts";
import type { FoundEntry } from "./entry.ts";
import { checkedName, entryOfFields, membersOf, refuseInvisible, storedValueOf } from "./records.ts";

export interface TreeOptions {
  readonly splitsLists: boolean;
  /** Whether the top-level names are keys already, as in a file of `watch --write`. */
  readonly isFlat?: boolean;
}

/** A name below the prefix, with its value or with the role of a name that has none. */
type Leaf = readonly [name: string, content: Json | "emptyMap" | "cleared"];

/** Flattens a tree of settings, by the mapping that `tree-keys.ts` describes. */
export function entriesOfTree(
  json: Json,
  { splitsLists, isFlat = false }: TreeOptions,
): Iterable<FoundEntry> {
  if (json.kind !== "object") throw usageError("the input is not a map of names to values");
  return membersOf(json)
    .flatMap(([name, value]) => leavesOf(isFlat ? name : segmentOf(name), value, splitsLists))
    .map((leaf, at) => entryOf(leaf, `entry ${at + 1}`));
}

/** The base64 text of `{"value_b64": "..."}`, which stands for a value that is not UTF-8. */
export function encodedIn(json: Json): Json | undefined {
  const [[name, value] = [], other] = json.kind === "object" ? membersOf(json) : [];
  const isText = value?.kind === "scalar" && value.text.startsWith('"');
  return name === "value_b64" && isText && other === undefined ? value : undefined;
}

/** A list is one value, unless `splitsLists`. */
function* leavesOf(name: string, json: Json, splitsLists: boolean): Generator<Leaf> {
  if (isNull(json)) return yield [name, "cleared"];
  if (json.kind === "scalar" || (json.kind === "array" ? !splitsLists : encodedIn(json)))
    return yield [name, json];
  if (json.kind === "array") yield [name, "cleared"];
  const members =
    json.kind === "array"
      ? Iterator.from(json).map((item, index) => [`${index}`, item] as const)
      : membersOf(json);
  let isEmpty = true;
  for (const [member, value] of members) {
    isEmpty &&= isNull(value);
    yield* leavesOf(`${name}/${segmentOf(member)}`, value, splitsLists);
  }
  if (isEmpty) yield [`${name}/`, "emptyMap"];
}

function isNull(json: Json): boolean {
  return json.kind === "scalar" && json.text === "null";
}

function entryOf([key, content]: Leaf, where: string): FoundEntry {
  refuseInvisible(checkedName(key), where);
  if (typeof content === "string") return { ...entryOfFields({ key, value: "" }, where), role: content };
  const encoded = encodedIn(content);
  const stored = encoded ? { value_b64: storedValueOf(encoded) } : { value: storedValueOf(content) };
  const found = entryOfFields({ key, ...stored }, encoded ? JSON.stringify(key) : where);
  return content.kind === "array" ? { ...found, role: "list" } : found;
}
