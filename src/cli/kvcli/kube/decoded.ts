import type { KeyChange } from "../../../client/replies.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { showKey } from "../../../system/text/key-text.ts";
import {
  changeLines,
  type Showing,
  shownObject,
  storedText,
} from "../../../tools/kube/objects/object-text.ts";
import { readStored } from "../../../tools/kube/objects/stored-object.ts";
import type { Run } from "../../shared/program/command.ts";
import type { Json, Result } from "../../shared/program/result.ts";
import { changeFields, changeResult, changeWords } from "../data/change-lines.ts";
import { jsonMetadata, jsonRecord } from "../data/record-text.ts";

export function showingOf({ args }: Run): Showing {
  return { showsSecrets: args.flag("show-secrets"), isFull: args.flag("full") };
}

/** Undefined if the value was not written by Kubernetes. */
export function yamlOf(run: Run, record: KeyRecord | undefined): string | undefined {
  const stored = readStored(record?.value);
  return stored && storedText(stored, showingOf(run));
}

/** Like `jsonRecord`, but Kubernetes values appear as `object`, or as `unreadable` with the reason. */
export function jsonDecoded(run: Run, record: KeyRecord): Json {
  const stored = readStored(record.value);
  if (stored === undefined) return jsonRecord(record);
  const value = stored.object
    ? { object: shownObject(stored.object, showingOf(run)) }
    : { unreadable: stored.flaw };
  return { ...value, ...jsonMetadata(record) };
}

/** The fields that differ, or else both values in full. Undefined if neither was written by Kubernetes. */
export function objectLines(
  run: Run,
  before: KeyRecord | undefined,
  after: KeyRecord | undefined,
): readonly string[] | undefined {
  const fields = changeLines(before?.value, after?.value, showingOf(run));
  if (fields !== undefined) return fields;
  const texts = [yamlOf(run, before), yamlOf(run, after)];
  if (texts.every((text) => text === undefined)) return undefined;
  return [before, after].flatMap((record, side) =>
    record ? (texts[side] ?? showKey(record.value)).split("\n").map((line) => `${"-+"[side]} ${line}`) : [],
  );
}

/** Like `changeResult`, followed by the object's details. */
export function decodedChange(run: Run, change: KeyChange, previous?: KeyRecord, cursor?: string): Result {
  const record = change.kind === "put" ? change.record : undefined;
  const lines = objectLines(run, previous, record);
  if (lines === undefined) return changeResult(run, change, previous, cursor);
  return {
    kind: "change",
    json: () => changeFields(change, { previous, cursor }, (one) => jsonDecoded(run, one)),
    text: `${[changeWords(change).join("  "), ...lines].join("\n  ")}\n`,
    value: record === undefined ? "" : ["---\n", yamlOf(run, record) ?? record.value, "\n"],
  };
}
