import { FieldReader, FieldWriter } from "../../base/layout.ts";
import { AUTHORS_MAX } from "../../base/limits.ts";
import { keyText, textBytes } from "../key-text.ts";

/** The author of a change. */
export type Author =
  | { readonly kind: "principal"; readonly id: string }
  /** A client of a cluster that has no principals. */
  | { readonly kind: "anonymous" }
  /** The key's TTL expired. */
  | { readonly kind: "expiry" }
  /** The key's lease expired or was revoked. */
  | { readonly kind: "lease" };

export const ANONYMOUS: Author = { kind: "anonymous" };
export const EXPIRY: Author = { kind: "expiry" };
export const LEASE: Author = { kind: "lease" };
/** Old logs revoke expired leases under this name, which readers see as the author `lease`. */
const LEASE_SENDER = "kvd-expired-lease";

/** Each author's number is its index. The order is part of the data format. */
const NAMELESS: readonly Author[] = [ANONYMOUS, EXPIRY, LEASE];
/** Lower numbers are reserved for unnamed authors. */
const FIRST_PRINCIPAL = 16;

/**
 * Interns author names, so that each change stores only a number. Numbers are never reused, even if the principal is
 * revoked. The table is stored in one field of the state metadata.
 *
 * It keeps the last AUTHORS_MAX names. A principal whose number is in the older half is renumbered on its next change,
 * so a change's author stays resolvable for half that many further assignments.
 */
export class Authors {
  /** The author number of the first entry in `#ids`. */
  #first = FIRST_PRINCIPAL;
  readonly #ids: string[] = [];
  /** The latest number assigned to each ID. */
  readonly #numbers = new Map<string, number>();
  /** Undefined when stale. */
  #encoded: Uint8Array | undefined;

  constructor(encoded?: Uint8Array) {
    this.#encoded = encoded;
    if (encoded === undefined) return;
    const reader = new FieldReader(encoded);
    this.#first = reader.safeInteger();
    while (!reader.isAtEnd) this.#add(keyText(reader.bytes()));
  }

  /** Undefined until a principal has changed a key. Reallocated whenever the table changes. */
  get encoded(): Uint8Array | undefined {
    if (this.#encoded !== undefined || this.#ids.length === 0) return this.#encoded;
    const writer = new FieldWriter().safeInteger(this.#first);
    for (const id of this.#ids) writer.bytes(textBytes(id));
    this.#encoded = writer.finish();
    return this.#encoded;
  }

  /** Returns the author number for a new change. May modify the table. */
  numberOf(author: Author): number {
    if (author.kind !== "principal") return NAMELESS.findIndex(({ kind }) => kind === author.kind);
    const known = this.#numbers.get(author.id);
    if (known !== undefined && known >= this.#first + this.#ids.length - AUTHORS_MAX / 2) return known;
    this.#encoded = undefined;
    if (this.#ids.length >= AUTHORS_MAX) this.#dropOldest();
    return this.#add(author.id);
  }

  /** Undefined if the name has been evicted. */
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
