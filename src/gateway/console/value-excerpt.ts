import { changeLines, storedTitle } from "../../tools/kube/objects/object-text.ts";
import { readStored } from "../../tools/kube/objects/stored-object.ts";
import { excerpt } from "./bytes-text.ts";

const EXCERPT_BYTES = 120;

/** A value on one line. A Kubernetes object shows its name, or how it differs from `previous`, and never a secret. */
export function valueExcerpt(value: Uint8Array, previous?: Uint8Array): string {
  const stored = readStored(value);
  const words = stored && (changeLines(previous, value, {})?.join(", ") ?? storedTitle(stored));
  return excerpt(words === undefined ? value : new TextEncoder().encode(words), EXCERPT_BYTES);
}
