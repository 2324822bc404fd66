import type { X509Certificate } from "node:crypto";
import { AsnConvert } from "@peculiar/asn1-schema";
import { CertificateList, type Name } from "@peculiar/asn1-x509";
import { bodyOf } from "./x509.ts";

/**
 * The certificates that revocation lists name (RFC 5280, section 5). As in etcd, a list counts even if it is out of date
 * or its signature is wrong, since it can only refuse. OpenSSL's own check would then lock every client out.
 */
export class Revocations {
  /** By serial number: the issuers of the lists that have it. */
  readonly #issuers = new Map<string, readonly string[]>();

  /** Takes lists as DER. Throws if one is damaged. */
  constructor(lists: readonly Uint8Array[]) {
    for (const der of lists) {
      const { tbsCertList } = AsnConvert.parse(der, CertificateList, {
        berOptions: { maxNodes: der.length },
      });
      const issuer = nameText(tbsCertList.issuer);
      for (const { userCertificate } of tbsCertList.revokedCertificates ?? []) {
        const serial = serialText(userCertificate);
        this.#issuers.set(serial, [...(this.#issuers.get(serial) ?? []), issuer]);
      }
    }
  }

  /**
   * Whether a client's certificate is revoked, or an authority above it. etcd goes by the number alone. Each authority
   * counts its own numbers, though, so only a list from its issuer revokes an authority.
   */
  hasAnyOf(chain: readonly X509Certificate[]): boolean {
    return chain.some((one, depth) => {
      const { serialNumber, issuer } = bodyOf(one);
      const issuers = this.#issuers.get(serialText(serialNumber));
      if (issuers === undefined) return false;
      return depth === 0 || (one.subject !== one.issuer && issuers.includes(nameText(issuer)));
    });
  }
}

function serialText(serial: ArrayBuffer): string {
  return Buffer.from(serial).toString("hex").replace(/^0+/, "");
}

function nameText(name: Name): string {
  return Array.from(name, (part) => Array.from(part, ({ type, value }) => `${type}=${value}`)).join();
}
