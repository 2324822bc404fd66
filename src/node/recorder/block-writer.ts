import type { Crypto } from "../../core/base/seams.ts";
import { DELTA_MAX, EMPTY_LIST, FINGERPRINT_BYTES, PathMemory, TAG } from "./block-format.ts";

type Fields = Readonly<Record<string, unknown>>;

const encoder = new TextEncoder();

/** Writes the records of one block. Byte strings are omitted, except in memberships. */
export class BlockWriter {
  readonly #crypto: Pick<Crypto, "crc32">;
  readonly #root = new PathMemory();
  readonly #texts = new Map<string, number>();
  #memory: Uint8Array;
  #view: DataView;
  #length = 0;
  /** The end offset of the latest run of unchanged values. */
  #runEnd = -1;
  /** A step references the same batch several times. */
  #omitted: Uint8Array | undefined;
  #fingerprint = 0;

  /** Overwrites `buffer`, and moves to a larger one if a record does not fit. */
  constructor(buffer: ArrayBufferLike, crypto: Pick<Crypto, "crc32">) {
    this.#crypto = crypto;
    this.#memory = new Uint8Array(buffer);
    this.#view = new DataView(buffer);
  }

  get length(): number {
    return this.#length;
  }

  /** A view of the records so far. */
  get written(): Uint8Array {
    return this.#memory.subarray(0, this.#length);
  }

  add(record: object): void {
    this.#object(record as Fields, this.#root);
  }

  #object(object: Fields, path: PathMemory): void {
    this.#byte(TAG.object);
    let before: PathMemory | undefined;
    let field = path.first;
    for (const name in object) {
      if (field === undefined || field.name !== name) {
        this.#byte(TAG.name);
        this.#text(name);
        field = path.expect(name, before);
      }
      const value = object[name];
      if (value === field.last) this.#unchanged();
      else this.#value(value, field, object);
      before = field;
      field = field.next;
    }
    this.#byte(TAG.end);
  }

  #value(value: unknown, path: PathMemory, holder: Fields): void {
    if (typeof value === "number") this.#number(value, path.last);
    else if (typeof value === "string") this.#text(value);
    else if (typeof value === "boolean") this.#byte(value ? TAG.true : TAG.false);
    else if (value === undefined) this.#byte(TAG.undefined);
    else if (Array.isArray(value)) return this.#list(value, path, holder);
    else if (ArrayBuffer.isView(value)) return this.#bytes(value as Uint8Array, holder);
    else return this.#object(value as Fields, path);
    path.last = value;
  }

  #list(list: readonly unknown[], path: PathMemory, holder: Fields): void {
    if (list.length === 0) {
      if (path.last === EMPTY_LIST) return this.#unchanged();
      path.last = EMPTY_LIST;
      return this.#byte(TAG.emptyList);
    }
    this.#byte(TAG.list);
    for (let index = 0; index < list.length; index++) {
      const item = list[index];
      if (item === path.last) this.#unchanged();
      else this.#value(item, path, holder);
    }
    this.#byte(TAG.end);
  }

  #unchanged(): void {
    const at = this.#length - 1;
    const run = this.#memory[at] as number;
    if (this.#runEnd === this.#length && run < TAG.unchangedMax) {
      this.#memory[at] = run + 1;
      return;
    }
    this.#byte(TAG.unchanged);
    this.#runEnd = this.#length;
  }

  #number(value: number, last: unknown): void {
    if (typeof last === "number") {
      const delta = (value - last) | 0;
      if (last + delta === value && Math.abs(delta) <= DELTA_MAX) return this.#byte(TAG.deltaZero + delta);
    }
    const isUint32 = value >>> 0 === value;
    this.#byte(isUint32 ? TAG.uint32 : TAG.float64);
    const at = this.#take(isUint32 ? 4 : 8);
    if (isUint32) this.#view.setUint32(at, value, true);
    else this.#view.setFloat64(at, value, true);
  }

  #text(text: string): void {
    const known = this.#texts.get(text);
    if (known === undefined) {
      this.#texts.set(text, this.#texts.size);
      return this.#content(TAG.newText, encoder.encode(text));
    }
    this.#byte(TAG.knownText);
    this.#number(known, 0);
  }

  #bytes(bytes: Uint8Array, holder: Fields): void {
    if (bytes.length === 0 || isOfMembership(holder)) return this.#content(TAG.bytes, bytes);
    if (bytes !== this.#omitted) {
      this.#omitted = bytes;
      this.#fingerprint = this.#crypto.crc32(bytes.subarray(0, FINGERPRINT_BYTES));
    }
    this.#byte(TAG.omittedBytes);
    this.#number(bytes.length, 0);
    this.#number(this.#fingerprint, 0);
  }

  #content(tag: number, bytes: Uint8Array): void {
    this.#byte(tag);
    this.#number(bytes.length, 0);
    const at = this.#take(bytes.length);
    this.#memory.set(bytes, at);
  }

  #byte(byte: number): void {
    const at = this.#take(1);
    this.#memory[at] = byte;
  }

  /** Reserves `count` more bytes and returns their offset. May reallocate the buffer. */
  #take(count: number): number {
    const at = this.#length;
    this.#length = at + count;
    if (this.#length > this.#memory.length) this.#grow();
    return at;
  }

  #grow(): void {
    const memory = new Uint8Array(Math.ceil(1.5 * this.#length));
    memory.set(this.#memory);
    this.#memory = memory;
    this.#view = new DataView(memory.buffer);
  }
}

/** The protocol inspects the bytes of members and membership entries. They contain no secrets. */
function isOfMembership({ kind, incarnation }: Fields): boolean {
  return kind === "membership" || kind === "genesis" || incarnation !== undefined;
}
