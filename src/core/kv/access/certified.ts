import { shortCrc32 } from "../../base/crc32.ts";
import { isKeyOnly, type Principal } from "./principal.ts";

// A client certificate names a principal. One from kvadm also names that principal's key, by a tag. So a rotation
// invalidates the certificate together with the token, and a new principal with the same id does not inherit it.

const UNIT = /^kvd key ([0-9a-f]+)$/;

/** The subject of a client certificate that TLS has verified. An attribute that occurs twice is a list. */
export interface Subject {
  readonly CN?: string | readonly string[] | undefined;
  readonly OU?: string | readonly string[] | undefined;
}

/** Says which certificate was refused, and why. The name is untrusted, so it is quoted and truncated. */
export function refusalText({ CN = "" }: Subject, reason: string): string {
  return `CN=${JSON.stringify(String(CN).slice(0, 100))}: ${reason}`;
}

/** A certificate's common name, in the form of a user's name. */
export function authorOf({ CN }: Subject): string {
  return String(CN || "?")
    .slice(0, 64)
    .replace(/[^ -~]/g, "?");
}

/** Identifies one of a principal's keys. It is too short to reveal the verifier. */
export function keyTagOf(verifier: Uint8Array): string {
  return shortCrc32(verifier, 0).toString(16);
}

/** Identifies a principal's password. Empty if it has none. */
export function passwordTagOf(passwordHash = ""): string {
  return passwordHash && keyTagOf(new TextEncoder().encode(passwordHash));
}

/** The subject of a certificate that authenticates a principal while it has the key with this tag. */
export function subjectOf(id: string, keyTag: string): { readonly OU: string; readonly CN: string } {
  return { OU: `kvd key ${keyTag}`, CN: id };
}

/** Undefined for a certificate that kvadm did not issue. */
export function keyTagIn({ OU }: Subject): string | undefined {
  return typeof OU === "string" ? UNIT.exec(OU)?.[1] : undefined;
}

/**
 * The verifier that a certificate stands for, given the principal with its common name. The caller checks it like a
 * token's, because a former verifier is valid only for a time.
 */
export function certifiedVerifier(
  subject: Subject,
  principal: Principal | undefined,
): Uint8Array | undefined {
  const tag = keyTagIn(subject);
  if (tag === undefined) return principal && !isKeyOnly(principal) ? principal.verifier : undefined;
  return [principal?.verifier, principal?.former?.verifier].find((one) => one && keyTagOf(one) === tag);
}
