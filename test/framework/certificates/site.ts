import { generateKeyPairSync, type KeyObject, sign, type X509Certificate } from "node:crypto";
import { AsnConvert } from "@peculiar/asn1-schema";
import * as asn from "@peculiar/asn1-x509";
import { bodyOf, type Statement, signCertificate } from "../../../src/system/certificates/x509.ts";

export const DAY_MS = 86_400_000;

export interface Issued {
  readonly certificate: X509Certificate;
  readonly key: KeyObject;
  /** The key, the certificate and its whole chain. */
  readonly pem: string;
  readonly chain: string;
}

/** A certificate of a site that runs its own authorities. */
export function issue(kind: Statement["use"]["kind"], CN: string, issuer?: Issued, days = 9): Issued {
  const { publicKey, privateKey: key } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const statement = {
    subject: { CN },
    publicKey,
    expiryMs: Date.now() + days * DAY_MS,
    use: { kind, hosts: ["127.0.0.1"] },
  };
  const certificate = signCertificate(statement, issuer?.key ?? key, issuer?.certificate);
  const chain = `${certificate}${issuer?.chain ?? ""}`;
  return { certificate, key, chain, pem: `${key.export({ type: "pkcs8", format: "pem" })}${chain}` };
}

interface ListOptions {
  /** How the list spells its issuer, if not as the certificate does. */
  readonly issuer?: asn.Name;
  readonly signer?: Issued;
}

/** A list as DER, from the issuer of this certificate. It revokes `others` serial numbers, and then that certificate. */
export function revocationList({ certificate }: Issued, others = 0, options: ListOptions = {}): Buffer {
  const { serialNumber, issuer, signature } = bodyOf(certificate);
  const now = encoded(new asn.Time(new Date()));
  const entry = (serial: Uint8Array): Buffer => element(0x30, element(0x02, serial), now);
  const other = entry(Buffer.alloc(20, 1));
  const entries = Buffer.alloc(others * other.length, other);
  for (let index = 0; index < others; index++) entries.writeUInt32BE(index, index * other.length + 20);
  const revoked = element(0x30, entries, entry(new Uint8Array(serialNumber)));
  const body = element(0x30, encoded(signature), encoded(options.issuer ?? issuer), now, revoked);
  const bits = options.signer === undefined ? Buffer.alloc(8) : sign("sha256", body, options.signer.key);
  return element(0x30, body, encoded(signature), element(0x03, Buffer.of(0), bits));
}

function encoded(value: object): Buffer {
  return Buffer.from(AsnConvert.serialize(value));
}

/** The ASN.1 library would need minutes for a long list. */
function element(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts);
  const head = Buffer.of(tag, 0x84, 0, 0, 0, 0);
  head.writeUInt32BE(content.length, 2);
  return Buffer.concat([content.length < 0x80 ? Buffer.of(tag, content.length) : head, content]);
}
