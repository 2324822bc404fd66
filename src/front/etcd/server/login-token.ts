import { createHmac, timingSafeEqual } from "node:crypto";
import type { Login } from "../../gateway/access/access.ts";

// The token that Authenticate returns is `kvd~ID~MAC`. The MAC covers what the cluster stores of the password or key that
// was shown, so every door can check the token, and it ends with that password or key. The MAC's key derives from the
// cluster's key, which no backup holds.

const TOKEN = /^kvd~([\w-]{1,86})~([\w-]{43})$/;

export function loginToken(id: string, verifier: Uint8Array, key: Uint8Array): string {
  return `kvd~${Buffer.from(id).toString("base64url")}~${macOf(id, verifier, key)}`;
}

/** Undefined for any other kind of token. */
export function loginOf(token: string, keys: readonly Uint8Array[]): Login | undefined {
  const [, encoded, mac] = TOKEN.exec(token) ?? [];
  if (encoded === undefined || mac === undefined) return undefined;
  const id = Buffer.from(encoded, "base64url").toString();
  return {
    id,
    proves: (verifier) =>
      keys.some((key) => timingSafeEqual(Buffer.from(mac), Buffer.from(macOf(id, verifier, key)))),
  };
}

function macOf(id: string, verifier: Uint8Array, key: Uint8Array): string {
  return createHmac("sha256", key).update(`${id}\0`).update(verifier).digest("base64url");
}
