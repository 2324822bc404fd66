import { hkdfSync, randomBytes, timingSafeEqual } from "node:crypto";
import type { KeyPair } from "../../core/base/seams.ts";
import { type KeyFormat, verifierOfKey } from "../../core/base/verifier.ts";
import { SystemCrypto } from "./system-crypto.ts";

/** A principal's id and the secret that authenticates it. */
export interface Token {
  readonly id: string;
  /** 32 random bytes; in format 2, the first six are a mark instead. */
  readonly secret: Uint8Array;
}

const SECRET_BYTES = 32;
const DERIVED_BYTES = 32;
/** The prefix of format 2 secrets. They have the same syntax as format 1, so scripts and scanners match both. */
const MARK = Buffer.from("kvd2key_", "base64url");
/** Binds a verifier to its purpose. Any other value derived from a secret must use a different label. */
const VERIFIER_LABEL = "kvd principal verifier 1";
const PRIVATE_KEY_LABEL = "kvd principal private key 2";
/** 43 characters of base64url hold 32 bytes and two more bits. */
const TOKEN_PATTERN = /^([\w-][\w.@:-]{0,63})\.([A-Za-z0-9_-]{43})$/;

/** A token for `id` with a new random secret. */
export function newToken(id: string, format: KeyFormat = 2): Token {
  const secret = new Uint8Array(randomBytes(SECRET_BYTES));
  if (format === 2) secret.set(MARK);
  return { id, secret };
}

/** `ID.SECRET`, the secret in base64url. */
export function formatToken({ id, secret }: Token): string {
  return `${id}.${Buffer.from(secret).toString("base64url")}`;
}

/** Returns undefined unless the text exactly matches the output of `formatToken`. */
export function parseToken(text: string): Token | undefined {
  const [, id, encoded] = TOKEN_PATTERN.exec(text) ?? [];
  if (id === undefined || encoded === undefined) return undefined;
  const token = { id, secret: new Uint8Array(Buffer.from(encoded, "base64url")) };
  return formatToken(token) === text ? token : undefined;
}

/** Derives the 32-byte verifier that the cluster stores instead of the secret. */
export function verifierOf(token: Token): Uint8Array {
  return keysOf(token).verifier;
}

/** Derives a token's handshake keys. Only format 2 has a pair. */
export function keysOf(token: Token): { readonly verifier: Uint8Array; readonly pair?: KeyPair } {
  if (!MARK.equals(token.secret.subarray(0, MARK.length)))
    return { verifier: derived(token, VERIFIER_LABEL) };
  const crypto = new SystemCrypto();
  const pair = crypto.keyPair(derived(token, PRIVATE_KEY_LABEL));
  return { verifier: verifierOfKey(pair.publicKey, crypto), pair };
}

/**
 * HKDF-SHA-256 of the secret without salt, bound to its purpose and to the id. A slow hash is unnecessary, because
 * secrets have at least 208 random bits, which rules out dictionary attacks. Source: RFC 5869.
 */
function derived({ id, secret }: Token, label: string): Uint8Array {
  return new Uint8Array(hkdfSync("sha256", secret, "", `${label} ${id}`, DERIVED_BYTES));
}

/** Compares two verifiers in constant time. */
export function equalVerifiers(left: Uint8Array, right: Uint8Array): boolean {
  return left.length === right.length && timingSafeEqual(left, right);
}
