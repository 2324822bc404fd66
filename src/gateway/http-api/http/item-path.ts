import { lockKey } from "../../../core/kv/lock-key.ts";
import { badRequest } from "./http-error.ts";
import { checkedKey } from "./keys.ts";
import { percentDecoded } from "./octets.ts";

const HISTORY = "/history";

/** Whether this is a key history path. `remainder` is the part after `/v1/kv/`. */
export function isHistoryPath(remainder: string): boolean {
  return remainder.endsWith(HISTORY) && remainder.length > HISTORY.length;
}

/** Extracts the key from a history path. */
export function historyKey(remainder: string): Uint8Array {
  return keyOf(remainder.slice(0, -HISTORY.length));
}

/**
 * Decodes the percent-encoded key after `/v1/kv/`. Slashes need no encoding, except in a trailing `/history`, which
 * would otherwise select the history route.
 */
export function itemKey(remainder: string): Uint8Array {
  if (isHistoryPath(remainder))
    throw badRequest(
      "this path is a key's history, which can only be read; write the key's own slash as %2F",
    );
  return keyOf(remainder);
}

/** Extracts a lock or election name from the rest of the path. */
export function lockNameOf(remainder: string): Uint8Array {
  const name = percentDecoded(remainder, "+");
  if (name === undefined) throw badRequest("a % in the path must be followed by two hexadecimal digits");
  if (name.length === 0) throw badRequest("the path must include a name");
  checkedKey(lockKey(name, 1), "");
  return name;
}

function keyOf(remainder: string): Uint8Array {
  const key = percentDecoded(remainder, "+");
  if (key === undefined) throw badRequest("a % in the path must be followed by two hexadecimal digits");
  return checkedKey(key, "say /v1/kv/KEY");
}

/** After these prefixes, the path is taken byte for byte. */
const BYTES = ["/v1/kv/", "/v1/locks/", "/v1/elections/"];

/**
 * Protects the key in a path from the router, which decodes percent-encoding as UTF-8 and cannot tell `/`
 * from `%2F`.
 */
export function protectedUrl(target: string): string {
  // Clients send an absolute URL to a proxy, which may forward it unchanged.
  const url = target.replace(/^https?:\/\/[^/?#]*/i, "");
  if (!BYTES.some((start) => url.startsWith(start))) return url;
  const question = url.indexOf("?");
  const path = question === -1 ? url : url.slice(0, question);
  return path.replaceAll("%", "%25") + (question === -1 ? "" : url.slice(question));
}
