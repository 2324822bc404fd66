import type { Client } from "../../client/client.ts";
import { isEmptyMap } from "../../client/live/tree-keys.ts";
import type { Revisions } from "../../client/options.ts";
import { concatBytes } from "../../core/base/bytes.ts";
import { firstAtLeast } from "../../core/base/lists.ts";
import { usageError } from "../../core/base/program-error.ts";
import { invalidKeyReason } from "../../core/kv/arguments/invalid-reasons.ts";
import { keyText } from "../../core/kv/key-text.ts";
import { hasPrefix } from "../../core/kv/shards/shard.ts";
import type { RangeItem } from "../../core/wire/reply-messages.ts";
import { showKey } from "../../system/text/key-text.ts";

/** The sources are held in memory, where each key takes about `KEY_WEIGHT` bytes more than its name and value. */
const BYTES_MAX = 256 * 1024 * 1024;
const KEY_WEIGHT = 1024;

/** What a name stands for, besides an ordinary value. Only a list and an empty map have a key. */
type Role = "list" | "emptyMap" | "cleared" | "hidden";

/** Keys with a lease or a TTL belong to running applications: locks, sessions and registrations. */
export function expires({ record, timeLeftMs }: RangeItem): boolean {
  return record.leaseId !== 0 || timeLeftMs !== undefined;
}

/**
 * The keys and values that a prefix should have. A source lies over earlier sources and the stored keys, and decides every
 * name that it has. Keys are given as `keyText`. All methods throw a usage error for a source that cannot be stored.
 */
export class Source {
  readonly prefix: Uint8Array;
  readonly values = new Map<string, Uint8Array>();
  readonly roles = new Map<string, Role>();
  readonly #strip: Uint8Array;
  /** The keys in order, once they are needed. A set of their folders could be hundreds of times as large. */
  #sorted: readonly string[] | undefined;
  #bytes: number;

  /** Every name must begin with `strip`, which `prefix` replaces. The source that was read `before` counts toward the limit. */
  constructor(prefix: Uint8Array, strip: Uint8Array, before?: Source) {
    this.#bytes = before === undefined ? 0 : before.#bytes;
    this.prefix = prefix;
    this.#strip = strip;
  }

  add(name: Uint8Array, value: Uint8Array, role?: Role, where?: string): void {
    const refusal = (reason: string): Error =>
      usageError(`${where ? `${where}: ` : ""}${showKey(name)}${reason}`);
    if (!hasPrefix(name, this.#strip)) {
      if (role === "hidden") return;
      throw refusal(` does not begin with ${showKey(this.#strip)}`);
    }
    const bytes = concatBytes([this.prefix, name.subarray(this.#strip.length)]);
    const invalid = invalidKeyReason(bytes);
    if (invalid !== undefined) throw refusal(`: ${invalid.message}`);
    const key = keyText(bytes);
    if (this.values.has(key)) throw refusal(" is given twice: remove one");
    this.#bytes += KEY_WEIGHT + key.length + value.length;
    if (this.#bytes > BYTES_MAX)
      throw usageError(
        `the source exceeds ${BYTES_MAX} bytes, counting ${KEY_WEIGHT} more for each key: split it`,
      );
    if (role !== undefined) this.roles.set(key, role);
    if (role !== "cleared" && role !== "hidden") this.#set(key, value);
  }

  /** Adds the stored keys that begin with `strip`, now or at a past revision, except those that expire. */
  async addStored(client: Client, at: Revisions | undefined): Promise<void> {
    const prefix = this.#strip;
    const isExpiring = new Map<string, boolean>();
    for await (const item of client.scan({ prefix, keysOnly: at !== undefined }))
      if (expires(item)) isExpiring.set(keyText(item.key), true);
      else if (at === undefined) this.add(item.key, item.record.value);
    if (at === undefined) return;
    // A past state has no TTLs, but the changes since then show them.
    for await (const { key, timeLeftMs } of await client.diff({ prefix, from: at, keysOnly: true }))
      isExpiring.set(keyText(key), timeLeftMs !== undefined);
    for await (const { key, after } of await client.diff({ prefix, from: async function* () {}, to: at }))
      if (after?.leaseId === 0 && !isExpiring.get(keyText(key))) this.add(key, after.value);
  }

  /** Takes in what an earlier source has and this one does not replace. */
  layOver(earlier: Source): this {
    // A map merges with an earlier map, but replaces a list that has a key for each item.
    const isMapped = (name: string): boolean =>
      earlier.roles.get(name) === "cleared" && this.#hasKeysBelow(name);
    const stays = (key: string): boolean =>
      !this.replaces(key, earlier.values.get(key)) && !this.#above(key).some(isMapped);
    const roles = [...earlier.roles].filter(([key]) => stays(key));
    const values = [...earlier.values].filter(([key]) => stays(key));
    for (const [key, role] of roles) if (!this.roles.has(key)) this.roles.set(key, role);
    for (const [key, value] of values) {
      for (const map of this.emptyMapsAbove(key)) if (this.roles.delete(map)) this.values.delete(map);
      this.#set(key, value);
    }
    return this;
  }

  /** Whether an earlier key must yield: the source has a map in its place, or a value or a null at or above it. */
  replaces(key: string, value: Uint8Array | undefined): boolean {
    const place = value && isEmptyMap(key, value) ? key.slice(0, -1) : key;
    const decides = (name: string): boolean => this.values.has(name) || this.roles.get(name) === "cleared";
    return this.#hasKeysBelow(place) || decides(key) || this.#above(key).some(decides);
  }

  /** Whether the key is that of a hidden file, or is below a hidden directory. */
  hides(key: string): boolean {
    return [key, ...this.#above(key)].some((name) => this.roles.get(name) === "hidden");
  }

  /** The list that the source has as one value, if the key belongs to one of its items. */
  listAbove(key: string): string | undefined {
    return this.#above(key).find(
      (name) => this.roles.get(name) === "list" && /^\/\d+(?:\/|$)/.test(key.slice(name.length)),
    );
  }

  /** These keys are needless if `key` stays, because their maps are then not empty. */
  emptyMapsAbove(key: string): readonly string[] {
    return this.#above(key)
      .map((name) => `${name}/`)
      .filter((map) => this.roles.get(map) === "emptyMap");
  }

  /** The folders between the prefix and a key. */
  #above(key: string): readonly string[] {
    const names: string[] = [];
    for (let end = key.indexOf("/", this.prefix.length); end >= 0; end = key.indexOf("/", end + 1))
      names.push(key.slice(0, end));
    return names;
  }

  #hasKeysBelow(name: string): boolean {
    this.#sorted ??= [...this.values.keys()].sort();
    const start = `${name}/`;
    const next = this.#sorted[firstAtLeast(this.#sorted, start, (key) => key)];
    return name.length >= this.prefix.length && next?.startsWith(start) === true;
  }

  #set(key: string, value: Uint8Array): void {
    this.values.set(key, value);
    this.#sorted = undefined;
  }
}
