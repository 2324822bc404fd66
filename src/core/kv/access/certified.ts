import { shortCrc32 } from "../../base/crc32.ts";
import { isKeyOnly, type Principal } from "./principal.ts";

// A client certificate identifies a principal. Those from kvadm also carry a tag for its key. Rotation thus invalidates
// both the certificate and the token, and a new principal with the same ID does not inherit it.

const UNIT = /^kvd key ([0-9a-f]+)$/;

/** The subject of a client certificate that TLS has verified. An attribute that occurs twice is a list. */
export interface Subject {
  readonly CN?: string | readonly string[] | undefined;
  readonly OU?: string | readonly string[] | undefined;
}

/** Formats a certificate rejection. The name is untrusted, so it is quoted and truncated. */
export function refusalText({ CN = "" }: Subject, reason: string): string {
  return `CN=${JSON.stringify(String(CN).slice(0, 100))}: ${reason}`;
}

/** Converts a certificate's common name to a user name. */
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
 * Returns the verifier for a certificate, given the principal that matches its common name. The caller must check it as
 * for a token, because a rotated verifier expires.
 */
export function certifiedVerifier(
  subject: Subject,
  principal: Principal | undefined,
): Uint8Array | undefined {
  const tag = keyTagIn(subject);
  if (tag === undefined) return principal && !isKeyOnly(principal) ? principal.verifier : undefined;
  return [principal?.verifier, principal?.former?.verifier].find((one) => one && keyTagOf(one) === tag);
}
