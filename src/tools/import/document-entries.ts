import { hinted, usageError } from "../../core/base/program-error.ts";
import { type Json, parseJson } from "../../core/kv/arguments/json-text.ts";
import { encodingOf } from "./base64.ts";
import type { ImportEntry } from "./entry.ts";
import { decodedEntry, entryOfFields, entryOfJson } from "./entry-lines.ts";
import { type Origin, originOfList, type RecordSource } from "./foreign-fields.ts";

type JsonObject = Extract<Json, { kind: "object" }>;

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

/**
 * Reads a JSON document: an array of entries, an object around one, a single entry, or a map of keys to
 * values.
 */
export function entriesOfDocument(text: string, source: RecordSource): readonly ImportEntry[] {
  const json = parseJson(new TextEncoder().encode(text), "refused");
  if (typeof json === "string")
    throw usageError(
      `the input is not JSON: ${withLine(json, text)}; it may be truncated. If it has multiple documents, convert them with jq -c .`,
    );
  if (json.kind === "array") {
    const origin = source.origin ?? (source.isDetected ? originOfList(json.items) : undefined);
    return json.items.map((item, index) => entryOfJson(item, `entry ${index + 1}`, { ...source, origin }));
  }
  if (json.kind === "scalar") throw usageError("the input is not a JSON object or array");
  const { members } = json;
  if (isFromEtcd(json)) return entriesOfEtcd(json, source);
  for (const name of ["items", "records"]) {
    const list = members.get(name)?.value;
    if (list?.kind !== "array") continue;
    refuseLoss(json, [name], list.items.length);
    if (list.items.length === 0) source.warn(`'${name}' is read as the list of entries, and is empty`);
    const origin = source.origin ?? (members.has("kind") ? "kvd" : undefined);
    return list.items.map((item, index) => entryOfJson(item, `entry ${index + 1}`, { ...source, origin }));
  }
  if ([...members.keys()].some((name) => /^key(?:_b64)?$/i.test(name)))
    return [entryOfJson(json, "the entry", source)];
  const origin = originOfMap(json, source);
  return [...members].map(([key, { value }]) => {
    if (value.kind !== "scalar")
      throw usageError(
        `${JSON.stringify(key)} has a nested JSON value: flatten it to keys such as "a/b", or store each value as JSON text with jq to_entries`,
      );
    if (value.text === "null" && source.origin === undefined)
      throw usageError(`${JSON.stringify(key)} has a null value: remove it, or write ""`);
    const where = JSON.stringify(key);
    const text = /^(?:"|null)/.test(value.text) ? (JSON.parse(value.text) ?? "") : value.text;
    return decodedEntry(entryOfFields({ key, value: text }, where), where, origin);
  });
}

/** Neither store exports a map, so one that is declared as a dump may also be plain text. */
function originOfMap({ members }: JsonObject, { origin }: RecordSource): Origin | undefined {
  if (origin !== "etcd" && origin !== "consul") return origin;
  const fields = [...members]
    .flatMap(([key, { value }]): unknown[] => [
      origin === "etcd" ? key : "",
      value.kind === "scalar" ? JSON.parse(value.text) : null,
    ])
    .filter((field) => field !== null);
  const encoding = encodingOf(fields);
  if (encoding === "base64") return origin;
  if (encoding === "mixed")
    throw usageError(
      "the object has both base64 and plain words: convert it with jq to_entries to decode all of them, or import it as JSON to decode none",
    );
  throw hinted("plainText", usageError("the object has plain text instead of base64"));
}

/** Turns the parser's offset into a line and a column. */
function withLine(reason: string, text: string): string {
  return reason.replace(/at character (\d+)$/, (_, offset: string) => {
    const lines = text.slice(0, Number(offset) - 1).split("\n");
    return `at line ${lines.length}, character ${(lines.at(-1)?.length ?? 0) + 1}`;
  });
}

/** An empty result has only the header. `header` and `kvs` may also be ordinary keys. */
function isFromEtcd({ members }: JsonObject): boolean {
  const header = members.get("header")?.value;
  return (
    members.get("kvs")?.value.kind === "array" ||
    (header?.kind === "object" && header.members.has("revision"))
  );
}

/** `etcdctl get --prefix '' -w json` */
function entriesOfEtcd(document: JsonObject, source: RecordSource): readonly ImportEntry[] {
  const list = document.members.get("kvs")?.value ?? { kind: "array", items: [] };
  if (list.kind !== "array") throw usageError("kvs is not an array");
  const hasHeader = document.members.get("header")?.value.kind === "object";
  refuseLoss(document, hasHeader ? ["kvs", "header"] : ["kvs"], list.items.length);
  if (list.items.length === 0) source.warn("the input was parsed as an etcd export, but has no keys");
  const hasValues = list.items.some((item) => item.kind === "object" && item.members.has("value"));
  if (!hasValues && list.items.length > 0)
    throw usageError("none of the keys has a value: omit --keys-only, as in etcdctl get --prefix '' -w json");
  return list.items.map((item, index) =>
    entryOfJson(item, `entry ${index + 1}`, { ...source, origin: "etcd" }),
  );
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
