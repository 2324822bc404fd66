import { createPrivateKey } from "node:crypto";
import { readFileSync, type Stats, statSync } from "node:fs";
import { createSecureContext } from "node:tls";
import { localError, type ProgramError } from "../../core/base/program-error.ts";
import { decoderFor } from "../../core/base/text/saved-text.ts";
import { certificatesIn, expiryDayOf, isExpired } from "../io/certificates.ts";
import { elementAt, TAGS } from "./der.ts";
import type { TlsPair } from "./trust.ts";

/** Far larger than any certificate chain. */
const CERTIFICATES = { what: "certificates or a key", mibMax: 1 };
/** Enough for millions of entries. A listener keeps the lists in memory. */
const LISTS = { what: "revocation lists", mibMax: 256 };
const PEM_CRL = /-----BEGIN X509 CRL-----([^-]*)/g;
/** cfssl writes base64 without the PEM header and footer. */
const BARE_CRL = /^(M[^-]*)$/g;

/** The paths of a listener's TLS files. */
interface Files {
  readonly cert: string;
  readonly key: string;
  readonly ca?: string | undefined;
  readonly crl?: string | undefined;
}

/** Validates a replacement key pair. */
export function flawOf(pair: TlsPair): string | undefined {
  const why = mismatchOf(pair);
  if (why !== undefined) return why;
  const [own] = certificatesIn(pair.cert);
  return own !== undefined && isExpired(own) ? `it expired on ${expiryDayOf(own)}` : undefined;
}

/** Reads a certificate file for a running node. Throws a ProgramError. */
export function publicTextOf(path: string): string {
  refuseSpecialFile(path);
  return textOf(path);
}

export function mismatchOf({ cert, key }: TlsPair): string | undefined {
  try {
    createSecureContext({ cert, key });
    // TLS itself accepts an empty string, and a key whose type differs from the certificate's.
    const isMatch = certificatesIn(cert)[0]?.checkPrivateKey(createPrivateKey(key));
    if (isMatch === undefined) return "there is no certificate";
    return isMatch ? undefined : "the key does not match the first certificate";
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

/** Returns DER. Throws a ProgramError, or a RangeError if a DER list is truncated. */
export function revocationListsIn(path: string): readonly Buffer[] {
  refuseSpecialFile(path);
  const bytes = bytesOf(path, LISTS);
  if (bytes[0] !== TAGS.sequence || bytes.includes("-----BEGIN")) {
    const text = textOf(path, bytes);
    return [...text.matchAll(PEM_CRL), ...text.matchAll(BARE_CRL)].map(([, body = ""]) =>
      Buffer.from(body, "base64"),
    );
  }
  const lists: Buffer[] = [];
  for (let rest = bytes; rest[0] === TAGS.sequence;) {
    const { end } = elementAt(rest, 0);
    lists.push(rest.subarray(0, end));
    rest = rest.subarray(end);
  }
  return lists;
}

/** A string that changes whenever one of the files or its permissions do. */
export function marksOf(paths: readonly string[]): string {
  return paths
    .map(statsOf)
    .map((stats) =>
      stats === undefined
        ? "-"
        : `${stats.ino} ${stats.size} ${stats.mtimeMs} ${stats.mode} ${stats.uid} ${stats.gid}`,
    )
    .join(" ");
}

export function filesOf({ cert, key, ca = cert, crl = cert }: Files): readonly string[] {
  return [...new Set([cert, key, ca, crl])];
}

/** Undefined if the file is inaccessible. A later read reports the reason. */
function statsOf(path: string): Stats | undefined {
  try {
    return statSync(path);
  } catch {
    return undefined;
  }
}

/** Reading a pipe would block the process, and reading a device could exhaust its memory. */
export function refuseSpecialFile(path: string): void {
  if (statsOf(path)?.isFile() === false) throw tlsProblem(`'${path}' is not a regular file`);
}

/** PEM blocks are ASCII, and comments around them may use any code page. So invalid text is no error. */
export function textOf(path: string, bytes = bytesOf(path, CERTIFICATES)): string {
  return decoderFor(bytes, { fatal: false }).decode(bytes);
}

function bytesOf(path: string, { what, mibMax }: typeof LISTS): Buffer {
  if ((statsOf(path)?.size ?? 0) > mibMax * 2 ** 20)
    throw tlsProblem(`'${path}' is larger than ${mibMax} MiB, the limit for ${what}`);
  try {
    return readFileSync(path);
  } catch (error) {
    throw tlsProblem(`cannot read '${path}': ${(error as NodeJS.ErrnoException).code ?? error}`, error);
  }
}

export function tlsProblem(message: string, cause?: unknown): ProgramError {
  return localError("tls", message, cause);
}
