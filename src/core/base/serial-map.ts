/**
 * A map for increasing, short-lived keys, such as the numbers of requests in progress. Keys are non-negative safe
 * integers.
 *
 * A `Map` that is used like this keeps replacing its table, and V8 links each old table to the next. Once one of them
 * is in the old generation, all later tables and their deleted values follow it there. This map reuses a ring buffer instead.
 */
export class SerialMap<Value extends object> {
  /** A key's index is the key modulo the array length, which is a power of two. */
  #keys: number[] = [0];
  #values: (Value | undefined)[] = [undefined];
  /** Older entries that were displaced from the ring buffer by a later key. */
  #displaced: Map<number, Value> | undefined;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(key: number): Value | undefined {
    const cell = this.#cellOf(key);
    return this.#keys[cell] === key ? this.#values[cell] : this.#displaced?.get(key);
  }

  set(key: number, value: Value): void {
    this.delete(key);
    if (this.#size * 2 > this.#keys.length) this.#grow();
    this.#place(key, value);
    this.#size++;
  }

  delete(key: number): void {
    if (this.get(key) === undefined) return;
    const cell = this.#cellOf(key);
    if (this.#keys[cell] === key) this.#values[cell] = undefined;
    else this.#displaced?.delete(key);
    this.#size--;
  }

  /** A copy of the entries, sorted by key. */
  entries(): (readonly [number, Value])[] {
    if (this.#size === 0) return [];
    const entries = [...(this.#displaced ?? [])];
    this.#values.forEach((value, cell) => {
      if (value !== undefined) entries.push([this.#keys[cell] as number, value]);
    });
    return entries.sort((left, right) => left[0] - right[0]);
  }

  /** A copy of the values, sorted by key. */
  values(): Value[] {
    return this.entries().map(([, value]) => value);
  }

  #cellOf(key: number): number {
    return key & (this.#keys.length - 1);
  }

  #place(key: number, value: Value): void {
    const cell = this.#cellOf(key);
    const present = this.#values[cell];
    if (present !== undefined) {
      this.#displaced ??= new Map();
      this.#displaced.set(this.#keys[cell] as number, present);
    }
    this.#keys[cell] = key;
    this.#values[cell] = value;
  }

  #grow(): void {
    const entries = this.entries();
    const length = 2 * this.#keys.length;
    this.#keys = new Array<number>(length).fill(0);
    this.#values = new Array<Value | undefined>(length).fill(undefined);
    this.#displaced = undefined;
    for (const [key, value] of entries) this.#place(key, value);
  }
}
