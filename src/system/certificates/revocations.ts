import type { X509Certificate } from "node:crypto";

// This file walks DER itself. The ASN.1 library drops all entries of a list without `nextUpdate`, and it would hold up
// the node for seconds on a long list.

const INTEGER = 0x02;
const SEQUENCE = 0x30;
const LONG_LENGTH = 0x80;

/**
 * The certificates that revocation lists name (RFC 5280, section 5). As in etcd, a list counts even if it is out of date
 * or its signature is wrong, since it can only refuse. OpenSSL's own check would then lock every client out.
 */
export class Revocations {
  /** By serial number: the issuers of the lists that have it. */
  readonly #issuers = new Map<string, readonly Buffer[]>();

  /** Takes lists as DER. Throws if one is damaged. */
  constructor(lists: readonly Buffer[]) {
    for (const der of lists) {
      const [, issuer, entries] = contentsOf(SEQUENCE, signedPart(der));
      if (issuer === undefined) throw new RangeError("the list has no issuer");
      for (const [tag, entry] of elementsOf(entries ?? Buffer.of())) {
        // The third sequence of a certificate, which an operator may name by mistake, holds two times.
        if (tag !== SEQUENCE) throw new RangeError("an entry is no sequence");
        const serial = serialIn(entry);
        this.#issuers.set(serial, [...(this.#issuers.get(serial) ?? []), issuer]);
      }
    }
  }

  /**
   * Whether a client's certificate, or an authority above it, is revoked. etcd compares only serial numbers. But two
   * issuers may use the same serial number, so an authority counts as revoked only on a list from its own issuer.
   */
  hasAnyOf(chain: readonly X509Certificate[]): boolean {
    return chain.some((one, depth) => {
      const body = signedPart(one.raw);
      const issuers = this.#issuers.get(serialIn(body));
      if (issuers === undefined || depth === 0) return issuers !== undefined;
      const [, issuer] = contentsOf(SEQUENCE, body);
      return one.subject !== one.issuer && issuers.some((other) => issuer?.equals(other));
    });
  }
}

/** The fields of a certificate or a list, without the signature. */
function signedPart(der: Buffer): Buffer {
  const [[tag, whole] = []] = elementsOf(der);
  const [signed] = tag === SEQUENCE && whole ? contentsOf(SEQUENCE, whole) : [];
  if (signed === undefined) throw new RangeError("nothing is signed");
  return signed;
}

function serialIn(fields: Buffer): string {
  const [serial] = contentsOf(INTEGER, fields);
  if (serial === undefined) throw new RangeError("a serial number is missing");
  return serial.toString("hex").replace(/^0+/, "");
}

function contentsOf(wanted: number, der: Buffer): readonly Buffer[] {
  return [...elementsOf(der)].flatMap(([tag, content]) => (tag === wanted ? [content] : []));
}

/** Throws a RangeError at an element that is cut off. */
function* elementsOf(der: Buffer): Generator<readonly [tag: number, content: Buffer]> {
  for (let at = 0; at < der.length; ) {
    const first = der.readUInt8(at + 1);
    const start = at + 2 + Math.max(0, first - LONG_LENGTH);
    const end = start + (first < LONG_LENGTH ? first : der.readUIntBE(at + 2, first - LONG_LENGTH));
    if (end > der.length) throw new RangeError("an element is cut off");
    yield [der.readUInt8(at), der.subarray(start, end)];
    at = end;
  }
}
