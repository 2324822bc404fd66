import { readSync } from "node:fs";

/** The maximum number of pages per read. */
const RUN_PAGES_MAX = 128;
/** Reading through a gap of this many pages is cheaper than a separate disk read. */
const GAP_PAGES_MAX = 16;

/** A page of a file. Its memory is valid until the next page is read. */
export interface Page {
  readonly number: number;
  /** Its index in the requested list. */
  readonly index: number;
  readonly bytes: Uint8Array;
  readonly view: DataView;
}

/** Reads pages in file order, merging adjacent ones. A tree's pages are scattered, so key order would cost one disk read each. */
export function* readPages(
  { file, pageBytes }: { readonly file: number; readonly pageBytes: number },
  numbers: readonly number[],
): Generator<Page> {
  const order = numbers
    .map((_, index) => index)
    .sort((left, right) => (numbers[left] as number) - (numbers[right] as number));
  const ascending = order.map((index) => numbers[index] as number);
  let buffer = new ArrayBuffer(0);
  for (let at = 0; at < ascending.length;) {
    const end = endOfRun(ascending, at);
    const first = ascending[at] as number;
    const length = ((ascending[end - 1] as number) + 1 - first) * pageBytes;
    if (length > buffer.byteLength) buffer = new ArrayBuffer(length);
    const isRead = tryRead(file, new Uint8Array(buffer, 0, length), first * pageBytes);
    for (; at < end; at++) {
      const number = ascending[at] as number;
      const offset = (number - first) * pageBytes;
      const bytes = new Uint8Array(buffer, offset, pageBytes);
      if (!isRead) readSync(file, bytes.fill(0), 0, pageBytes, number * pageBytes);
      yield { number, index: order[at] as number, bytes, view: new DataView(buffer, offset, pageBytes) };
    }
  }
}

function endOfRun(ascending: readonly number[], start: number): number {
  const limit = (ascending[start] as number) + RUN_PAGES_MAX;
  let end = start + 1;
  for (; end < ascending.length; end++) {
    const number = ascending[end] as number;
    if (number >= limit || number - (ascending[end - 1] as number) > GAP_PAGES_MAX) break;
  }
  return end;
}

/** Returns false when the read fails. The bad sector may be in a free page, so the caller retries page by page. */
function tryRead(file: number, bytes: Uint8Array, position: number): boolean {
  try {
    return readSync(file, bytes, 0, bytes.length, position) === bytes.length;
  } catch {
    return false;
  }
}
