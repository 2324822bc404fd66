import type { Operation } from "../../core/kv/command.ts";
import { commandsIn, printableKey } from "../../node/recorder/command-fields.ts";
import type { JsonObject } from "../../node/recorder/trace-line.ts";
import { contentOf, fieldText, part } from "./record-fields.ts";

const COMMANDS_SHOWN_MAX = 2;
const KEY_CHARACTERS_MAX = 24;
/** The explorer proposes such names instead of batches. */
const EXPLORER_VALUE = /^[a-z]\d*$/;

/** A recorded value as text: its commands when its bytes were recorded, else its kind and size. */
export function valueText(value: JsonObject): string {
  const kind = fieldText(value, "kind");
  const bytes = part(value, "bytes");
  const { length } = bytes;
  if (typeof length !== "number" || length === 0) return kind;
  const content = kind === "batch" ? contentOf(bytes) : undefined;
  return (content && commandsText(content)) ?? `${kind} ${length} B`;
}

function commandsText(content: Uint8Array): string | undefined {
  const commands = commandsIn(content);
  if (commands === undefined) return EXPLORER_VALUE.exec(printableKey(content))?.[0];
  if (commands.length === 0) return "time stamp";
  const texts = commands.slice(0, COMMANDS_SHOWN_MAX).map(({ operation }) => operationText(operation));
  const more = commands.length - texts.length;
  return texts.join(", ") + (more > 0 ? ` and ${more} more` : "");
}

export function operationText(operation: Operation): string {
  const { kind } = operation;
  return "key" in operation ? `${kind} ${shortWord(operation.key)}` : kind;
}

/** A key or a value as one short word. */
export function shortWord(bytes: Uint8Array): string {
  const text = printableKey(bytes).replace(/\p{Z}/gu, "·");
  return text.length > KEY_CHARACTERS_MAX ? `${text.slice(0, KEY_CHARACTERS_MAX)}…` : text;
}
