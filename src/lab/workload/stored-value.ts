import { VALUE_BYTES_MAX } from "../../core/base/limits.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** The tag suffix for values that may reach the maximum size. */
const LARGE_MARK = "!";
/** The space for the tag, which precedes the padding. */
const TAG_BYTES_MAX = 100;

/** Marks a tag so that its value can be any size up to the maximum. */
export function largeTag(tag: string): string {
  return `${tag}${LARGE_MARK}`;
}

/**
 * The value size for a tag. Most are small, like configuration data; some span several datagrams and log rows, and a
 * few span many.
 */
function sizeOf(tag: string): number {
  let mixed = 2166136261;
  for (const character of tag) mixed = Math.imul(mixed ^ character.charCodeAt(0), 16777619) >>> 0;
  const kind = mixed % 500;
  const fraction = Math.floor(mixed / 500) / (2 ** 32 / 500);
  if (tag.endsWith(LARGE_MARK)) return Math.floor(fraction * (VALUE_BYTES_MAX - TAG_BYTES_MAX));
  if (kind === 0) return Math.floor(fraction * 100_000);
  return kind < 25 ? Math.floor(fraction * 6_000) : Math.floor(fraction * 200);
}

/** The value for this tag. It is derived entirely from the tag, so that a read can verify every byte. */
export function encodeTagged(tag: string): Uint8Array {
  return encoder.encode(`${tag} ${tag}`.padEnd(tag.length + 1 + sizeOf(tag), `${tag}.`));
}

/** Extracts a value's tag. For a corrupt value, returns a tag that matches no put. */
export function decodeTagged(value: Uint8Array): string {
  const text = decoder.decode(value);
  const tag = text.slice(0, Math.max(0, text.indexOf(" ")));
  const expected = decoder.decode(encodeTagged(tag));
  return tag.length > 0 && text === expected ? tag : `damaged:${text.slice(0, 60)}`;
}
