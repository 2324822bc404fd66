import { verify, type X509Certificate } from "node:crypto";
import { type Element, elementAt, partsOf, TAGS } from "./der.ts";

/** Null for Ed25519, which does its own hashing. */
const DIGESTS = ["sha256", "sha384", "sha512", "sha1", null];
/** The DER of the `certificateIssuer` extension, which lets a list cover issuers other than its signer. */
const OTHER_ISSUER = Buffer.from("0603551d1d", "hex");
/** An entry has at least a serial number and a time. */
const ENTRY_BYTES_MIN = 20;

/**
 * The certificates revoked by a set of CRLs (RFC 5280, section 5). As in etcd, a CRL applies even if it is expired or
 * has an invalid signature, since it can only deny access. OpenSSL's own check would then lock every client out.
 */
export class Revocations {
  readonly #lists: readonly RevocationList[];

  /** Takes DER-encoded CRLs and retains the buffers. Throws a RangeError if one is malformed. */
  constructor(lists: readonly Buffer[]) {
    this.#lists = lists.map((der) => new RevocationList(der));
  }

  /**
   * Whether a client certificate or any CA in its chain is revoked. etcd compares only serial numbers. But two issuers
   * may use the same serial number, so a CA counts as revoked only on a list that may be from its issuer.
   */
  hasAnyOf(chain: readonly X509Certificate[]): boolean {
    return chain.some(({ raw, subject, issuer }, depth) => {
      const { body, issuerName } = signedParts(raw);
      const serial = serialIn(raw, partsOf(raw, body, TAGS.integer)[0]);
      const lists = this.#lists.filter((list) => list.has(serial));
      if (depth === 0) return lists.length > 0;
      return (
        subject !== issuer &&
        lists.some((list) => list.mayBeFrom(attributesOf(raw, issuerName), chain[depth + 1]))
      );
    });
  }
}

/** A single CRL. It may have millions of entries, so they are read from the DER in place. */
class RevocationList {
  readonly #der: Buffer;
  readonly #parts: ReturnType<typeof signedParts>;
  readonly #issuer: readonly string[];
  readonly #isIndirect: boolean;
  /** A hash table with linear probing. It holds the offsets of the serial numbers, and 0 in an empty bucket. */
  readonly #offsets: Uint32Array;

  constructor(der: Buffer) {
    this.#der = der;
    this.#parts = signedParts(der);
    this.#issuer = attributesOf(der, this.#parts.issuerName);
    const { start = 0, end = 0 } = this.#parts.entries ?? {};
    this.#isIndirect = der.subarray(start, end).includes(OTHER_ISSUER);
    this.#offsets = new Uint32Array(2 * Math.ceil((end - start) / ENTRY_BYTES_MIN) + 1);
    for (let at = start; at < end;) {
      const entry = elementAt(der, at);
      // An operator may specify a certificate by mistake. Its third sequence holds two timestamps.
      if (entry.tag !== TAGS.sequence || entry.end - at < ENTRY_BYTES_MIN - 2)
        throw new RangeError("an entry is malformed");
      this.#offsets[this.#placeOf(this.#serialAt(entry.start))] = entry.start;
      at = entry.end;
    }
  }

  has(serial: Buffer): boolean {
    return this.#offsets[this.#placeOf(serial)] !== 0;
  }

  /**
   * Whether the CRL matches this issuer by name or signature. Go's tools re-encode a list's issuer with other string
   * types, in another order, and without the attributes that they do not know.
   */
  mayBeFrom(name: readonly string[], authority: X509Certificate | undefined): boolean {
    if (this.#isIndirect || this.#issuer.every((attribute) => name.includes(attribute))) return true;
    return authority !== undefined && DIGESTS.some((digest) => this.#isSignedBy(authority, digest));
  }

  #isSignedBy({ publicKey }: X509Certificate, digest: string | null): boolean {
    const { body, signature } = this.#parts;
    const signed = this.#der.subarray(body.at, body.end);
    try {
      // A BIT STRING starts with its number of unused bits.
      return verify(digest, signed, publicKey, this.#der.subarray(signature.start + 1, signature.end));
    } catch {
      // The key type does not support this digest.
      return false;
    }
  }

  /** The bucket that holds this serial number, or the empty one where it belongs. */
  #placeOf(serial: Buffer): number {
    let hash = 0;
    for (const byte of serial) hash = Math.imul(hash ^ byte, 0x01000193);
    for (let place = hash >>> 0; ; place++) {
      place %= this.#offsets.length;
      const offset = this.#offsets[place] as number;
      if (offset === 0 || this.#serialAt(offset).equals(serial)) return place;
    }
  }

  #serialAt(offset: number): Buffer {
    return serialIn(this.#der, elementAt(this.#der, offset));
  }
}

/** Fields common to certificates and CRLs. In a certificate, `entries` is the validity period. */
function signedParts(der: Buffer) {
  const whole = elementAt(der, 0);
  const [body, , signature] = whole.tag === TAGS.sequence ? partsOf(der, whole) : [];
  const [, issuerName, entries] = body === undefined ? [] : partsOf(der, body, TAGS.sequence);
  if (body === undefined || issuerName === undefined || signature?.tag !== TAGS.bits)
    throw new RangeError("nothing is signed");
  return { body, issuerName, entries, signature };
}

/** Without leading zeros, which some tools add and others omit. */
function serialIn(der: Buffer, integer: Element | undefined): Buffer {
  if (integer?.tag !== TAGS.integer) throw new RangeError("a serial number is missing");
  let { start } = integer;
  while (start < integer.end && der[start] === 0) start++;
  return der.subarray(start, integer.end);
}

/** A name's attributes, normalized for string type, case and whitespace (RFC 5280, section 7.1). */
function attributesOf(der: Buffer, name: Element): readonly string[] {
  return partsOf(der, name, TAGS.set)
    .flatMap((set) => partsOf(der, set))
    .map((attribute) => {
      const [type, value] = partsOf(der, attribute);
      if (type === undefined || value === undefined) throw new RangeError("a name is malformed");
      const text = textOf(der.subarray(value.start, value.end), value.tag).normalize("NFKC").toLowerCase();
      return `${der.toString("hex", type.start, type.end)}=${text.replaceAll(/[\s\0]/g, "")}`;
    });
}

/** Legacy string types hold Latin-1 in practice. One of them uses four bytes per character, three of which are zero. */
function textOf(bytes: Buffer, tag: number): string {
  if (tag === TAGS.wide) return Buffer.from(bytes).swap16().toString("utf16le");
  const text = bytes.toString("utf8");
  return text.includes("\ufffd") ? bytes.toString("latin1") : text;
}
