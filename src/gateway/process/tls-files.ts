import { statSync } from "node:fs";
import { ProgramError } from "../../core/base/program-error.ts";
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

/** Reads a certificate, its key and any CAs, and checks that the first two match. Throws a ProgramError that names the file. */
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
  const { ca, crl, allowedHosts, trustsRoots } = paths;
  return {
    cert,
    key,
    ...(ca !== undefined && { ca: authoritiesIn(ca) }),
    ...(trustsRoots && { trustsRoots }),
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
  throw tlsProblem(`'${path}' has no certificate in PEM format; specify the client CA file`);
}

function revokedIn(path: string): Revocations {
  try {
    const lists = revocationListsIn(path);
    if (lists.length > 0) return new Revocations(lists);
  } catch (error) {
    if (error instanceof ProgramError) throw error;
    throw tlsProblem(`'${path}' is not a complete revocation list; copy the file again`, error);
  }
  throw tlsProblem(`'${path}' has no revocation list in DER or PEM format; openssl ca -gencrl creates one`);
}

/** Like `readTls`, but returns the reason why the files are unusable. */
export function tlsOrProblem(paths: TlsPaths): TlsPair | string {
  try {
    return readTls(paths);
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

interface TlsWatcher {
  /** The TLS material that the port currently uses. */
  readonly pair: TlsPair;
  onPair(pair: TlsPair): void;
  /** Why the new certificate, key or CAs are unusable. */
  onProblem(message: string): void;
  /** Called when the files become usable again. */
  onUsable?(): void;
  /** Why the revocation list is unusable. Undefined once it is usable again. */
  onListProblem(message: string | undefined): void;
}

/**
 * Polls the files, and calls `onPair` after each change. The revocation list is tracked separately, so that an unusable
 * certificate does not hold back a revocation, nor an unusable list a renewal.
 */
export function watchTls({ crl, ...own }: TlsPaths, timers: Timers, watcher: TlsWatcher): Timer {
  let { pair } = watcher;
  const renew = (part: Partial<TlsPair>): void => {
    watcher.onPair({ ...pair, ...part });
    pair = { ...pair, ...part };
  };
  const loadOwn = (): void => {
    renew(renewalIn(own));
    watcher.onUsable?.();
  };
  const looks = [follow(filesOf(own), loadOwn, watcher.onProblem)];
  if (crl !== undefined) {
    const load = (): void => {
      renew({ revoked: revokedIn(crl) });
      watcher.onListProblem(undefined);
    };
    looks.push(follow([crl], load, watcher.onListProblem));
  }
  return timers.every(LOOK_MS, () => {
    for (const look of looks) look();
  });
}

function renewalIn(paths: TlsPaths): TlsPair {
  for (const path of filesOf(paths)) refuseSpecialFile(path);
  const pair = readTls(paths);
  const flaw = flawOf(pair);
  if (flaw !== undefined) throw tlsProblem(`the certificate '${paths.cert}' is unusable: ${flaw}`);
  return pair;
}

/**
 * Returns a function that polls the files and calls `load` once they stop changing. If `load` throws, it calls `onProblem`
 * once and keeps retrying, because a change to their permissions or directory may fix the error.
 */
function follow(
  paths: readonly string[],
  load: () => void,
  onProblem: (message: string) => void,
): () => void {
  let taken: string | undefined = marksOf(paths);
  let seen = taken;
  let told: string | undefined;
  return () => {
    const marks = marksOf(paths);
    const isSettled = marks === seen;
    seen = marks;
    if (marks === taken || !isSettled) return;
    try {
      load();
      [taken, told] = [marks, undefined];
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      if (message !== told) onProblem(message);
      [taken, told] = [undefined, message];
    }
  };
}
