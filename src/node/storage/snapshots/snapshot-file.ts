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
const WRONG_HASH = "its hash does not match its content";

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

/** Returns the parts to write, because joining them would copy the chunk. */
export function fileChunk(chunk: Uint8Array): readonly Uint8Array[] {
  return [lengthBytes(chunk.length), chunk];
}

export function fileTrailer(crypto: Crypto, header: Uint8Array, chain: Uint8Array): Uint8Array {
  return concatBytes([lengthBytes(0), trailerHash(crypto, header, chain)]);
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
  #buffer = new Uint8Array(0);
  /** The part of the buffer that is not parsed yet. */
  #rest: Uint8Array = this.#buffer;
  #header: Uint8Array = new Uint8Array(0);
  #manifest: SnapshotManifest | undefined;
  #next = 0;
  #isEnded = false;

  constructor(crypto: Crypto) {
    this.#crypto = crypto;
    this.#chain = new ChunkChain(crypto);
  }

  /** The items that end in this piece. The next call overwrites their contents. */
  push(piece: Uint8Array): SnapshotFileItem[] {
    const length = this.#rest.length + piece.length;
    if (length > this.#buffer.length) this.#buffer = new Uint8Array(length + SEALED_BYTES_MAX);
    this.#buffer.set(this.#rest);
    this.#buffer.set(piece, this.#rest.length);
    this.#rest = this.#buffer.subarray(0, length);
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
    if (bytes.length < LENGTH_BYTES + length) return undefined;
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
    refuseMismatch(manifest, { chunks: this.#next, chain: this.#chain.hash });
    const hash = bytes.subarray(LENGTH_BYTES, LENGTH_BYTES + HASH_BYTES);
    if (!equalBytes(hash, trailerHash(this.#crypto, this.#header, manifest.chain))) throw damaged(WRONG_HASH);
    this.#isEnded = true;
    this.#rest = bytes.subarray(LENGTH_BYTES + HASH_BYTES);
    if (this.#rest.length > 0) throw damaged("it has trailing data");
    return undefined;
  }
}

/** Throws SnapshotFileError unless the chunks that were found are the manifest's. */
export function refuseMismatch(
  manifest: SnapshotManifest,
  found: Pick<SnapshotManifest, "chunks" | "chain">,
): void {
  if (found.chunks !== manifest.chunks) throw damaged(`it has ${found.chunks} of ${manifest.chunks} chunks`);
  if (!equalBytes(found.chain, manifest.chain)) throw damaged(WRONG_HASH);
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
