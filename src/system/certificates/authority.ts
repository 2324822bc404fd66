import {
  createPrivateKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
  type X509Certificate,
} from "node:crypto";
import { join } from "node:path";
import { hinted, localError } from "../../core/base/program-error.ts";
import { subjectOf } from "../../core/kv/access/certified.ts";
import { certificatesIn, expiryDayOf, expiryMsOf, isExpired, isSignedBy } from "../io/certificates.ts";
import { readPrivateFile, readSavedText } from "../io/private-file.ts";
import type { Statement } from "./x509.ts";

export const AUTHORITY_CERT_FILE = "ca.crt";
/** The certificate is public, and `cp` keeps its mode in the copies that other users have to read. */
export const AUTHORITY_CERT_MODE = 0o644;
export const AUTHORITY_KEY_FILE = "ca.key";

const DAY_MS = 24 * 3_600_000;
export const AUTHORITY_VALID_MS = 3650 * DAY_MS;
/** Apple platforms reject server certificates that are valid for more than 825 days. */
export const NODE_VALID_MS = 730 * DAY_MS;
const COMMON_NAME_CHARACTERS_MAX = 64;
export const LOOPBACK_HOSTS: readonly string[] = ["localhost", "127.0.0.1", "::1"];

/** Few commands sign anything, so the library is loaded lazily. */
const x509 = () => import("./x509.ts");

/** A certificate authority. Its key stays on the operator's machine. */
export class Authority {
  readonly certificate: X509Certificate;
  /** All certificates of its file, which nodes trust. There are several while one CA replaces another. */
  readonly trusted: readonly X509Certificate[];
  readonly #key: KeyObject;

  private constructor(certificate: X509Certificate, trusted: readonly X509Certificate[], key: KeyObject) {
    this.certificate = certificate;
    this.trusted = trusted;
    this.#key = key;
  }

  static async create(validMs = AUTHORITY_VALID_MS): Promise<Authority> {
    const { publicKey, privateKey } = newPair();
    // Clients look a CA up by its name, so two clusters must not share one.
    const subject = { CN: `kvd authority ${randomBytes(4).toString("hex")}` };
    const certificate = (await x509()).signCertificate(
      { subject, publicKey, expiryMs: Date.now() + validMs, use: { kind: "authority" } },
      privateKey,
    );
    return new Authority(certificate, [certificate], privateKey);
  }

  /** Reads a CA's certificate and key, also from other tools. A ProgramError names an unusable file. */
  static read(directory: string): Authority {
    const [certPath, keyPath] = [join(directory, AUTHORITY_CERT_FILE), join(directory, AUTHORITY_KEY_FILE)];
    const [certText, keyText] = [readSavedText(certPath).text, readPrivateFile(keyPath)];
    const trusted = parsed(() => certificatesIn(certText), `'${certPath}' has a damaged certificate`);
    const key = parsed(
      () => createPrivateKey({ key: keyText, passphrase: "" }),
      `'${keyPath}' is not an unencrypted PEM private key`,
    );
    if (key.asymmetricKeyType !== "ec" && key.asymmetricKeyType !== "rsa")
      throw problem(`'${keyPath}' is an ${key.asymmetricKeyType} key, and kvadm signs only with EC and RSA`);
    const certificate = trusted.find((one) => one.checkPrivateKey(key));
    if (certificate === undefined)
      throw problem(
        `'${certPath}' has no PEM certificate for the key '${keyPath}': restore the matching file`,
      );
    if (!certificate.ca) throw problem(`'${certPath}' is not a CA certificate`);
    return new Authority(certificate, trusted, key);
  }

  /** The contents of the CA's two files, by name. */
  get files(): ReadonlyMap<string, string> {
    return new Map([
      [AUTHORITY_CERT_FILE, this.trusted.join("")],
      [AUTHORITY_KEY_FILE, pemOf(this.#key)],
    ]);
  }

  /** Whether this CA signed the certificate, and the certificate has not expired. */
  vouchesFor(certificate: X509Certificate): boolean {
    return !isExpired(certificate) && isSignedBy(certificate, this.certificate);
  }

  /** The same CA with a new expiry. It keeps its key, so the certificates that it has issued stay valid. */
  async extended(validMs = AUTHORITY_VALID_MS): Promise<Authority> {
    const old = this.certificate;
    if (!isSignedBy(old, old)) throw problem("this is an intermediate CA, so only its issuer can renew it");
    const fresh = (await x509()).extendCertificate(old, Date.now() + validMs, this.#key);
    const renewed = new Authority(fresh, this.trusted.with(this.trusted.indexOf(old), fresh), this.#key);
    // This throws if nodes would refuse the clients of the renewed CA.
    await renewed.forClient("rehearsal", "0");
    return renewed;
  }

  /** A node's PEM file: a new key, its certificate for these hosts and for loopback, and the trusted CAs. */
  async forNode(name: string, hosts: readonly string[], validMs = NODE_VALID_MS): Promise<string> {
    const subject = { CN: `kvd node ${name}`.slice(0, COMMON_NAME_CHARACTERS_MAX) };
    const use = { kind: "server", hosts: [...new Set([...hosts, ...LOOPBACK_HOSTS])] } as const;
    return (await this.#issue({ subject, use }, validMs)) + this.trusted.join("");
  }

  /** A client's PEM file: a new key and its certificate. A rotation can invalidate it, so it defaults to the maximum lifetime. */
  forClient(id: string, keyTag: string, validMs = Number.POSITIVE_INFINITY): Promise<string> {
    return this.#issue({ subject: subjectOf(id, keyTag), use: { kind: "client" } }, validMs);
  }

  async #issue(statement: Pick<Statement, "subject" | "use">, validMs: number): Promise<string> {
    const { certificate } = this;
    if (isExpired(certificate))
      throw problem(`the CA expired on ${expiryDayOf(certificate)}: run kvadm cert renew-authority`);
    const { publicKey, privateKey } = newPair();
    const expiryMs = Math.min(Date.now() + validMs, expiryMsOf(certificate));
    const { signCertificate } = await x509();
    const pem =
      pemOf(privateKey) + signCertificate({ ...statement, publicKey, expiryMs }, this.#key, certificate);
    const use = statement.use.kind === "server" ? "server" : "client";
    const { refusalOf } = await import("./dry-run.ts");
    const refusal = await refusalOf(pem, use, this.trusted);
    if (refusal === undefined) return pem;
    const message =
      `TLS rejects a ${use} certificate from this CA (${refusal}), so it was not saved: ` +
      `check the dates, purposes and name constraints in ${AUTHORITY_CERT_FILE}`;
    throw hinted("authority", problem(message));
  }
}

function newPair(): { readonly publicKey: KeyObject; readonly privateKey: KeyObject } {
  return generateKeyPairSync("ec", { namedCurve: "P-256" });
}

function pemOf(key: KeyObject): string {
  return key.export({ type: "pkcs8", format: "pem" }).toString();
}

function parsed<Value>(parse: () => Value, flaw: string): Value {
  try {
    return parse();
  } catch (error) {
    throw problem(`${flaw}: restore it from your backup`, error);
  }
}

function problem(message: string, cause?: unknown): Error {
  return localError("tls", message, cause);
}
