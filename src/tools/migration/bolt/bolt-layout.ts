/**
 * The format of bbolt, etcd's storage engine: a B+ tree for each *bucket*, and one that lists the buckets. Pages 0 and 1
 * are meta pages. A tree's node fills one or more consecutive pages with a header, an element for each row, and the rows'
 * keys and values. These are offsets in bytes, and all numbers are little-endian.
 */
export const HEADER = { id: 0, kind: 8, count: 10, extraPages: 12, bytes: 16 } as const;
export const PAGE_KIND = { branch: 1, leaf: 2, meta: 4, freeList: 16 } as const;

export const ELEMENT_BYTES = 16;
/** `keyAt` is relative to the element, and the value follows the key. */
export const LEAF = { isBucket: 0, keyAt: 4, keyBytes: 8, valueBytes: 12 } as const;
export const BRANCH = { keyAt: 0, keyBytes: 4, child: 8 } as const;

/** A bucket's row begins with the id of its root. If that is 0, the bucket's only leaf follows after this many bytes. */
export const BUCKET_BYTES = 16;

export const META = {
  magic: 16,
  version: 20,
  pageBytes: 24,
  root: 32,
  freeList: 48,
  pages: 56,
  commit: 64,
  checksum: 72,
  end: 80,
} as const;
export const MAGIC = 0xed0c_daed;
export const VERSION = 2;

/** A snapshot is such a file followed by its SHA-256. */
export const HASH_BYTES = 32;

/** Whether these leading bytes identify a bbolt file. */
export function isBolt(start: Buffer): boolean {
  return start.length >= META.version && start.readUInt32LE(META.magic) === MAGIC;
}

/** 64-bit FNV-1a. */
export function metaChecksum(page: Buffer): bigint {
  let hash = 0xcbf2_9ce4_8422_2325n;
  for (const byte of page.subarray(META.magic, META.checksum))
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100_0000_01b3n);
  return hash;
}
