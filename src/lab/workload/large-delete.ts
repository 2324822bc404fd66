// A multi-step range delete with a concurrent reader. The keys are private to this round, so the expected result is
// known: all keys before the delete's revision, and none from then on.

import type { Client } from "../../client/client.ts";
import { unreachable } from "../../core/base/assert.ts";
import { EVENT_ROW_BYTES_MAX } from "../../core/base/limits.ts";
import { keyText } from "../../core/kv/key-text.ts";
import type { Position } from "../../tools/backup/format/backup-record.ts";
import { blocksIn } from "../../tools/backup/format/change-file.ts";
import { copyChanges, HistoryGap, presentPosition } from "../../tools/backup/run/change-feed.ts";
import { demand } from "../oracles/violation.ts";
import type { SeededRandom } from "../world/seeded-random.ts";
import { TIMEOUT_MS } from "./retries.ts";

export const DELETE_READERS = ["diff", "restore", "backup", "serializable-txn", "past"] as const;
type Reader = (typeof DELETE_READERS)[number];

/** The key prefix for all rounds in an unsharded cluster. */
export const LARGE_PREFIX = "large/";

const KEYS = [4, 16] as const;
/** A long value takes a row of the history, so watches have to cross a revision of many rows. */
const VALUES = ["v", "v".repeat(EVENT_ROW_BYTES_MAX / 2)];
const USAGE_CHANCE = 0.2;
const RULE = "I22 a range delete is one moment";
const PATIENT = { timeoutMs: TIMEOUT_MS };

export interface LargeDeleteOptions {
  readonly client: Client;
  /** No other request may change its keys. In a sharded cluster it lies within one tag. */
  readonly prefix: string;
  readonly random: SeededRandom;
  /** Reads the revision that has filled the range, while it is still recent. */
  readonly onFilled?: (key: string, revision: number) => Promise<void>;
  /** Counts an event for the report. */
  readonly count: (name: string) => void;
}

/** One round: it fills a range, deletes it key by key, and checks one kind of reader. */
export class LargeDelete {
  readonly #options: LargeDeleteOptions;
  readonly #keys: number;
  readonly #stop = new AbortController();

  constructor(options: LargeDeleteOptions) {
    this.#options = options;
    this.#keys = options.random.between(...KEYS);
  }

