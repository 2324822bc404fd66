import { statSync } from "node:fs";
import type { Timer, Timers } from "../../core/base/seams.ts";
import type { TlsPaths } from "../../node/settings/tls-config.ts";
import {
  filesOf,
  flawOf,
  marksOf,
  mismatchOf,
  refuseSpecialFile,
  revocationListsIn,
  textOf,
  tlsProblem,
} from "../../system/certificates/files.ts";
import { Revocations } from "../../system/certificates/revocations.ts";
import type { TlsPair } from "../../system/certificates/trust.ts";
import { certificatesIn } from "../../system/io/certificates.ts";

/** How often the files are checked for a new certificate. */
const LOOK_MS = 2_000;
const READ_BY_OTHERS = 0o007;

/** Reads a certificate, its key and any authorities, and checks that the first two match. Throws a ProgramError that names the file. */
export function readTls(paths: TlsPaths): TlsPair {
  const cert = textOf(paths.cert);
  const key = textOf(paths.key);
  if ((statSync(paths.key).mode & READ_BY_OTHERS) !== 0)
    throw tlsProblem(`'${paths.key}' is world-readable; chmod o= it`);
  const why = mismatchOf({ cert, key });
  if (why !== undefined) {
    const files = paths.cert === paths.key ? `'${paths.cert}' is` : `'${paths.cert}' and '${paths.key}' are`;
    throw tlsProblem(`${files} not a certificate and its key: ${why}`);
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

/** TLS silently ignores what it cannot read in this file, and would then refuse every client. */
function authoritiesIn(path: string): string {
  const text = textOf(path);
  try {
    const certificates = certificatesIn(text);
    if (certificates.length > 0) return certificates.join("");
  } catch (error) {
    throw tlsProblem(`'${path}' has a damaged certificate; copy the file again`, error);
  }
  throw tlsProblem(`'${path}' has no certificate in PEM form; name the file of the clients' authority`);
}

function revokedIn(path: string): Revocations {
  const lists = revocationListsIn(path);
  try {
    if (lists.length > 0) return new Revocations(lists);
  } catch (error) {
    throw tlsProblem(`'${path}' is not a whole revocation list; copy the file again`, error);
  }
  throw tlsProblem(`'${path}' has no revocation list in DER or PEM form; openssl ca -gencrl makes one`);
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
    const isSettled = marks === seen;
    seen = marks;
    if (marks === taken || !isSettled) return;
    try {
      for (const path of filesOf(paths)) refuseSpecialFile(path);
      const pair = readTls(paths);
      const flaw = flawOf(pair);
      if (flaw !== undefined) throw tlsProblem(`the certificate '${paths.cert}' is unusable: ${flaw}`);
      onPair(pair);
      [taken, told] = [marks, undefined];
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      if (message !== told) onProblem(message);
      [taken, told] = [undefined, message];
    }
  });
}
