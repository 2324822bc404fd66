import { concatBytes, equalBytes } from "../../../core/base/bytes.ts";
import { LayoutError } from "../../../core/base/layout.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { FORMAT_VERSION, FORMAT_VERSION_OLDEST, formatOf, isKnownFormat } from "../format/schema.ts";
import { ChunkChain, openChunk } from "../format/snapshot-chunks.ts";
import { decodeManifest } from "../format/snapshot-manifest.ts";
import type { SnapshotManifest } from "../snapshot.ts";
import { CHUNK_BYTES } from "../snapshot.ts";

/**
 * The snapshot file format, designed for sequential reading. Integers are big-endian:
 *
 *   0   "kvd-snap"
 *   8   version of this layout, u32
 *   12  version of the format of the rows, u32: that of its cluster version, so that the cluster's release reads it
 *   16  length of the manifest, u32
 *   20  CRC-32 of the manifest, u32
 *   24  wall-clock time at which the file was saved, ms since 1970, u64; layout 1 lacks it
 *   32  manifest
 *       for each chunk: its length, u32, and the chunk with its own CRC-32
 *       0, u32
 *       SHA-256 of all up to the end of the manifest, and of the hash over the chunks
 */
const MAGIC = new TextEncoder().encode("kvd-snap");
const LAYOUT_VERSION = 2;
/** Releases with earlier formats support only layout 1. */
const TIMED_FORMAT_MIN = 19;
const SAVED_AT = 24;
const HEADER_BYTES = 32;
/** The maximum timestamp that a `Date` can represent. */
const WALL_MS_MAX = 8.64e15;
const LENGTH_BYTES = 4;
const HASH_BYTES = 32;
const MANIFEST_BYTES_MAX = 1024 * 1024;
/** The maximum chunk size, including header and checksum. */
const SEALED_BYTES_MAX = CHUNK_BYTES + 64;

/** Why a file is rejected: it is not a snapshot, has a different version, or is corrupt. */
export type SnapshotFileCode = "not_a_snapshot" | "other_format" | "damaged";

/** The message is a single line that gives the problem and the fix. */
export class SnapshotFileError extends Error {
  override readonly name = "SnapshotFileError";
  readonly code: SnapshotFileCode;

  constructor(code: SnapshotFileCode, message: string) {
    super(message);
    this.code = code;
  }
}

/** Everything before the first chunk. Its length does not depend on the chunks. */
export function fileHeader(crypto: Crypto, manifest: SnapshotManifest, savedMs: number): Uint8Array {
  const format = formatOf(manifest.machine);
  const layout = format < TIMED_FORMAT_MIN ? 1 : LAYOUT_VERSION;
  const head = new Uint8Array(layout === 1 ? SAVED_AT : HEADER_BYTES);
  head.set(MAGIC);
  const view = new DataView(head.buffer);
  view.setUint32(8, layout);
  view.setUint32(12, format);
  view.setUint32(16, manifest.encoded.length);
  view.setUint32(20, crypto.crc32(manifest.encoded));
  if (layout > 1) view.setBigUint64(SAVED_AT, BigInt(savedMs));
  return concatBytes([head, manifest.encoded]);
}

export function fileChunks(chunks: readonly Uint8Array[]): Uint8Array {
  return concatBytes(chunks.flatMap((chunk) => [lengthBytes(chunk.length), chunk]));
}

export function fileTrailer(crypto: Crypto, header: Uint8Array, chain: Uint8Array): Uint8Array {
  return concatBytes([lengthBytes(0), trailerHash(crypto, header, chain)]);
}

/** Verifies and encodes a snapshot file. Call `header`, then `chunk` for each chunk in order, then `trailer`. */
export class SnapshotFileWriter {
  readonly #crypto: Crypto;
  readonly #chain: ChunkChain;
  readonly #header: Uint8Array;
  readonly #manifest: SnapshotManifest;
  #next = 0;

  constructor(crypto: Crypto, manifest: SnapshotManifest, savedMs: number) {
    this.#crypto = crypto;
    this.#chain = new ChunkChain(crypto);
    this.#manifest = manifest;
    this.#header = fileHeader(crypto, manifest, savedMs);
  }

  header(): Uint8Array {
    return this.#header;
  }

