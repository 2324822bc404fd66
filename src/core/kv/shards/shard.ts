import { present } from "../../base/assert.ts";
import { equalBytes, fromHex } from "../../base/bytes.ts";
import { PREFIX_BYTES_MAX } from "../../base/limits.ts";
import type { FieldShapes } from "../../base/shape.ts";
import { BYTES, checked, struct } from "../../base/shape.ts";

/** Number of shards per sharded prefix. */
export const SHARD_COUNT = 1024;

/** A bitmap of shards. */
export type ShardSet = bigint;

export const ALL_SHARDS: ShardSet = (1n << BigInt(SHARD_COUNT)) - 1n;

/** A subset of the shards of one prefix. */
export interface Scope {
  readonly prefix: Uint8Array;
  readonly shards: ShardSet;
}

const OPEN = 0x7b;
const CLOSE = 0x7d;
const SLASH = 0x2f;

const SHARD_BITS = new Array<ShardSet | undefined>(SHARD_COUNT);

export function shardBit(shard: number): ShardSet {
  SHARD_BITS[shard] ??= 1n << BigInt(shard);
  return SHARD_BITS[shard];
}

/** Lists the shards in a set, in ascending order. */
export function shardsIn(shards: ShardSet): readonly number[] {
  const bits = shards.toString(2);
  const found: number[] = [];
  for (let at = bits.indexOf("1"); at >= 0; at = bits.indexOf("1", at + 1)) found.push(bits.length - 1 - at);
  return found.reverse();
}

export function hasPrefix(key: Uint8Array, prefix: Uint8Array): boolean {
  for (let index = 0; index < prefix.length; index++) if (key[index] !== prefix[index]) return false;
  return true;
}

/** The index of the brace that closes the first `{` after the prefix; -1 without one. */
export function closingBrace(key: Uint8Array, prefix: Uint8Array): number {
  const open = indexOf(key, OPEN, prefix.length);
  return open < 0 ? -1 : indexOf(key, CLOSE, open);
}

/** Keys with the same tag stay together. It is the content of the first `{}` after the prefix, or else the first segment. */
export function tagOf(key: Uint8Array, prefix: Uint8Array): Uint8Array {
  const close = closingBrace(key, prefix);
  return key.subarray(tagStart(key, prefix, close), tagEnd(key, prefix, close));
}

function tagStart(key: Uint8Array, prefix: Uint8Array, close: number): number {
  return close < 0 ? prefix.length : indexOf(key, OPEN, prefix.length) + 1;
}

function tagEnd(key: Uint8Array, prefix: Uint8Array, close: number): number {
  // The search skips one byte, so that the prefix `users` does not give every `users/...` the empty tag.
  const end = close < 0 ? indexOf(key, SLASH, prefix.length + 1) : close;
  return end < 0 ? key.length : end;
}

/** A Buffer's own `indexOf` is a native call, which costs more than this loop over a short key. */
function indexOf(key: Uint8Array, byte: number, from: number): number {
  for (let at = from; at < key.length; at++) if (key[at] === byte) return at;
  return -1;
}

/** The 32-bit FNV-1a hash of the key's tag, folded to ten bits. This is part of the data format. */
export function shardOf(key: Uint8Array, prefix: Uint8Array): number {
  let hash = 0x811c9dc5;
  const close = closingBrace(key, prefix);
  for (let at = tagStart(key, prefix, close), end = tagEnd(key, prefix, close); at < end; at++)
    hash = Math.imul(hash ^ (key[at] as number), 0x01000193);
  return (hash ^ (hash >>> 10) ^ (hash >>> 20) ^ (hash >>> 30)) & (SHARD_COUNT - 1);
}

export function isInScope(key: Uint8Array, { prefix, shards }: Scope): boolean {
  return hasPrefix(key, prefix) && (shards & shardBit(shardOf(key, prefix))) !== 0n;
}

/** Finds the list entry for this prefix. */
export function entryFor<Entry extends Pick<Scope, "prefix">>(
  entries: readonly Entry[],
  prefix: Uint8Array,
): Entry | undefined {
  return entries.find((entry) => equalBytes(entry.prefix, prefix));
}

const SET_BYTES = checked(BYTES, ({ length }) => length === SHARD_COUNT / 8, "a set of shards");

export const SCOPE_FIELDS: FieldShapes<Scope> = {
  prefix: checked(BYTES, ({ length }) => length >= 1 && length <= PREFIX_BYTES_MAX, "a prefix"),
  shards: {
    write: (writer, shards) =>
      void writer.bytes(
        present(fromHex(shards.toString(16).padStart(SHARD_COUNT / 4, "0")), "a set has 1,024 bits"),
      ),
    read: (reader) => BigInt(`0x${SET_BYTES.read(reader).toHex()}`),
  },
};

export const SCOPE = struct(SCOPE_FIELDS);
