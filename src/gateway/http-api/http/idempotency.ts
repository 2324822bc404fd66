import type { ChosenIdentity } from "../../../client/options.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { CLIENT_BYTES } from "../../../core/kv/command.ts";
import { badRequest } from "./http-error.ts";

/** The minimum time for which a retry receives the original response. */
export const REPEATABLE_MS = 10 * 60_000;
const KEY = /^[\x20-\x7e]{1,255}$/;

/**
 * Derives a request ID from an `Idempotency-Key`. The ID is the same on every node and is scoped to the principal.
 * Throws a 400 if the key is invalid.
 */
export function idempotencyIdentity(
  key: string | readonly string[] | undefined,
  principal: string,
  { sha256 }: Pick<Crypto, "sha256">,
): ChosenIdentity | undefined {
  if (key === undefined) return undefined;
  const text = `${key}`;
  if (!KEY.test(text)) throw badRequest("Idempotency-Key: expected 1 to 255 printable characters");
  const named = new TextEncoder().encode(`idempotency key\0${principal}\0${text}`);
  return { client: sha256(named).slice(0, CLIENT_BYTES), sequence: 1, repeatableMs: REPEATABLE_MS };
}