  /** Throws SnapshotFileError `damaged` if the chunk is corrupt or out of order. */
  chunk(chunk: Uint8Array): Uint8Array {
    const content = openChunk(this.#crypto, this.#next, chunk);
    if (content === undefined) throw damaged(`chunk ${this.#next} is damaged`);
    this.#chain.add(content);
    this.#next++;
    return fileChunks([chunk]);
  }

  /** Throws SnapshotFileError `damaged` if the chunks do not match the manifest. */
  trailer(): Uint8Array {
    const { chunks, chain } = this.#manifest;
    if (this.#next !== chunks) throw damaged(`it has ${this.#next} of ${chunks} chunks`);
    if (!equalBytes(this.#chain.hash, chain)) throw damaged("its hash does not match its content");
    return fileTrailer(this.#crypto, this.#header, chain);
  }
}

export interface SnapshotHead {
  readonly manifest: SnapshotManifest;
  readonly format: number;
  /** The wall-clock time at which the file was saved. Formats up to 18 do not have it. */
  readonly savedMs: number | undefined;
}

/** The items of a file, in order. */
export type SnapshotFileItem =
  | ({ readonly kind: "manifest" } & SnapshotHead)
  | { readonly kind: "chunk"; readonly index: number; readonly content: Uint8Array };

/**
 * Reads a file in pieces of any size. Holds no more than one piece and one chunk in memory. Every method
 * throws SnapshotFileError.
 */
export class SnapshotFileReader {
  readonly #crypto: Crypto;
  readonly #chain: ChunkChain;
  #rest: Uint8Array = new Uint8Array(0);
  /** Pieces after `#rest`. They wait until their chunk is complete, so that they are copied only once. */
  readonly #waiting: Uint8Array[] = [];
  #missingBytes = 0;
  #header: Uint8Array = new Uint8Array(0);
  #manifest: SnapshotManifest | undefined;
  #next = 0;
  #isEnded = false;

  constructor(crypto: Crypto) {
    this.#crypto = crypto;
    this.#chain = new ChunkChain(crypto);
  }

  /** The items that end in this piece. Their contents are views. */
  push(piece: Uint8Array): SnapshotFileItem[] {
    this.#missingBytes -= piece.length;
    if (this.#missingBytes > 0) {
      this.#waiting.push(piece);
      return [];
    }
    this.#rest =
      this.#rest.length === 0 ? piece : concatBytes([this.#rest, ...this.#waiting.splice(0), piece]);
    const items: SnapshotFileItem[] = [];
    for (let item = this.#take(); item !== undefined; item = this.#take()) items.push(item);
    return items;
  }

  /** Call at end of file. */
  end(): void {
    if (this.#isEnded) return;
    const isEmpty = this.#manifest === undefined && this.#rest.length === 0;
    throw damaged(isEmpty ? "it is empty" : "it is truncated");
  }

  #take(): SnapshotFileItem | undefined {
    if (this.#isEnded) {
      if (this.#rest.length > 0) throw damaged("it has trailing data");
      return undefined;
    }
    return this.#manifest === undefined ? this.#takeManifest() : this.#takeChunk(this.#manifest);
  }

  #takeManifest(): SnapshotFileItem | undefined {
    const bytes = this.#rest;
    const isBegun = MAGIC.subarray(0, bytes.length).every((byte, at) => byte === bytes[at]);
    if (!isBegun) throw notASnapshot(bytes);
    if (bytes.length < HEADER_BYTES) return undefined;
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const layout = view.getUint32(8);
    const format = view.getUint32(12);
    checkVersions(layout, format);
    const savedMs = layout === 1 ? undefined : Number(view.getBigUint64(SAVED_AT));
    if (savedMs !== undefined && savedMs > WALL_MS_MAX) throw damaged("its timestamp is invalid");
    const start = layout === 1 ? SAVED_AT : HEADER_BYTES;
    const length = view.getUint32(16);
    if (length > MANIFEST_BYTES_MAX) throw damaged("its manifest is too large");
    if (bytes.length < start + length) return undefined;
    const encoded = bytes.subarray(start, start + length);
    if (this.#crypto.crc32(encoded) !== view.getUint32(20)) throw damaged("its manifest failed verification");
    const manifest = this.#decode(encoded);
    this.#manifest = manifest;
    this.#header = bytes.slice(0, start + length);
    this.#rest = bytes.subarray(start + length);
    return { kind: "manifest", manifest, format, savedMs };
  }

  #decode(encoded: Uint8Array): SnapshotManifest {
    try {
      return decodeManifest(this.#crypto, encoded);
    } catch (error) {
      if (error instanceof LayoutError) throw damaged(`its manifest cannot be read: ${error.message}`);
      throw error;
    }
  }

  #takeChunk(manifest: SnapshotManifest): SnapshotFileItem | undefined {
    const bytes = this.#rest;
    if (bytes.length < LENGTH_BYTES) return undefined;
    const length = new DataView(bytes.buffer, bytes.byteOffset, LENGTH_BYTES).getUint32(0);
    if (length === 0) return this.#takeTrailer(manifest);
    if (length > SEALED_BYTES_MAX) throw damaged(`chunk ${this.#next} is too large`);
    this.#missingBytes = LENGTH_BYTES + length - bytes.length;
    if (this.#missingBytes > 0) return undefined;
    const index = this.#next;
    const content = openChunk(this.#crypto, index, bytes.subarray(LENGTH_BYTES, LENGTH_BYTES + length));
    if (content === undefined) throw damaged(`chunk ${index} failed verification`);
    this.#chain.add(content);
    this.#next++;
    this.#rest = bytes.subarray(LENGTH_BYTES + length);
    return { kind: "chunk", index, content };
  }

  #takeTrailer(manifest: SnapshotManifest): undefined {
    const bytes = this.#rest;
    if (bytes.length < LENGTH_BYTES + HASH_BYTES) return undefined;
    if (this.#next !== manifest.chunks) throw damaged(`it has ${this.#next} of ${manifest.chunks} chunks`);
    const hash = bytes.subarray(LENGTH_BYTES, LENGTH_BYTES + HASH_BYTES);
    const isRight =
      equalBytes(this.#chain.hash, manifest.chain) &&
      equalBytes(hash, trailerHash(this.#crypto, this.#header, this.#chain.hash));
    if (!isRight) throw damaged("its hash does not match its content");
    this.#isEnded = true;
    this.#rest = bytes.subarray(LENGTH_BYTES + HASH_BYTES);
    if (this.#rest.length > 0) throw damaged("it has trailing data");
    return undefined;
  }
}

function checkVersions(layout: number, format: number): void {
  if (layout >= 1 && layout <= LAYOUT_VERSION && isKnownFormat(format)) return;
  throw new SnapshotFileError(
    "other_format",
    `the snapshot has format ${layout}.${format}, but this kvd supports 1.${FORMAT_VERSION_OLDEST} to ${LAYOUT_VERSION}.${FORMAT_VERSION}: ` +
      "read it with the version that wrote it",
  );
}

function trailerHash(crypto: Crypto, header: Uint8Array, chain: Uint8Array): Uint8Array {
  return crypto.sha256(concatBytes([header, chain]));
}

function lengthBytes(length: number): Uint8Array {
  const bytes = new Uint8Array(LENGTH_BYTES);
  new DataView(bytes.buffer).setUint32(0, length);
  return bytes;
}

export function damaged(why: string): SnapshotFileError {
  return new SnapshotFileError("damaged", `the snapshot is damaged: ${why}; use another copy`);
}

/** How to recognize wrapped snapshots, and how to unwrap them. */
const WRAPPINGS: readonly (readonly [magic: string, how: string, command: string, offset?: number])[] = [
  ["age-encryption.org/", "encrypted with age", "age -d -i KEY-FILE"],
  ["-----BEGIN AGE ", "encrypted with age", "age -d -i KEY-FILE"],
  ["\x28\xb5\x2f\xfd", "compressed with zstd", "zstd -dc"],
  ["\xfd7zXZ", "compressed with xz", "xz -dc"],
  ["\x5d\x00\x00", "compressed with lzma", "xz -dc --format=lzma"],
  ["BZh", "compressed with bzip2", "bzip2 -dc"],
  ["\x04\x22\x4d\x18", "compressed with lz4", "lz4 -dc"],
  ["7z\xbc\xaf", "a 7z archive", "7z e -so FILE"],
  ["-----BEGIN PGP ", "encrypted with gpg", "gpg -d"],
  ["Salted__", "encrypted with openssl", "openssl enc -d -CIPHER"],
  ["ustar", "a tar archive", "tar -xOf FILE NAME", 257],
];

function notASnapshot(bytes: Uint8Array): SnapshotFileError {
  const start = String.fromCharCode(...bytes.subarray(0, 512));
  const [, how, command] = WRAPPINGS.find(([magic, , , offset]) => start.startsWith(magic, offset)) ?? [];
  const message =
    how === undefined
      ? "this is not a kvd snapshot: specify a file written by kvadm snapshot save or etcdctl snapshot save"
      : `this file is ${how}: pipe it through '${command}' and specify - as the file`;
  return new SnapshotFileError("not_a_snapshot", message);
}
