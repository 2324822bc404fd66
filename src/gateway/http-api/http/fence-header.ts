import { badRequest } from "./http-error.ts";
import { checkedKey } from "./keys.ts";
import { percentDecoded } from "./octets.ts";
import type { Route } from "./route.ts";

const FENCE = /^(.+):([1-9]\d{0,14})$/;

/** The lock specified by a write's `Kvd-Fence` header. */
export interface HeaderFence {
  readonly key: Uint8Array;
  readonly token: number;
}

/**
 * Parses the fence header. Throws a 400 if it is invalid or the route does not support fencing, since ignoring it would
 * be unsafe.
 */
export function fenceOf(
  { fence, path }: Pick<Route, "fence" | "path">,
  header: string | readonly string[] | undefined,
): HeaderFence | undefined {
  if (header === undefined) return undefined;
  if (fence !== true)
    throw badRequest(`Kvd-Fence does not apply to ${path}; only requests that change keys accept it`);
  const [, key = "", token] = FENCE.exec(`${header}`) ?? [];
  if (token === undefined)
    throw badRequest("Kvd-Fence: expected KEY:TOKEN; copy it from the fence field of the lock response");
  const bytes = percentDecoded(key, "+");
  if (bytes === undefined)
    throw badRequest("Kvd-Fence: a % in the key must be followed by two hexadecimal digits");
  return { key: checkedKey(bytes, ""), token: Number(token) };
}

/** Formats the fence header for a lock key and token. */
export function fenceText(key: Uint8Array, token: number): string {
  const encoded = [...key].map((byte) => {
    const character = String.fromCharCode(byte);
    return /[A-Za-z0-9._~/-]/.test(character)
      ? character
      : `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
  });
  return `${encoded.join("")}:${token}`;
}
