import stripJsonComments from "strip-json-comments";
import { encodedIn } from "../../client/live/tree-keys.ts";
import { hinted, usageError } from "../../core/base/program-error.ts";
import { type Json, parseJson } from "../../core/kv/arguments/json-text.ts";
import type { FoundEntry } from "./entry.ts";
import { entryOfFields, entryOfLine, entryOfRecord, type RecordSource, storedValueOf } from "./records.ts";
import { entriesOfTree, type TreeOptions } from "./tree-entries.ts";

type JsonObject = Extract<Json, { kind: "object" }>;

const LISTS = ["items", "records"];
/** Metadata fields that kvcli, HTTP and etcdctl emit alongside the entries, and their formats. */
const BESIDE_LIST: ReadonlyMap<string, RegExp> = new Map([
  ["kind", /^"records"$/],
  ["v", /^\d+$/],
  ["count", /^"?\d+"?$/],
  ["more", /^(?:true|false)$/],
  ["revision", /^(?:\d+|null)$/],
  ["next", /^(?:null$|"\/)/],
  ["consistency", /^"/],
  ["staleness_ms", /^\d/],
]);

/** Reads JSON: an array of records, an object around one, a map of keys to values, or one record on each line. */
export function entriesOfDocument(
  written: string,
  source: RecordSource,
  tree: TreeOptions | undefined,
): Iterable<FoundEntry> {
  const text = tree ? stripJsonComments(written, { trailingCommas: true }) : written;
  const json = parseJson(Buffer.from(text), "refused");
  if (typeof json === "string") return entriesOfLines(text, json, source);
  if (json.kind === "array") return entriesOfList(json.items, source);
  if (json.kind === "scalar") throw usageError("the input is not a JSON object or array");
  const { members } = json;
  const names = [...members.keys()].map((name) => name.toLowerCase().replace(/_b64$/, ""));
  const isDump = source.format !== "json";
  if (tree && !isDump && !hasRecords(json, names))
    return entriesOfTree(json, { ...tree, isFlat: isFlat(json, source) });
  if (tree && !source.isNamed && isPair(names))
    throw hinted("pair", usageError("an object with a key and a value can be two settings or one record"));
  if (names.includes("key") && (isDump || names.includes("value")))
    return [entryOfRecord(json, "entry 1 (an object with a key and a value is one entry)", source, "line")];
  if (source.format === "etcd" && (members.has("header") || members.has("kvs")))
    return entriesOfEtcd(json, source);
  if (isFromEtcd(members))
    throw hinted(
      "etcdDump",
      usageError(`the input is an export from etcd, but was read as ${source.format}`),
    );
  for (const name of LISTS) {
    const list = members.get(name)?.value;
    if (list?.kind !== "array") continue;
    refuseLoss(json, [name], list.items.length);
    // Only kvd wraps its records in this way.
    return entriesOfList(list.items, { ...source, isNamed: true });
  }
  if (isDump)
    throw usageError(
      `${source.format} does not export such an object: if its values are base64, convert it with jq to_entries; otherwise read it as json`,
    );
  return [...members].flatMap(
    ([key, { value }], index) => entryOfMember(key, value, `entry ${index + 1}`, source) ?? [],
  );
}

/** Whether the names are whole keys. They are in a file of `watch --write`, whose values are all text or bytes. */
function isFlat({ members }: JsonObject, { isNamed }: RecordSource): boolean {
  const values = Array.from(members.values(), ({ value }) => encodedIn(value) ?? value);
  if (values.some(({ kind }) => kind !== "scalar")) return false;
  const isText = values.every((value) => value.kind === "scalar" && value.text.startsWith('"'));
  const name = members.keys().find((one) => (isText ? /^\/|:\/\//.test(one) : one.includes("/")));
  if (name === undefined || isNamed) return isText || name !== undefined;
  throw hinted("slash", usageError(`${JSON.stringify(name)} can be a path or one name`));
}

/** Whether an object is one record, or a list of records as kvd or etcd prints it. Settings may have the same names. */
function hasRecords({ members }: JsonObject, names: readonly string[]): boolean {
  if (isPair(names) || members.has("create_revision") || isFromEtcd(members)) return true;
  const [name = "", other] = members.keys().filter((one) => !BESIDE_LIST.has(one));
  const list = members.get(name)?.value;
  const isRecord = (item: Json) =>
    item.kind === "object" && item.members.keys().some((one) => /^key(?:_b64)?$/i.test(one));
  return other === undefined && LISTS.includes(name) && list?.kind === "array" && list.items.every(isRecord);
}

function isPair(names: readonly string[]): boolean {
  return names.length === 2 && names.includes("key") && names.includes("value");
}

function isFromEtcd(members: JsonObject["members"]): boolean {
  const header = members.get("header")?.value;
  return header?.kind === "object" && header.members.has("revision");
}

function entriesOfList(items: readonly Json[], source: RecordSource): readonly FoundEntry[] {
  return items.map((item, index) => entryOfRecord(item, `entry ${index + 1}`, source, "item"));
}

function entryOfMember(
  key: string,
  value: Json,
  where: string,
  { warn }: RecordSource,
): FoundEntry | undefined {
  if (value.kind !== "scalar")
    throw usageError(
      `${JSON.stringify(key)} has a nested JSON value: flatten it to keys such as "a/b", or store each value as JSON text with jq to_entries`,
    );
  if (value.text === "null") return void warn(`${where}: ${JSON.stringify(key)} is null, so it gets no key`);
  return { ...entryOfFields({ key, value: storedValueOf(value) }, where), bare: "member" };
}

/** Reads what `jq -c` and `export` write. `reason` is why the text is not one document. */
function entriesOfLines(text: string, reason: string, source: RecordSource): readonly FoundEntry[] {
  const lines = text.split("\n");
  if (typeof parseJson(Buffer.from(lines[0] ?? "")) !== "string")
    return lines.flatMap((line, index) => entryOfLine({ text: line, number: index + 1 }, source) ?? []);
  const located = reason.replace(/at character (\d+)$/, (_, offset: string) => {
    const before = text.slice(0, Number(offset) - 1).split("\n");
    return `at line ${before.length}, character ${(before.at(-1)?.length ?? 0) + 1}`;
  });
  throw usageError(
    `the input is not JSON: ${located}; check for comments, code fences, a trailing comma or a truncated file, and convert multiple documents with jq -c .`,
  );
}

/** `etcdctl get --prefix '' -w json`. An empty result has only the header. */
function entriesOfEtcd(document: JsonObject, source: RecordSource): readonly FoundEntry[] {
  const list = document.members.get("kvs")?.value ?? { kind: "array", items: [] };
  if (list.kind !== "array") throw usageError("kvs is not an array");
  refuseLoss(document, ["kvs", "header"], list.items.length);
  const hasValues = list.items.some((item) => item.kind === "object" && item.members.has("value"));
  if (!hasValues && list.items.length > 0)
    throw usageError("none of the keys has a value: omit --keys-only, as in etcdctl get --prefix '' -w json");
  return entriesOfList(list.items, source);
}

/** Rejects a document that contains, or claims to contain, more than its `count` listed entries. */
function refuseLoss({ members }: JsonObject, used: readonly string[], count: number): void {
  for (const [name, { value }] of members) {
    if (used.includes(name)) continue;
    const text = value.kind === "scalar" ? value.text : "";
    if (name === "more" && text === "true")
      throw usageError("this export is incomplete ('more' is true): export all keys without a limit");
    if (BESIDE_LIST.get(name)?.test(text) !== true)
      throw usageError(
        `'${name}' would be lost, because '${used[0]}' is read as the list of entries: import only that list (jq .${used[0]}), or convert every value to a string`,
      );
    if (name === "count" && Number(JSON.parse(text)) > count)
      throw usageError(
        `this export is incomplete: it declares ${text} keys but contains ${count}; export all keys`,
      );
  }
}
