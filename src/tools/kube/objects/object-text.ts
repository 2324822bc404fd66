import { type FieldChange, fieldChanges, managerOf } from "./field-changes.ts";
import { isSecret, masked, readStored, type Stored } from "./stored-object.ts";
import { type Fields, type Tree, textAt, treeText, without } from "./tree.ts";
import { escapeOf, yamlText } from "./yaml-text.ts";

const FIRST_FIELDS = 10;
const VALUE_CHARACTERS_MAX = 80;
/** Context shown before the first difference in a long value. */
const CONTEXT_CHARACTERS = 20;

export interface Showing {
  readonly showsSecrets?: boolean;
  /** Disables truncation of long values. */
  readonly isFull?: boolean;
}

export function shownObject(object: Fields, { showsSecrets }: Showing): Tree {
  return isSecret(object) && !showsSecrets ? masked(object) : object;
}

/** YAML without a trailing newline. Omits managed fields, as kubectl does. */
export function storedText({ object, flaw }: Stored, showing: Showing): string {
  if (object === undefined) return `(${flaw})`;
  return yamlText(shownObject(without(object, ["metadata", "managedFields"]), showing));
}

/** `Deployment web`. */
export function storedTitle({ object, flaw }: Stored): string {
  return flaw ?? visible(`${textAt(object, "kind") ?? ""} ${textAt(object, "metadata", "name") ?? ""}`);
}

/** A line for each field that differs, and one for the manager. Undefined unless both values are readable objects. */
export function changeLines(
  before: Uint8Array | undefined,
  after: Uint8Array | undefined,
  showing: Showing,
): readonly string[] | undefined {
  const [old, next] = before && after ? [before, after].map((value) => readStored(value)?.object) : [];
  if (old === undefined || next === undefined) return undefined;
  const changes = fieldChanges(old, next, showing.showsSecrets);
  if (changes.length === 0) return ["(only Kubernetes' bookkeeping differs)"];
  const manager = managerOf(old, next, changes);
  const lines = changes.map((change) => fieldLine(change, showing));
  return manager === undefined ? lines : [...lines, `(field manager: ${visible(manager)})`];
}

export function firstFieldLines(changes: readonly FieldChange[]): readonly string[] {
  const lines = changes.slice(0, FIRST_FIELDS).map((change) => fieldLine(change));
  return changes.length > FIRST_FIELDS ? [...lines, `and ${changes.length - FIRST_FIELDS} more`] : lines;
}

/** `spec.replicas: 3 → 5`. */
export function fieldLine({ path, before, after }: FieldChange, { isFull }: Showing = {}): string {
  const [old, next] = [valueText(before), valueText(after)];
  let shared = 0;
  while (shared < old.length && old[shared] === next[shared]) shared++;
  const cut = (text: string): string => {
    if (isFull || text.length <= VALUE_CHARACTERS_MAX) return text;
    const start = Math.max(0, shared - CONTEXT_CHARACTERS);
    const end = start + VALUE_CHARACTERS_MAX;
    return `${start > 0 ? "…" : ""}${text.slice(start, end)}${end < text.length ? "…" : ""}`;
  };
  return visible(`${pathText(path)}: ${cut(old)} → ${cut(next)}`);
}

export function pathText(path: FieldChange["path"]): string {
  return path.join(".").replaceAll(".[", "[");
}

function valueText(value: Tree | undefined): string {
  if (value === undefined) return "(none)";
  const isPlain =
    typeof value === "string" && /^(?!(true|false|null|[-\d.]+|\(none\))$)[\w./:@()-]+$/.test(value);
  return isPlain ? value : treeText(value);
}

/** Escapes the characters that could end a line, control a terminal or reorder the text. */
export function visible(text: string): string {
  return text.replace(/[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu, escapeOf);
}
