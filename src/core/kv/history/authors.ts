import { FieldReader, FieldWriter } from "../../base/layout.ts";
import { AUTHORS_MAX } from "../../base/limits.ts";
import { keyText, textBytes } from "../key-text.ts";

/** Who made a change. */
export type Author =
  | { readonly kind: "principal"; readonly id: string }
  /** A client of a cluster without principals. */
  | { readonly kind: "anonymous" }
  /** The key's TTL expired. */
  | { readonly kind: "expiry" }
  /** The key's lease has ended. */
  | { readonly kind: "lease" };

export const ANONYMOUS: Author = { kind: "anonymous" };
export const EXPIRY: Author = { kind: "expiry" };
export const LEASE: Author = { kind: "lease" };
/** The leader revokes expired leases under this name, which readers see as the author `lease`. */
export const LEASE_SENDER = "kvd-expired-lease";

/** Each author's number is its index. The order is part of the data format. */
const NAMELESS: readonly Author[] = [ANONYMOUS, EXPIRY, LEASE];
/** The numbers below are reserved for authors without a name. */
const FIRST_PRINCIPAL = 16;

/**
 * Numbers the authors, so that a change stores a number in place of a name. A number never gets another meaning, and
 * revoking a principal does not touch it. The table is stored as one field of the machine's meta.
 *
 * It keeps the last AUTHORS_MAX names. A principal whose number is in the older half gets a new one with its next
 * change, so a change keeps its name until half as many numbers have been given out after it.
 */
export class Authors {
  /** The author number of the first entry in `#ids`. */
  #first = FIRST_PRINCIPAL;
  readonly #ids: string[] = [];
  /** The newest number of each id. */
  readonly #numbers = new Map<string, number>();
  /** Undefined while it is out of date. */
  #encoded: Uint8Array | undefined;

  constructor(encoded?: Uint8Array) {
    this.#encoded = encoded;
    if (encoded === undefined) return;
    const reader = new FieldReader(encoded);
    this.#first = reader.safeInteger();
    while (!reader.isAtEnd) this.#add(keyText(reader.bytes()));
  }

  /** Undefined until a principal has changed a key. It is a new array after each change of the table. */
  get encoded(): Uint8Array | undefined {
    if (this.#encoded !== undefined || this.#ids.length === 0) return this.#encoded;
    const writer = new FieldWriter().safeInteger(this.#first);
    for (const id of this.#ids) writer.bytes(textBytes(id));
    this.#encoded = writer.finish();
    return this.#encoded;
  }

  /** The number to store with a change that is made now. This may change the table. */
  numberOf(author: Author): number {
    if (author.kind !== "principal") return NAMELESS.findIndex(({ kind }) => kind === author.kind);
    const known = this.#numbers.get(author.id);
    if (known !== undefined && known >= this.#first + this.#ids.length - AUTHORS_MAX / 2) return known;
    this.#encoded = undefined;
    if (this.#ids.length >= AUTHORS_MAX) this.#dropOldest();
    return this.#add(author.id);
  }

  /** Undefined for a name that the table has dropped. */
  named(number: number): Author | undefined {
    const id = this.#ids[number - this.#first];
    if (id === LEASE_SENDER) return LEASE;
    return id === undefined ? NAMELESS[number] : { kind: "principal", id };
  }

  #add(id: string): number {
    const number = this.#first + this.#ids.push(id) - 1;
    this.#numbers.set(id, number);
    return number;
  }

  #dropOldest(): void {
    const id = this.#ids.shift() as string;
    if (this.#numbers.get(id) === this.#first) this.#numbers.delete(id);
    this.#first++;
  }
}
