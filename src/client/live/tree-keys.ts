// The mapping between a tree of settings and the keys below a prefix.
//
//   db: {host: a}          db/host is "a"
//   labels: {app/id: x}    labels/app~1id is "x": a slash in a name is escaped, as in a JSON Pointer
//   routes: {}             routes/ is empty, like a folder in Consul
//   password: null         no key

import { utf8Text } from "../../core/base/text/utf8.ts";
import { shownKey } from "../../core/kv/key-text.ts";
import { misuse } from "../arguments/misuse.ts";
import type { Item } from "../watches/states.ts";

type Folder = Record<string, unknown>;

/** Without a separator at its end, the prefix `app` would also have the keys of `apple/`. */
export function refuseOpenPrefix(prefix: Uint8Array): void {
  if (/[\p{L}\p{N}]$/u.test(new TextDecoder().decode(prefix)))
    throw misuse(
      `the prefix ${shownKey(prefix)} also matches longer names: end it with a separator, such as /`,
    );
}

/** An empty name is `~2`. A tilde is escaped only where it could be misread, so that other names equal their keys. */
export function segmentOf(name: string): string {
  return name.replaceAll(/~(?=0*1)|^~(?=0*2$)/g, "~0").replaceAll("/", "~1") || "~2";
}

function unescaped(segment: string): string {
  if (segment === "~2") return "";
  return segment.replaceAll(/~0*1|^~0+2$/g, (sequence) =>
    sequence === "~1" ? "/" : `~${sequence.slice(2)}`,
  );
}

/** The key without its prefix. Throws `bad_request` unless it is UTF-8. */
export function nameOf(key: Uint8Array, prefix: Uint8Array): string {
  const name = utf8Text(key.subarray(prefix.length));
  if (name === undefined) throw misuse(`the key ${shownKey(key)} is not UTF-8`);
  return name;
}

export function isEmptyMap(name: string, value: Uint8Array): boolean {
  return value.length === 0 && (name === "" || name.endsWith("/"));
}

/** The names that lead to a key in the tree. */
export function pathOf(name: string): readonly string[] {
  return name.includes("~") ? name.split("/").map(unescaped) : name.split("/");
}

/** Nests the values of a prefix. Throws `bad_request` for a key that has no place in a tree. */
export function treeOf(items: Iterable<Item>, prefix: Uint8Array, read: (item: Item) => unknown): Folder {
  const root: Folder = {};
  const folders = new Set<unknown>([root]);
  for (const item of items) {
    const name = nameOf(item.key, prefix);
    const path = pathOf(name);
    let folder = root;
    for (const [depth, member] of path.entries()) {
      const isLast = depth === path.length - 1;
      if (isLast && isEmptyMap(name, item.value)) break;
      if (!Object.hasOwn(folder, member)) {
        const value = isLast ? read(item) : {};
        if (!isLast) folders.add(value);
        // An assignment to `__proto__` would replace the prototype.
        if (member in folder) Object.defineProperty(folder, member, { enumerable: true, writable: true });
        folder[member] = value;
      } else if (isLast || !folders.has(folder[member]))
        throw misuse(`${name.split("/", depth + 1).join("/")} is both a key and a folder`);
      folder = folder[member] as Folder;
    }
  }
  return root;
}
