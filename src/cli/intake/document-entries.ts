import { type Json, parseJson } from "../../kv/json-text.ts";
import type { Entry } from "../data/entry.ts";
import { entryOfFields, entryOfJson } from "../data/entry-lines.ts";
import { usageError } from "../program/program-error.ts";
import type { Origin } from "./foreign-fields.ts";

type JsonObject = Extract<Json, { kind: "object" }>;

/**
 * Reads a JSON document: an array of entries, an object around one, a single entry, or a map of keys to
 * values.
 */
export function entriesOfDocument(text: string, origin: Origin | undefined): readonly Entry[] {
  const json = parseJson(new TextEncoder().encode(text), "refused");
  if (typeof json === "string")
    throw usageError(
      `the text is not JSON: ${withLine(json, text)}; is it cut off? If it has several documents, convert them with jq -c .`,
    );
  if (json.kind === "array")
    return json.items.map((item, index) => entryOfJson(item, `entry ${index + 1}`, origin));
  if (json.kind === "scalar") throw usageError("the text is not a JSON object or array");
  const { members } = json;
  if (isFromEtcd(json)) return entriesOfEtcd(json);
  for (const name of ["items", "records"]) {
    const list = members.get(name)?.value;
    if (list?.kind !== "array") continue;
    refusePart(json);
    return list.items.map((item, index) =>
      entryOfJson(item, `entry ${index + 1}`, origin ?? (members.has("kind") ? "kvd" : undefined)),
    );
  }
  if ([...members.keys()].some((name) => /^key(?:_b64)?$/i.test(name)))
    return [entryOfJson(json, "the entry", origin)];
  return [...members].map(([key, { value }]) => {
    if (value.kind !== "scalar" || value.text === "null")
      throw usageError(`${JSON.stringify(key)} has a value that is not text`);
    const isString = value.text.startsWith('"');
    return entryOfFields({ key, value: isString ? JSON.parse(value.text) : value.text }, JSON.stringify(key));
  });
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
function entriesOfEtcd(document: JsonObject): readonly Entry[] {
  refusePart(document);
  const list = document.members.get("kvs")?.value;
  if (list === undefined) return [];
  if (list.kind !== "array") throw usageError("kvs is not an array");
  const hasValues = list.items.some((item) => item.kind === "object" && item.members.has("value"));
  if (!hasValues && list.items.length > 0)
    throw usageError("none of the keys has a value: omit --keys-only, as in etcdctl get --prefix '' -w json");
  return list.items.map((item, index) => entryOfJson(item, `entry ${index + 1}`, "etcd"));
}

function refusePart({ members }: JsonObject): void {
  const more = members.get("more")?.value;
  if (more?.kind === "scalar" && more.text === "true")
    throw usageError("this export is incomplete ('more' is true): export all of it, without a limit");
}
