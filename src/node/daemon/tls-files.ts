import { createPrivateKey } from "node:crypto";
import { readFileSync, type Stats, statSync } from "node:fs";
import { createSecureContext } from "node:tls";
import { EXIT_CODES } from "../../core/base/exit-codes.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import { TextError, Utf8Converter } from "../../core/base/saved-text.ts";
import type { Timer, Timers } from "../../core/base/seams.ts";
import { Revocations } from "../../system/certificates/revocations.ts";
import type { TlsPair } from "../../system/certificates/trust.ts";
import { certificatesIn, expiryDayOf, isExpired } from "../../system/io/certificates.ts";
import type { TlsPaths } from "../settings/tls-config.ts";

/** How often the files are checked for a new certificate. */
const LOOK_MS = 2_000;
/** Far more than any chain of certificates. */
const FILE_BYTES_MAX = 1024 * 1024;
const READ_BY_OTHERS = 0o007;
const DER_SEQUENCE = 0x30;
const PEM_CRL = /-----BEGIN X509 CRL-----([^-]*)/g;

/** Reads a certificate, its key and any authorities, and checks that the first two match. Throws a ProgramError that names the file. */
export function readTls(paths: TlsPaths): TlsPair {
  const cert = textOf(paths.cert);
  const key = textOf(paths.key);
  if ((statSync(paths.key).mode & READ_BY_OTHERS) !== 0)
    throw problem(`'${paths.key}' is world-readable; chmod o= it`);
  const why = mismatchOf({ cert, key });
  if (why !== undefined) {
    const files = paths.cert === paths.key ? `'${paths.cert}' is` : `'${paths.cert}' and '${paths.key}' are`;
    throw problem(`${files} not a certificate and its key: ${why}`);
  }
  const { ca, crl, allowedHosts } = paths;
  return {
    cert,
    key,
    ...(ca !== undefined && { ca: authoritiesIn(ca) }),
    ...(crl !== undefined && { revoked: revokedIn(crl) }),
    ...(allowedHosts !== undefined && { allowedHosts }),
  };
}

/** Why a pair must not replace the one in use. */
export function flawOf(pair: TlsPair): string | undefined {
  const why = mismatchOf(pair);
  if (why !== undefined) return why;
  const [own] = certificatesIn(pair.cert);
  return own !== undefined && isExpired(own) ? `it expired on ${expiryDayOf(own)}` : undefined;
}

/** The text of a file of certificates, for a running node. Throws a ProgramError. */
export function publicTextOf(path: string): string {
  refuseSpecialFile(path);
  return textOf(path);
}

function mismatchOf({ cert, key }: TlsPair): string | undefined {
  try {
    createSecureContext({ cert, key });
    // TLS accepts an empty text, and a key of another type than the certificate's.
    const isMatch = certificatesIn(cert)[0]?.checkPrivateKey(createPrivateKey(key));
    return isMatch === true ? undefined : "the key does not belong to the first certificate";
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

/** TLS silently ignores what it cannot read in this file, and would then refuse every client. */
function authoritiesIn(path: string): string {
  const text = textOf(path);
  try {
    const certificates = certificatesIn(text);
    if (certificates.length > 0) return certificates.join("");
  } catch (error) {
    throw problem(`'${path}' has a damaged certificate; copy the file again`, error);
  }
  throw problem(`'${path}' has no certificate in PEM form; name the file of the clients' authority`);
}

/** As DER. Throws a ProgramError. */
export function revocationListsIn(path: string): readonly Buffer[] {
  refuseSpecialFile(path);
  const bytes = bytesOf(path);
  const isDer = bytes[0] === DER_SEQUENCE && !bytes.includes("-----BEGIN");
  return isDer
    ? [bytes]
    : [...textOf(path).matchAll(PEM_CRL)].map(([, body = ""]) => Buffer.from(body, "base64"));
}

function revokedIn(path: string): Revocations {
  const lists = revocationListsIn(path);
  try {
    if (lists.length > 0) return new Revocations(lists);
  } catch (error) {
    throw problem(`'${path}' is not a whole revocation list; copy the file again`, error);
  }
  throw problem(`'${path}' has no revocation list in DER or PEM form; openssl ca -gencrl makes one`);
}

/**
 * Polls the files. Once they have stopped changing, calls `onPair` with the new pair. While they are unusable it tries
 * again, because a change of their rights or of their directory may be all that they need, and calls `onProblem` once.
 */
export function watchTls(
  paths: TlsPaths,
  timers: Timers,
  { onPair, onProblem }: { onPair: (pair: TlsPair) => void; onProblem: (message: string) => void },
): Timer {
  let taken: string | undefined = marksOf(paths);
  let seen = taken;
  let told: string | undefined;
  return timers.every(LOOK_MS, () => {
    const marks = marksOf(paths);
    const isAtRest = marks === seen;
    seen = marks;
    if (marks === taken || !isAtRest) return;
    try {
      for (const path of filesOf(paths)) refuseSpecialFile(path);
      const pair = readTls(paths);
      const flaw = flawOf(pair);
      if (flaw !== undefined) throw problem(`the certificate '${paths.cert}' is unusable: ${flaw}`);
      onPair(pair);
      [taken, told] = [marks, undefined];
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      if (message !== told) onProblem(message);
      [taken, told] = [undefined, message];
    }
  });
}

/** A text that changes whenever one of the files does. */
export function marksOf(paths: TlsPaths): string {
  return filesOf(paths)
    .map(statsOf)
    .map((stats) => (stats === undefined ? "-" : `${stats.ino} ${stats.size} ${stats.mtimeMs}`))
    .join(" ");
}

function filesOf({ cert, key, ca = cert, crl = cert }: TlsPaths): readonly string[] {
  return [...new Set([cert, key, ca, crl])];
}

/** Undefined if the file cannot be reached. Reading it then gives the reason. */
function statsOf(path: string): Stats | undefined {
  try {
    return statSync(path);
  } catch {
    return undefined;
  }
}

/** A pipe would block the node's thread, and a device would fill its memory. */
function refuseSpecialFile(path: string): void {
  if (statsOf(path)?.isFile() === false) throw problem(`'${path}' is not a regular file`);
}

/** Decodes as Latin-1: PEM blocks are ASCII, and comments around them may use any code page. */
function textOf(path: string): string {
  try {
    const converter = new Utf8Converter();
    return Buffer.concat([converter.push(bytesOf(path)), converter.end()]).toString("latin1");
  } catch (error) {
    throw error instanceof TextError ? problem(`${path}: ${error.message}`, error) : error;
  }
}

function bytesOf(path: string): Buffer {
  if ((statsOf(path)?.size ?? 0) > FILE_BYTES_MAX)
    throw problem(
      `'${path}' is larger than 1 MiB, which is too much for certificates, a key or a revocation list`,
    );
  try {
    return readFileSync(path);
  } catch (error) {
    throw problem(`cannot read '${path}': ${(error as NodeJS.ErrnoException).code ?? error}`, error);
  }
}

function problem(message: string, cause?: unknown): ProgramError {
  return new ProgramError(message, { exitCode: EXIT_CODES.local, code: "tls", cause });
}
