import { createHash, type KeyObject, randomBytes, sign, X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { AsnConvert, OctetString } from "@peculiar/asn1-schema";
import * as asn from "@peculiar/asn1-x509";
import { BACKDATED_MS } from "../io/certificates.ts";

const SERIAL_BYTES = 16;
const ATTRIBUTES = { OU: "2.5.4.11", CN: "2.5.4.3" } as const;
/** SHA-256 signature algorithms by signer key type (RFC 5758, RFC 4055). */
const SIGNATURES: Readonly<Record<string, asn.AlgorithmIdentifier>> = {
  ec: new asn.AlgorithmIdentifier({ algorithm: "1.2.840.10045.4.3.2" }),
  rsa: new asn.AlgorithmIdentifier({ algorithm: "1.2.840.113549.1.1.11", parameters: null }),
};

/** The contents of a new certificate. */
export interface Statement {
  readonly subject: { readonly OU?: string; readonly CN: string };
  readonly publicKey: KeyObject;
  readonly expiryMs: number;
  /** Each certificate has a single purpose, so a node certificate cannot be used as a client certificate. */
  readonly use:
    | { readonly kind: "authority" | "client" }
    | { readonly kind: "server"; readonly hosts: readonly string[] };
}

/** Creates a certificate (RFC 5280) with an EC or RSA key. Without an issuer it is self-signed. */
export function signCertificate(
  { subject, publicKey, expiryMs, use }: Statement,
  signer: KeyObject,
  issuer?: X509Certificate,
): X509Certificate {
  const spki = publicKey.export({ type: "spki", format: "der" });
  const keyId = new asn.SubjectKeyIdentifier(createHash("sha256").update(spki).digest().subarray(0, 20));
  const above = issuer && bodyOf(issuer);
  const body = new asn.TBSCertificate({
    version: asn.Version.v3,
    // The first byte keeps the number positive, and its encoding minimal.
    serialNumber: Uint8Array.of(1, ...randomBytes(SERIAL_BYTES)).buffer,
    issuer: above?.subject ?? nameOf(subject),
    subject: nameOf(subject),
    subjectPublicKeyInfo: AsnConvert.parse(spki, asn.SubjectPublicKeyInfo),
    extensions: new asn.Extensions([
      ...extensionsFor(use),
      extension(asn.id_ce_subjectKeyIdentifier, keyId),
      ...(above === undefined ? [] : issuerKeyId(above)),
    ]),
  });
  return signed(body, expiryMs, signer);
}

/** Reissues a self-signed certificate with a new expiry. Everything signed under the old one remains valid. */
export function extendCertificate(
  own: X509Certificate,
  expiryMs: number,
  signer: KeyObject,
): X509Certificate {
  // Keep the serial number, because some certificates, such as easy-rsa's, use it to identify their issuer.
  return signed(bodyOf(own), expiryMs, signer);
}

function signed(body: asn.TBSCertificate, expiryMs: number, signer: KeyObject): X509Certificate {
  const signatureAlgorithm = SIGNATURES[signer.asymmetricKeyType ?? ""] as asn.AlgorithmIdentifier;
  const notBefore = new Date(Date.now() - BACKDATED_MS);
  const tbsCertificate = new asn.TBSCertificate({
    ...body,
    signature: signatureAlgorithm,
    validity: new asn.Validity({ notBefore, notAfter: new Date(expiryMs) }),
  });
  const signatureValue = Uint8Array.from(sign("sha256", encoded(tbsCertificate), signer)).buffer;
  return new X509Certificate(
    encoded(new asn.Certificate({ tbsCertificate, signatureAlgorithm, signatureValue })),
  );
}

function extensionsFor(use: Statement["use"]): readonly asn.Extension[] {
  const { keyCertSign, cRLSign, digitalSignature } = asn.KeyUsageFlags;
  const cA = use.kind === "authority";
  const common = [
    extension(asn.id_ce_basicConstraints, new asn.BasicConstraints({ cA }), true),
    extension(asn.id_ce_keyUsage, new asn.KeyUsage(cA ? keyCertSign | cRLSign : digitalSignature), true),
  ];
  if (cA) return common;
  const purpose = use.kind === "server" ? asn.id_kp_serverAuth : asn.id_kp_clientAuth;
  common.push(extension(asn.id_ce_extKeyUsage, new asn.ExtendedKeyUsage([purpose])));
  if (use.kind !== "server") return common;
  const names = use.hosts.map(
    (host) => new asn.GeneralName(isIP(host) === 0 ? { dNSName: host } : { iPAddress: host }),
  );
  return [...common, extension(asn.id_ce_subjectAltName, new asn.SubjectAlternativeName(names))];
}

/** Python rejects certificates without an authority key identifier. */
function issuerKeyId({ extensions }: asn.TBSCertificate): readonly asn.Extension[] {
  const found = extensions?.find(({ extnID }) => extnID === asn.id_ce_subjectKeyIdentifier);
  if (found === undefined) return [];
  const keyIdentifier = AsnConvert.parse(found.extnValue, asn.SubjectKeyIdentifier);
  return [extension(asn.id_ce_authorityKeyIdentifier, new asn.AuthorityKeyIdentifier({ keyIdentifier }))];
}

function nameOf(subject: Statement["subject"]): asn.Name {
  const parts = (["OU", "CN"] as const).flatMap((attribute) => {
    const utf8String = subject[attribute];
    if (utf8String === undefined) return [];
    const [type, value] = [ATTRIBUTES[attribute], new asn.AttributeValue({ utf8String })];
    return [new asn.RelativeDistinguishedName([new asn.AttributeTypeAndValue({ type, value })])];
  });
  return new asn.Name(parts);
}

function extension(extnID: string, value: object, critical = false): asn.Extension {
  return new asn.Extension({ extnID, critical, extnValue: new OctetString(encoded(value)) });
}

export function bodyOf({ raw }: X509Certificate): asn.TBSCertificate {
  return AsnConvert.parse(raw, asn.Certificate).tbsCertificate;
}

function encoded(value: object): Uint8Array {
  return new Uint8Array(AsnConvert.serialize(value));
}
