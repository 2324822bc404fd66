import type { KeyInterval } from "./key-record.ts";

/** The keys that a request reads or writes. */
export interface KeyAccess extends KeyInterval {
  readonly access: "read" | "write";
}

/** The access to one key. */
export function keyAccess(access: KeyAccess["access"], key: Uint8Array): KeyAccess {
  // The smallest key above it: nothing lies between.
  const end = new Uint8Array(key.length + 1);
  end.set(key);
  return { access, start: key, end };
}
