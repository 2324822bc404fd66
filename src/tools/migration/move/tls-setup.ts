import { createPrivateKey } from "node:crypto";
import { existsSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { hinted, localError } from "../../../core/base/program-error.ts";
import { AUTHORITY_CERT_FILE, AUTHORITY_KEY_FILE } from "../../../system/certificates/authority.ts";
import { readBytes, textIn } from "../../../system/files/text-file.ts";
import { certificatesIn, isSignedBy } from "../../../system/io/certificates.ts";

const PEM = {
  name: "a certificate or key",
  bytesMax: 16 * 2 ** 20,
  advice: "run this as root, on a machine of etcd",
};
/** The names of the copies, beside kvd's settings. */
const COPIES = {
  "tls.cert": "etcd.crt",
  "tls.key": "etcd.key",
  "tls.ca": "etcd-ca.crt",
  "tls.crl": "etcd.crl",
};
/** kvd's unit hides these. */
const HIDDEN = /^\/(?:home|root|run\/user|tmp|var\/tmp)\//;

/** How a node gets at etcd's files for TLS. */
export interface TlsSetup {
  /** The member's settings, with paths that the node can read. */
  readonly settings: Readonly<Record<string, string>>;
  /** By their new path. */
  readonly copies: ReadonlyMap<string, { readonly original: string; readonly content: Uint8Array }>;
  /** For the node's data directory, where `kvadm cert renew` can replace it. */
  readonly pem: string | undefined;
}

export async function readPem(path: string): Promise<string> {
  return textIn(await readBytes(path, PEM), path);
}

/**
 * Leaves the authorities and the revocation list where they are if the node can read them, so that whatever updates them
 * reaches kvd. All else is copied into `directory`, which is undefined if the node runs as this user. Rejects with a ProgramError.
 */
export async function tlsSetupOf(
  given: TlsSetup["settings"],
  directory: string | undefined,
): Promise<TlsSetup> {
  const pem = await renewablePem(given);
  const { "tls.cert": _cert, "tls.key": _key, ...withoutPair } = given;
  const settings = { ...(pem === undefined ? given : withoutPair) };
  const copies = new Map<string, { original: string; content: Uint8Array }>();
  for (const [setting, name] of Object.entries(COPIES)) {
    const original = settings[setting];
    if (original === undefined) continue;
    const content = await readBytes(original, PEM);
    const isPair = setting === "tls.cert" || setting === "tls.key";
    if (directory === undefined || (!isPair && [original, realpathSync(original)].every(isPublic))) continue;
    settings[setting] = join(directory, name);
    copies.set(join(directory, name), { original, content });
  }
  return { settings, copies, pem };
}

/** Checks the pair. Returns it as one text if its authority can sign here, as under kubeadm. */
async function renewablePem(settings: TlsSetup["settings"]): Promise<string | undefined> {
  const { "tls.cert": certPath, "tls.key": keyPath, "tls.ca": caPath } = settings;
  if (certPath === undefined || keyPath === undefined) return undefined;
  const [cert, key, ca] = await Promise.all([certPath, keyPath, caPath].map((path) => path && readPem(path)));
  try {
    const [own] = certificatesIn(cert ?? "");
    if (own?.checkPrivateKey(createPrivateKey(key ?? "")) !== true) throw new Error("they do not match");
    const canSign =
      basename(caPath ?? "") === AUTHORITY_CERT_FILE &&
      existsSync(join(dirname(caPath ?? ""), AUTHORITY_KEY_FILE));
    return canSign && certificatesIn(ca ?? "").some((one) => isSignedBy(own, one))
      ? [key, cert, ca].join("\n")
      : undefined;
  } catch (cause) {
    const message = `'${certPath}' and '${keyPath}' are not a certificate and its key in PEM form: name this machine's configuration`;
    throw hinted("etcdConfig", localError("tls", message, cause));
  }
}

/** Whether every user can read the file. */
function isPublic(path: string): boolean {
  const isOpen = (at: string): boolean =>
    (statSync(at).mode & 0o001) !== 0 && (at === "/" || isOpen(dirname(at)));
  return !HIDDEN.test(path) && (statSync(path).mode & 0o004) !== 0 && isOpen(dirname(path));
}