  /** Rejects with the client's error, or with a Violation. */
  async run(): Promise<void> {
    const { client, prefix, random, count, onFilled } = this.#options;
    const reader = random.pick(DELETE_READERS);
    const value = random.pick(VALUES);
    const entries = Array.from({ length: this.#keys }, (_, index) => [`${prefix}${index}`, value] as const);
    const { revision: filled } = await client.putAll(entries, PATIENT);
    await onFilled?.(`${prefix}0`, filled);
    if (random.isLucky(USAGE_CHANCE))
      this.#demand("the space usage", (await client.usage({ prefix, ...PATIENT })).keys, [this.#keys]);
    const saved = reader === "backup" ? await presentPosition(client, this.#stop.signal) : 0;
    const deleting = client.deleteRange({ prefix, stepKeys: 1, ...PATIENT });
    try {
      const revision = await Promise.race([
        this.#firstChange(filled),
        deleting.then((reply) => reply.revision),
      ]);
      await this.#read(reader, { filled, revision, saved });
      count(`situation:${reader}-in-large-delete`);
    } finally {
      this.#stop.abort();
      await deleting.catch(() => undefined);
    }
  }

  /** Learns the delete's revision long before its caller, which waits for the last step. */
  async #firstChange(after: number): Promise<number> {
    const { client, prefix } = this.#options;
    for await (const { revision } of client.watch({ prefix, from: after + 1, signal: this.#stop.signal }))
      return revision;
    return 0;
  }

  async #read(reader: Reader, at: { filled: number; revision: number; saved: Position }): Promise<void> {
    const { client, prefix } = this.#options;
    const { filled, revision } = at;
    switch (reader) {
      case "diff": {
        const revisions = [];
        for await (const one of await client.diff({ prefix, from: filled, ...PATIENT }))
          revisions.push(one.revision);
        return this.#demand("a diff", revisions.filter((one) => one === revision).length, [this.#keys]);
      }
      case "restore":
        return this.#restore(filled);
      case "backup":
        return this.#backUp(at.saved, revision);
      case "serializable-txn":
        // The responding node may not have seen the delete yet.
        return this.#demand("a serializable transaction", await this.#countInTxn(), [0, this.#keys]);
      case "past":
        return this.#readPast(revision);
      default:
        return unreachable(reader);
    }
  }

  async #restore(from: number): Promise<void> {
    const { client, prefix } = this.#options;
    let restored = 0;
    // The upgrade may be unfinished.
    for await (const { action } of (
      await client.restore({ prefix, from, assumeNoTtl: true, ...PATIENT })
    ).apply())
      if (action === "put") restored++;
    this.#demand("a restore", restored, [this.#keys]);
    this.#demand("a count after a restore", (await client.count({ prefix, ...PATIENT })).count, [this.#keys]);
    await client.deleteRange({ prefix, ...PATIENT });
  }

  /** A restore includes changes up to a point in time, so all deletes must have the first one's timestamp. */
  async #backUp(from: Position, revision: number): Promise<void> {
    const { client, prefix } = this.#options;
    const { signal } = this.#stop;
    const blocks: Uint8Array[] = [];
    const job = { signal, onProgress: () => undefined, onNote: () => undefined };
    const write = async (block: Uint8Array): Promise<void> => void blocks.push(block);
    try {
      await copyChanges(from, await presentPosition(client, signal), {
        client,
        job,
        write,
        corrected: (ms) => ms,
      });
    } catch (error) {
      if (error instanceof HistoryGap) return;
      throw error;
    }
    const deletes = [];
    for await (const { changes } of blocksIn(eachOf(blocks)))
      deletes.push(...changes.filter(({ key }) => keyText(key).startsWith(prefix)));
    const timeMs = deletes[0]?.timeMs;
    const atOnce = deletes.filter((one) => one.revision === revision && one.timeMs === timeMs);
    this.#demand("a backup", atOnce.length, [this.#keys]);
  }

  /** Mimics the etcd listener for such a transaction: reads the node's revision, then the keys at that revision. */
  async #countInTxn(): Promise<number> {
    const { client, prefix, random } = this.#options;
    const isCount = random.isLucky(0.5);
    const stale = { ...PATIENT, consistency: "stale" } as const;
    // A sharded range has the revisions of its own group.
    const { revision } = await (prefix.startsWith(LARGE_PREFIX)
      ? client.floor(stale)
      : client.get(prefix, stale));
    const at = { ...stale, prefix, ...(revision > 0 && { revision, minRevision: revision }) };
    if (isCount) return (await client.count(at)).count;
    let count = 0;
    for await (const { items } of client.pages(at)) count += items.length;
    return count;
  }

  /** Reads an intermediate revision, during or after the delete. */
  async #readPast(first: number): Promise<void> {
    const { client, prefix, random } = this.#options;
    const key = `${prefix}${random.below(this.#keys)}`;
    const last = random.isLucky(0.5) ? first : (await client.get(key, PATIENT)).revision;
    const at = { prefix, revision: random.between(first, last), ...PATIENT };
    const [{ items }, { count }] = await Promise.all([client.range(at), client.count(at)]);
    this.#demand(`a range at revision ${at.revision}`, items.length, [0]);
    this.#demand(`a count at revision ${at.revision}`, count, [0]);
  }

  #demand(reader: string, keys: number, right: readonly number[]): void {
    const { prefix } = this.#options;
    demand(
      right.includes(keys),
      RULE,
      () => `${reader} has ${keys} of the ${this.#keys} keys under '${prefix}'`,
    );
  }
}

async function* eachOf(blocks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* blocks;
}
