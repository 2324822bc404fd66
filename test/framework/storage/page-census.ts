import { closeSync, openSync, readSync } from "node:fs";
import { join } from "node:path";

// A second census beside that of `src/node/storage/lmdb/page-census.ts`. It shares no code with that one, and takes any size
// of page. `src/node/storage/lmdb/lmdb-trees.ts` names the offsets that are used here.

const numberAt = (bytes: Buffer, offset: number) =>
  bytes.readUInt32LE(offset) + bytes.readInt32LE(offset + 4) * 2 ** 32;

/** Counts the pages of an environment that are free twice or free and in use, and those that are neither free nor in use. */
export function pageCensus(directory: string): { claimedTwice: number; lost: number } {
  const file = openSync(join(directory, "data.mdb"), "r");
  try {
    const claims = claimsOf((offset, length) => {
      const bytes = Buffer.allocUnsafe(length);
      return bytes.subarray(0, readSync(file, bytes, 0, length, offset));
    });
    return {
      claimedTwice: claims.filter((count) => count > 1).length,
      lost: claims.filter((count) => count === 0).length,
    };
  } finally {
    closeSync(file);
  }
}

/** How many owners each page has. */
function claimsOf(read: (offset: number, length: number) => Buffer): number[] {
  const pageBytes = read(48, 4).readUInt32LE();
  const [one, other] = [read(0, pageBytes), read(pageBytes, pageBytes)];
  const meta = numberAt(one, 152) >= numberAt(other, 152) ? one : other;
  const claims = new Array<number>(numberAt(meta, 144) + 1).fill(0).fill(1, 0, 2);
  const claim = (first: number, count: number) => {
    if (first + count > claims.length) throw new Error(`page ${first + count - 1} lies beyond the last one`);
    for (let page = first; page < first + count; page++) claims[page] = (claims[page] ?? 1) + 1;
  };
  /** A list has its length first. A negative entry is the length of a run, which begins at the next entry. */
  const claimFree = (list: Buffer) => {
    for (let at = 1; at <= numberAt(list, 0); at++) {
      const entry = numberAt(list, 8 * at);
      if (entry < 0) claim(numberAt(list, 8 * ++at), -entry);
      else if (entry > 0) claim(entry, 1);
    }
  };
  const visit = (number: number, onValue?: typeof claimFree) => {
    if (number < 0) return;
    claim(number, 1);
    const page = read(number * pageBytes, pageBytes);
    for (let slot = 0; slot < page.readUInt16LE(20); slot += 2) {
      const node = 24 + page.readUInt16LE(24 + slot);
      if (page.readUInt16LE(18) === 1) visit(page.readUInt32LE(node), onValue);
      else visitRow(page, node, onValue);
    }
  };
  const visitRow = (page: Buffer, node: number, onValue?: typeof claimFree) => {
    const flags = page.readUInt16LE(node + 4);
    const value = node + 8 + page.readUInt16LE(node + 6);
    if (flags === 2) return visit(numberAt(page, value + 40));
    if (flags === 0) return onValue?.(page.subarray(value));
    const first = numberAt(page, value);
    claim(first, numberAt(page, value + 16));
    onValue?.(read(first * pageBytes + 24, page.readUInt32LE(node)));
  };
  visit(numberAt(meta, 88), claimFree);
  visit(numberAt(meta, 136));
  return claims;
}
