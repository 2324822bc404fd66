import { fullLabelOf } from "../../../tools/kube/objects/names.ts";
import { fieldLine, pathText, visible } from "../../../tools/kube/objects/object-text.ts";
import type { ObjectChange, Telling } from "../../../tools/kube/past/changes.ts";
import type { Run } from "../../shared/program/command.ts";
import type { Json } from "../../shared/program/result.ts";
import { showingOf } from "./decoded.ts";
import { nameFields } from "./registry-job.ts";

export function tellingOf({ args }: Run): Telling {
  return { isAll: args.flag("all"), showsSecrets: args.flag("show-secrets") };
}

/** A line for the object, and one for each field. */
export function changeText(
  run: Run,
  { name, what, manager, fields, flaw }: ObjectChange,
  more: readonly string[] = [],
): string {
  const words = [
    what.padEnd("terminating".length),
    fullLabelOf(name),
    ...(manager ? [`manager=${manager}`] : []),
    ...more,
  ];
  const details = flaw ? [visible(`(${flaw})`)] : fields.map((field) => fieldLine(field, showingOf(run)));
  return `${[visible(words.join("  ")), ...details].join("\n    ")}\n`;
}

export function changeJson({ name, what, manager, fields, flaw }: ObjectChange): Json {
  return {
    change: what,
    ...nameFields(name),
    manager: manager ?? null,
    fields: fields.map((field) => withDigits({ ...field, path: pathText(field.path) })),
    ...(flaw && { unreadable: flaw }),
  };
}

/** An integer that a number would round becomes a string of its digits, as in an object decoded from protobuf. */
function withDigits(field: Json): unknown {
  return JSON.parse(
    JSON.stringify(field, (_, value: unknown) => (typeof value === "bigint" ? `${value}` : value)),
  );
}
