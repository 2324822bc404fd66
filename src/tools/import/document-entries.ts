import { hinted, usageError } from "../../core/base/program-error.ts";
import { type Json, parseJson } from "../../core/kv/arguments/json-text.ts";
import { type FoundEntry, linesOf } from "./entry.ts";
import {
  entryOfFields,
  entryOfLine,
  entryOfRecord,
  type JsonObject,
  KNOWN_NAMES_MAX,
  membersOf,
  type RecordSource,
  storedValueOf,
} from "./records.ts";
import { encodedIn, entriesOfTree, type TreeOptions } from "./tree-entries.ts";

/** The members that show what kind of document an object is: its first ones, and those with a `TELLING_NAME`. */
type Members = ReadonlyMap<string, Json>;

const TELLING_NAME = /^(?:(?:key|value)(?:_b64)?|create_revision|header|kvs|items|records)$/i;
/** A string, which is skipped; or a comment, a comma, a closing bracket or another token. Lazy loops need no stack. */
const TOKEN = /"(?:.*?(?<!\\)(?:\\\\)*"|.*)|(\/\/[^\n]*|\/\*.*?\*\/)|\/\*.*|[,\]}]|[^ \t\n][^"/,\]}]*/gs;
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

/** Parses one JSON document. A text that has one on each line is returned as it is. */
export function documentOf(text: string, hasComments: boolean): Json | string {
  const bytes = Buffer.from(text);
  if (hasComments) blankComments(bytes);
  const json = parseJson(bytes, "refused");
  if (typeof json !== "string") return json;
  const end = bytes.indexOf("\n");
  if (end !== -1 && typeof parseJson(bytes.subarray(0, end)) !== "string") return bytes.toString();
  const located = json.replace(/at character (\d+)$/, (_, offset: string) => {
    const before = bytes.toString().slice(0, Number(offset) - 1);
    const line = linesOf(`${before} `).reduce((_earlier, later) => later);
    return `at line ${line.number}, character ${line.text.length}`;
  });
  throw usageError(
    `the input is not JSON: ${located}; check for comments, code fences, a trailing comma or a truncated file, and convert multiple documents with jq -c .`,
  );
}

/** Overwrites comments and trailing commas with spaces, so that the rest keeps its position. */
function blankComments(bytes: Buffer): void {
  let comma: number | undefined;
  for (const { 0: token, 1: comment, index } of bytes.toString("latin1").matchAll(TOKEN)) {
    if (comma !== undefined && (token === "]" || token === "}")) bytes.write(" ", comma);
    if (comment === undefined) comma = token === "," ? index : undefined;
    else for (let at = index; at < index + token.length; at++) if (bytes[at] !== 0x0a) bytes[at] = 0x20;
  }
}

/** Reads JSON: an array of records, an object around one, a map of keys to values, or one record on each line. */
export function entriesOfDocument(
  json: Json | string,
  source: RecordSource,
  tree: TreeOptions | undefined,
): Iterable<FoundEntry> {
  if (typeof json === "string")
    return linesOf(json)
      .map((line) => entryOfLine(line, source))
      .filter((found) => found !== undefined);
  if (json.kind === "array") return entriesOfList(json, source);
  if (json.kind === "scalar") throw usageError("the input is not a JSON object or array");
  const members = new Map(
    membersOf(json).filter(([name], at) => at < KNOWN_NAMES_MAX || TELLING_NAME.test(name)),
  );
  const names = [...members.keys()].map((name) => name.toLowerCase().replace(/_b64$/, ""));
  const isDump = source.format !== "json";
  if (tree && !isDump && !hasRecords(members, names))
    return entriesOfTree(json, { ...tree, isFlat: isFlat(json, source) });
  if (tree && !source.isNamed && isPair(names))
    throw hinted("pair", usageError("an object with a key and a value can be two settings or one record"));
  if (names.includes("key") && (isDump || names.includes("value")))
    return [entryOfRecord(json, "entry 1 (an object with a key and a value is one entry)", source, "line")];
  if (source.format === "etcd" && (members.has("header") || members.has("kvs")))
    return entriesOfEtcd(members, source);
  if (isFromEtcd(members))
    throw hinted(
      "etcdDump",
      usageError(`the input is an export from etcd, but was read as ${source.format}`),
    );
  for (const name of LISTS) {
    const list = members.get(name);
    if (list?.kind !== "array") continue;
    refuseLoss(members, [name], list);
    // Only kvd wraps its records in this way.
    return entriesOfList(list, { ...source, isNamed: true });
  }
  if (isDump)
    throw usageError(
      `${source.format} does not export such an object: if its values are base64, convert it with jq to_entries; otherwise read it as json`,
    );
  return membersOf(json)
    .map(([key, value], index) => entryOfMember(key, value, `entry ${index + 1}`, source))
    .filter((found) => found !== undefined);
}

/** Whether the names are whole keys. They are in a file of `watch --write`, whose values are all text or bytes. */
function isFlat(json: JsonObject, { isNamed }: RecordSource): boolean {
  let isText = true;
  for (const [, written] of membersOf(json)) {
    const value = encodedIn(written) ?? written;
    if (value.kind !== "scalar") return false;
    isText &&= value.text.startsWith('"');
  }
  const [name] = membersOf(json).find(([one]) => (isText ? /^\/|:\/\//.test(one) : one.includes("/"))) ?? [];
  if (name === undefined || isNamed) return isText || name !== undefined;
  throw hinted("slash", usageError(`${JSON.stringify(name)} can be a path or one name`));
}

/** Whether an object is one record, or a list of records as kvd or etcd prints it. Settings may have the same names. */
function hasRecords(members: Members, names: readonly string[]): boolean {
  if (isPair(names) || members.has("create_revision") || isFromEtcd(members)) return true;
  const [name = "", other] = members.keys().filter((one) => !BESIDE_LIST.has(one));
  const list = members.get(name);
  const isRecord = (item: Json) =>
    item.kind === "object" && membersOf(item).some(([one]) => /^key(?:_b64)?$/i.test(one));
  return (
    other === undefined &&
    LISTS.includes(name) &&
    list?.kind === "array" &&
    Iterator.from(list).every(isRecord)
  );
}

function isPair(names: readonly string[]): boolean {
  return names.length === 2 && names.includes("key") && names.includes("value");
}

function isFromEtcd(members: Members): boolean {
  return hasMember(members.get("header"), "revision");
}

function hasMember(json: Json | undefined, name: string): boolean {
  return json?.kind === "object" && membersOf(json).some(([one]) => one === name);
}

function entriesOfList(list: Iterable<Json>, source: RecordSource): Iterable<FoundEntry> {
  return Iterator.from(list).map((item, index) => entryOfRecord(item, `entry ${index + 1}`, source, "item"));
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

/** `etcdctl get --prefix '' -w json`. An empty result has only the header. */
function entriesOfEtcd(members: Members, source: RecordSource): Iterable<FoundEntry> {
  const kvs = members.get("kvs");
  if (kvs !== undefined && kvs.kind !== "array") throw usageError("kvs is not an array");
  const list = kvs ?? [];
  refuseLoss(members, ["kvs", "header"], list);
  const [first] = list;
  if (first !== undefined && !Iterator.from(list).some((item) => hasMember(item, "value")))
    throw usageError("none of the keys has a value: omit --keys-only, as in etcdctl get --prefix '' -w json");
  return entriesOfList(list, source);
}

/** Rejects a document that contains, or claims to contain, more than the entries of its list. */
function refuseLoss(members: Members, used: readonly string[], list: Iterable<Json>): void {
  const count = Iterator.from(list).reduce((sum) => sum + 1, 0);
  for (const [name, value] of members) {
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
