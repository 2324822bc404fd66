import { equalBytes } from "../../core/base/bytes.ts";
import { changeLines, storedTitle } from "../../tools/kube/objects/object-text.ts";
import { readStored } from "../../tools/kube/objects/stored-object.ts";
import { excerpt } from "./bytes-text.ts";

const EXCERPT_BYTES = 120;
const CONTEXT_BYTES = 40;

/** A value on one line. A Kubernetes object shows its name, or how it differs from `previous`, and never a secret. */
export function valueExcerpt(value: Uint8Array, previous?: Uint8Array): string {
  const stored = readStored(value);
  const words = stored && (changeLines(previous, value, {})?.join(", ") ?? storedTitle(stored));
  return excerpt(words === undefined ? value : new TextEncoder().encode(words), EXCERPT_BYTES);
}

type Sides<Side> = Readonly<Record<"before" | "after", Side | undefined>>;

/** Both sides of a change. They begin shortly before their first difference if they would otherwise look alike. */
export function changeExcerpts({ before, after }: Sides<Uint8Array>): Sides<string> {
  const fromStart = { before: before && valueExcerpt(before), after: after && valueExcerpt(after, before) };
  if (!before || !after || fromStart.before !== fromStart.after) return fromStart;
  if (equalBytes(before, after) || readStored(before) || readStored(after)) return fromStart;
  const differing = before.findIndex((byte, index) => byte !== after[index]);
  let start = (differing === -1 ? before.length : differing) - CONTEXT_BYTES;
  if (start <= 0) return fromStart;
  // Avoid splitting a UTF-8 character.
  while (((before[start] ?? 0) & 0xc0) === 0x80) start += 1;
  const [old, next] = [before, after].map((value) => `…${excerpt(value.subarray(start), EXCERPT_BYTES)}`);
  return { before: old, after: next };
}
