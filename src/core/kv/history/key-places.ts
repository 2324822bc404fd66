import { keyHash, keyText } from "../key-text.ts";
import type { EventRow } from "../state.ts";

export type RowPlace = Pick<EventRow, "revision" | "part">;

const CELLS_MIN = 8;
const LOAD_MAX = 0.75;
/** Approximate memory of a row's place, and of a colliding key without its bytes. */
const PLACE_BYTES = 16;
const COLLISION_BYTES = 80;

/**
 * Maps keys to the first row in which they were seen. It keeps only their hashes, so a key takes about 16 bytes whatever its
 * length. The caller therefore has to look for the key in the row.
 */
export class KeyPlaces {
  /** Pairs of a hash and a row's number plus one. Each hash occurs once. */
  #cells = new Int32Array(2 * CELLS_MIN);
  #count = 0;
  /** Pairs of a revision and a part, by row number. */
  readonly #places: number[] = [];
  /** The row numbers of keys whose hash was taken. Clients can choose such keys, but cannot predict a Map's hash. */
  #collided: Map<string, number> | undefined;
  #collidedBytes = 0;

  get bytes(): number {
    return this.#cells.byteLength + (this.#places.length / 2) * PLACE_BYTES + this.#collidedBytes;
  }

  /** Rows must be added in order. */
  add(key: Uint8Array, { revision, part }: RowPlace): void {
    const places = this.#places;
    if (places.at(-2) !== revision || places.at(-1) !== part) places.push(revision, part);
    const [hash, number] = [keyHash(key), places.length / 2 - 1];
    if (!insert(this.#cells, hash, number + 1)) {
      this.#collided ??= new Map();
      this.#collided.getOrInsert(keyText(key), number);
      this.#collidedBytes += COLLISION_BYTES + key.length;
    } else if (2 * ++this.#count > LOAD_MAX * this.#cells.length) this.#grow();
  }

  /** The rows that may have the key, in order. If it was added, the first of them that has it is the right one. */
  candidates(key: Uint8Array): RowPlace[] {
    const number = (this.#cells[cellOf(this.#cells, keyHash(key)) + 1] as number) - 1;
    if (number < 0) return [];
    const other = this.#collided?.get(keyText(key));
    return other === undefined ? [this.#placeOf(number)] : [this.#placeOf(number), this.#placeOf(other)];
  }

  #placeOf(number: number): RowPlace {
    return { revision: this.#places[2 * number] as number, part: this.#places[2 * number + 1] as number };
  }

  #grow(): void {
    const old = this.#cells;
    this.#cells = new Int32Array(2 * old.length);
    for (let at = 0; at < old.length; at += 2)
      if (old[at + 1] !== 0) insert(this.#cells, old[at] as number, old[at + 1] as number);
  }
}

/** False if the hash is present already. */
function insert(cells: Int32Array, hash: number, content: number): boolean {
  const at = cellOf(cells, hash);
  if (cells[at + 1] !== 0) return false;
  cells[at] = hash;
  cells[at + 1] = content;
  return true;
}

/** The offset of the hash's cell, or of a free one. The step depends on the hash, so that chosen keys cannot form long runs. */
function cellOf(cells: Int32Array, hash: number): number {
  const [mask, step] = [cells.length - 1, 2 * ((hash >>> 16) | 1)];
  let at = (hash << 1) & mask;
  while (cells[at + 1] !== 0 && cells[at] !== hash) at = (at + step) & mask;
  return at;
}
