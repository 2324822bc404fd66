import { generateKeyPairSync, type KeyObject, type X509Certificate } from "node:crypto";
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

/** An unsigned list as DER, from the issuer of this certificate. It revokes that one, and `others` more. */
export function revocationList({ certificate }: Issued, others = 0): Buffer {
  const { serialNumber, issuer, signature } = bodyOf(certificate);
  const now = new asn.Time(new Date());
  const serials = [
    ...Array.from({ length: others }, (_, index) => Uint32Array.of(index * 256 + 1).buffer),
    serialNumber,
  ];
  const revokedCertificates = serials.map(
    (userCertificate) => new asn.RevokedCertificate({ userCertificate, revocationDate: now }),
  );
  const tbsCertList = new asn.TBSCertList({ signature, issuer, thisUpdate: now, revokedCertificates });
  const list = new asn.CertificateList({
    tbsCertList,
    signatureAlgorithm: signature,
    signature: new ArrayBuffer(8),
  });
  return Buffer.from(AsnConvert.serialize(list));
}
