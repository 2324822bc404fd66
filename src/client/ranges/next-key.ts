import { keyAfter } from "../../core/base/bytes.ts";

interface Page {
  readonly items: readonly { readonly key: Uint8Array }[];
  readonly more: boolean;
  /** Only a page that may be empty although more keys follow has this. */
  readonly nextKey?: Uint8Array;
}

/** Where the page after this one starts. Undefined if this is the last. */
export function nextKeyOf({ items, more, nextKey }: Page): Uint8Array | undefined {
  const last = items.at(-1);
  return more ? (nextKey ?? (last && keyAfter(last.key))) : undefined;
}
