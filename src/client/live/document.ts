import { shownKey } from "../../core/kv/key-text.ts";
import { misuse } from "../arguments/misuse.ts";
import { text } from "../text.ts";
import type { Item } from "../watches/states.ts";

type Folder = Record<string, unknown>;

/** Without a separator at its end, the prefix `app` would also have the keys of `apple/`. */
export function refuseOpenPrefix(prefix: Uint8Array): void {
  if (/[\p{L}\p{N}]$/u.test(new TextDecoder().decode(prefix)))
    throw misuse(
      `the prefix ${shownKey(prefix)} also matches longer names: end it with a separator, such as /`,
    );
}

/** Nests the values of a prefix at each slash of their names. Throws if a name is both a value and a folder. */
export function treeOf(items: Iterable<Item>, prefix: Uint8Array, read: (item: Item) => unknown): Folder {
  const root: Folder = {};
  const folders = new Set<unknown>([root]);
  for (const item of items) {
    const path = text(item.key.subarray(prefix.length)).split("/");
    let folder = root;
    for (const [depth, name] of path.entries()) {
      const isLast = depth === path.length - 1;
      if (!Object.hasOwn(folder, name)) {
        const value = isLast ? read(item) : {};
        if (!isLast) folders.add(value);
        // An assignment to `__proto__` would replace the prototype.
        if (name in folder) Object.defineProperty(folder, name, { enumerable: true, writable: true });
        folder[name] = value;
      } else if (isLast || !folders.has(folder[name]))
        throw new Error(
          `${path.slice(0, depth + 1).join("/")} is both a key and a folder: delete one of them`,
        );
      folder = folder[name] as Folder;
    }
  }
  return root;
}
