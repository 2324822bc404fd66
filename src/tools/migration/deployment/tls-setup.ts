import { createPrivateKey } from "node:crypto";
import { existsSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { hinted, localError } from "../../../core/base/program-error.ts";
import { AUTHORITY_CERT_FILE, AUTHORITY_KEY_FILE } from "../../../system/certificates/authority.ts";
import { readBytes, textIn } from "../../../system/files/text-file.ts";
import { certificatesIn, isSignedBy } from "../../../system/io/certificates.ts";
import { isKubeadms } from "./kubeadm.ts";
import type { Plan } from "./plan-file.ts";
import type { Services } from "./services.ts";

const PEM = {
  name: "a certificate, key or revocation list",
  bytesMax: 256 * 2 ** 20,
  advice: "run this as root, on an etcd host",
};
/** File names for the copies in kvd's configuration directory. */
const COPIES = {
  "tls.cert": "etcd.crt",
  "tls.key": "etcd.key",
  "tls.ca": "etcd-ca.crt",
  "tls.crl": "etcd.crl",
};
/** These paths are inaccessible in kvd's systemd sandbox. */
const HIDDEN = /^\/(?:home|root|run\/user|tmp|var\/tmp)\//;

/** How a node accesses etcd's TLS files. */
export interface TlsSetup {
  /** The member's settings, with paths that the node can read. */
  readonly settings: Readonly<Record<string, string>>;
  /** Keyed by destination path. */
  readonly copies: ReadonlyMap<string, { readonly original: string; readonly content: Uint8Array }>;
  /** For the node's data directory, where `kvadm cert renew` can replace it. */
  readonly pem: string | undefined;
}

export async function readPem(path: string): Promise<string> {
  return textIn(await readBytes(path, PEM), path);
}

/**
 * Uses files in place if the node can read them, so that kvd picks up renewals. Other files are copied to the
 * configuration directory. Rejects with a ProgramError.
 */
export async function tlsSetupOf(
  given: TlsSetup["settings"],
  { owner, settingsDirectory }: Pick<Services, "owner" | "settingsDirectory">,
): Promise<TlsSetup> {
  const pem = await renewablePem(given);
  const { "tls.cert": _cert, "tls.key": _key, ...withoutPair } = given;
  const settings = { ...(pem === undefined ? given : withoutPair) };
  const copies = new Map<string, { original: string; content: Uint8Array }>();
  for (const [setting, name] of Object.entries(COPIES)) {
    const original = settings[setting];
    if (original === undefined) continue;
    const content = await readBytes(original, PEM);
    const isReadable = owner === undefined || [original, realpathSync(original)].every(isPublic);
    // A node rejects a key file that other users can access.
    if (isReadable && (setting !== "tls.key" || (statSync(original).mode & 0o007) === 0)) continue;
    settings[setting] = join(settingsDirectory, name);
    copies.set(join(settingsDirectory, name), { original, content });
  }
  return { settings, copies, pem };
}

/** Validates the pair. Returns it as one PEM if kubeadm issued it (and will not renew it) and its CA can sign here. */
async function renewablePem(settings: TlsSetup["settings"]): Promise<string | undefined> {
  const { "tls.cert": certPath, "tls.key": keyPath, "tls.ca": caPath } = settings;
  if (certPath === undefined || keyPath === undefined) return undefined;
  const [cert, key, ca] = await Promise.all([certPath, keyPath, caPath].map((path) => path && readPem(path)));
  try {
    const [own] = certificatesIn(cert ?? "");
    if (own?.checkPrivateKey(createPrivateKey(key ?? "")) !== true) throw new Error("they do not match");
    const canSign =
      isKubeadms(certPath) &&
      basename(caPath ?? "") === AUTHORITY_CERT_FILE &&
      existsSync(join(dirname(caPath ?? ""), AUTHORITY_KEY_FILE));
    return canSign && certificatesIn(ca ?? "").some((one) => isSignedBy(own, one))
      ? [key, cert, ca].join("\n")
      : undefined;
  } catch (cause) {
    const message = `'${certPath}' and '${keyPath}' are not a certificate and its key in PEM form: specify this machine's configuration`;
    throw hinted("etcdConfig", localError("tls", message, cause));
  }
}

/**
 * The directory of the CA that signs the etcd listeners' certificates. Undefined if they use etcd's own files, so that no
 * client sees kvd's. Throws a ProgramError if this machine lacks it.
 */
export function etcdCaOf({ members: [member] }: Plan): string | undefined {
  const certificate = member?.settings["tls.cert"];
  if (!isKubeadms(certificate)) return undefined;
  const directory = dirname(certificate);
  if (existsSync(join(directory, AUTHORITY_KEY_FILE))) return directory;
  const message = `the API servers trust only etcd's CA, and this machine has no '${join(directory, AUTHORITY_KEY_FILE)}': run this on a control plane`;
  throw hinted("authority", localError("tls", message));
}

/** Whether the file is world-readable. */
function isPublic(path: string): boolean {
  const isOpen = (at: string): boolean =>
    (statSync(at).mode & 0o001) !== 0 && (at === "/" || isOpen(dirname(at)));
  return !HIDDEN.test(path) && (statSync(path).mode & 0o004) !== 0 && isOpen(dirname(path));
}
