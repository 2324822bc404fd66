import type { Client } from "../../client/client.ts";
import { concatBytes } from "../../core/base/bytes.ts";
import { usageError } from "../../core/base/program-error.ts";
import { invalidKeyReason } from "../../core/kv/arguments/invalid-reasons.ts";
import { keyText } from "../../core/kv/key-text.ts";
import { hasPrefix } from "../../core/kv/shards/shard.ts";
import type { RangeItem } from "../../core/wire/reply-messages.ts";
import { showKey } from "../../system/text/key-text.ts";

/** A source is held in memory, where each key takes about `KEY_WEIGHT` bytes more than its name and value. */
const BYTES_MAX = 256 * 1024 * 1024;
const KEY_WEIGHT = 1024;

/** Keys with a lease or a TTL belong to running applications: locks, sessions and registrations. */
export function expires({ record, timeLeftMs }: RangeItem): boolean {
  return record.leaseId !== 0 || timeLeftMs !== undefined;
}

/** The keys and values that a prefix should have. All methods throw a usage error for a source that cannot be stored. */
export class Source {
  readonly prefix: Uint8Array;
  /** By `keyText` of the whole key. */
  readonly values = new Map<string, Uint8Array>();
  readonly #strip: Uint8Array;
  #bytes = 0;

  /** Every name must begin with `strip`, which `prefix` replaces. */
  constructor(prefix: Uint8Array, strip: Uint8Array) {
    this.prefix = prefix;
    this.#strip = strip;
  }

  add(name: Uint8Array, value: Uint8Array, where?: string): void {
    const refusal = (reason: string): Error =>
      usageError(`${where ? `${where}: ` : ""}${showKey(name)}${reason}`);
    if (!hasPrefix(name, this.#strip)) throw refusal(` does not begin with ${showKey(this.#strip)}`);
    const key = concatBytes([this.prefix, name.subarray(this.#strip.length)]);
    const invalid = invalidKeyReason(key);
    if (invalid !== undefined) throw refusal(`: ${invalid.message}`);
    if (this.values.has(keyText(key)))
      throw refusal(" is given twice, or two names flatten to it: remove one");
    this.#bytes += KEY_WEIGHT + key.length + value.length;
    if (this.#bytes > BYTES_MAX)
      throw usageError(
        `the source exceeds ${BYTES_MAX} bytes, counting ${KEY_WEIGHT} more for each key: split it`,
      );
    this.values.set(keyText(key), value);
  }

  /** Adds one state of the stored keys that begin with `strip`, except those that expire. */
  async addStored(client: Client): Promise<void> {
    const [from, to] = [this.#strip, this.prefix];
    if (hasPrefix(from, to) || hasPrefix(to, from))
      throw usageError(`${showKey(from)} and ${showKey(to)} overlap: choose two separate prefixes`);
    for await (const item of client.scan({ prefix: from }))
      if (!expires(item)) this.add(item.key, item.record.value);
  }
}
