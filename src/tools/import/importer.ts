import { hash } from "node:crypto";
import type { Client } from "../../client/client.ts";
import type { FencedOptions, PutOptions } from "../../client/options.ts";
import { compareBytes, equalBytes, keyAfter } from "../../core/base/bytes.ts";
import { hasCode, KvdError } from "../../core/base/errors.ts";
import { afterWrites, hinted, ProgramError } from "../../core/base/program-error.ts";
import { keyText } from "../../core/kv/key-text.ts";
import { type Entries, type FoundEntry, type ImportEntry, located, type Warn } from "./entry.ts";

/** Outstanding puts: enough to fill the leader's batches, with bounded memory. */
const IN_FLIGHT_MAX = 64;
const IN_FLIGHT_BYTES_MAX = 8 * 1024 * 1024;
/** A batch is one revision. `etcdctl make-mirror` copies that as one transaction, which may have 128 operations. */
const BATCH_KEYS = 128;
/** The batches of a round are sent together. The last entry may exceed the byte limit, and still fits a transaction. */
const ROUND_KEYS_MAX = 8 * BATCH_KEYS;
const ROUND_BYTES_MAX = 2 * 1024 * 1024;
/** A pass that does not write remembers this many keys, at about 150 bytes each, to detect duplicates. */
const REMEMBERED_KEYS_MAX = 1_000_000;

/** How to treat an existing key: keep it, replace it, or require that it has the same value. */
export type ImportMode = "if-absent" | "overwrite" | "same";

/** The numbers of keys that were written, kept, and skipped because they belong to a lease. */
export interface Tally {
  readonly put: number;
  readonly kept: number;
  readonly leased: number;
}

export interface ImporterOptions {
  readonly mode: ImportMode;
  /** Counts without writing. */
  readonly isDryRun: boolean;
  /** The fence for every put, if any. */
  readonly change: FencedOptions;
  readonly warn: Warn;
  /** Called as each entry is taken up. */
  readonly onEntry: (found: FoundEntry, pass: Pass) => void;
}

/** A `check` only looks for conflicts. A `dry run` also finds the errors that the puts would get. */
type Pass = "check" | "dry run" | "write";

/** The contents of a key. */
interface KeyContent {
  readonly digest: string;
  readonly expires: boolean;
}

type ImportClient = Pick<Client, "get" | "put" | "range" | "txn">;

/**
 * Writes new keys in batches, and other entries with concurrent, independent puts. The puts overlap, so they cannot stop
 * exactly at a conflict: a first pass looks for one. Leased keys are skipped: their lease belongs to the source cluster.
 */
export async function importEntries(
  client: ImportClient,
  entries: Entries,
  options: ImporterOptions,
): Promise<Tally> {
  const run = (pass: Pass): Promise<Tally> => new Importer(client, options, pass).run(entries);
  if (options.isDryRun) return run("dry run");
  const checked = options.mode === "same" ? await run("check") : undefined;
  return checked?.put === 0 ? checked : run("write");
}

/** One pass over the entries. */
class Importer {
  readonly #client: ImportClient;
  readonly #options: ImporterOptions;
  readonly #pass: Pass;
  readonly #waiting = new Set<Promise<void>>();
  /** The latest outstanding entry for each key. A later entry waits for it, so the last one wins. */
  readonly #last = new Map<string, Promise<void>>();
  /** The digests of the keys and values that a pass without writes would have put. */
  readonly #pretended = new Map<string, KeyContent>();
  #isRightChecked = false;
  #bytes = 0;
  #put = 0;
  #kept = 0;
  #leased = 0;
  /** Whether a put has failed with an unknown outcome. */
  #isInDoubt = false;
  #failed: { readonly error: unknown } | undefined;

  constructor(client: ImportClient, options: ImporterOptions, pass: Pass) {
    this.#client = client;
    this.#options = options;
    this.#pass = pass;
  }

  /** Rejects with the first error, once no request is outstanding. */
  async run(entries: Entries): Promise<Tally> {
    try {
      for await (const round of this.#roundsOf(entries)) {
        await this.#addAll(round);
        if (this.#failed !== undefined) break;
      }
    } catch (error) {
      this.#failed ??= { error };
    }
    await Promise.all(this.#waiting);
    if (this.#failed !== undefined) throw this.#withProgress(this.#failed.error);
    return { put: this.#put, kept: this.#kept, leased: this.#leased };
  }

  async *#roundsOf(entries: Entries): AsyncGenerator<readonly FoundEntry[]> {
    let round: FoundEntry[] = [];
    let bytes = 0;
    for await (const found of entries()) {
      this.#options.onEntry(found, this.#pass);
      const [key, value, { leaseId }] = found.entry;
      if (leaseId !== undefined) {
        this.#leased++;
        continue;
      }
      round.push(found);
      bytes += key.length + value.length;
      if (round.length < ROUND_KEYS_MAX && bytes < ROUND_BYTES_MAX) continue;
      yield round;
      [round, bytes] = [[], 0];
    }
    yield round;
  }

  async #addAll(round: readonly FoundEntry[]): Promise<void> {
    // The entries for one key must keep their order.
    const names = new Set(round.map(({ entry: [key] }) => keyText(key)));
    const mayBatch =
      this.#pass !== "dry run" && names.size === round.length && names.isDisjointFrom(this.#last);
    const batches = Array.from({ length: Math.ceil(round.length / BATCH_KEYS) }, (_, index) =>
      round.slice(index * BATCH_KEYS, (index + 1) * BATCH_KEYS),
    );
    const areNew = await Promise.all(
      batches.map((batch) => mayBatch && batch.length === BATCH_KEYS && this.#takeIfNew(batch)),
    );
    for (const [index, batch] of batches.entries())
      if (areNew[index] && this.#pass === "write") this.#put += batch.length;
      else for (const found of batch) await this.#add(found, areNew[index] === true);
  }

  /** Checks or writes new keys with one request. If it is refused, the single requests show which entry is the cause. */
  async #takeIfNew(batch: readonly FoundEntry[]): Promise<boolean> {
    const entries = batch.map(({ entry }) => entry);
    try {
      return await (this.#pass === "write" ? this.#createAll(entries) : this.#areAbsent(entries));
    } catch (error) {
      const isRefused =
        error instanceof KvdError && error.failure.outcome === "not_applied" && !error.failure.retryable;
      if (!isRefused) this.#fail(error, batch[0] as FoundEntry);
      return false;
    }
  }

  /** Writes nothing and returns false if a key exists. */
  async #createAll(entries: readonly ImportEntry[]): Promise<boolean> {
    const request = {
      if: entries.map(([key]) => ({ key, exists: false })),
      do: entries.map(([put, value, lifetime]) => ({ put, value, ...lifetime })),
    };
    return (await this.#client.txn(request, this.#options.change)).succeeded;
  }

  /** Also returns false if another key lies between them. */
  async #areAbsent(entries: readonly ImportEntry[]): Promise<boolean> {
    const keys = entries.map(([key]) => key).sort(compareBytes);
    const [start, end] = [keys[0] as Uint8Array, keyAfter(keys.at(-1) as Uint8Array)];
    const { items, more } = await this.#client.range({ start, end, limit: 1, keysOnly: true });
    return items.length === 0 && !more;
  }

  /** Starts on an entry once the concurrency limit allows. */
  async #add(found: FoundEntry, isAbsent: boolean): Promise<void> {
    const { entry } = found;
    const [key, value] = entry;
    const bytes = key.length + value.length;
    while (
      this.#waiting.size >= IN_FLIGHT_MAX ||
      (this.#bytes > 0 && this.#bytes + bytes > IN_FLIGHT_BYTES_MAX)
    )
      await Promise.race(this.#waiting);
    if (this.#failed !== undefined) return;
    this.#bytes += bytes;
    const name = keyText(key);
    const work = Promise.resolve(this.#last.get(name))
      .then(() => this.#take(entry, isAbsent))
      .catch((error: unknown) => this.#fail(error, found))
      .finally(() => {
        this.#waiting.delete(work);
        if (this.#last.get(name) === work) this.#last.delete(name);
        this.#bytes -= bytes;
      });
    this.#waiting.add(work);
    this.#last.set(name, work);
  }

  #fail(error: unknown, found: FoundEntry): void {
    this.#isInDoubt ||= error instanceof KvdError && error.failure.outcome === "unknown";
    this.#failed ??= { error: located(error, found) };
  }

  /** Adds to an error that other entries were written. */
  #withProgress(error: unknown): unknown {
    if (this.#pass !== "write" || !(error instanceof ProgramError)) return error;
    if (this.#put > 0) return afterWrites(error, `${this.#put} keys were put`, { put: this.#put });
    return this.#isInDoubt ? afterWrites(error, "some keys may have been put", {}) : error;
  }

  async #take(entry: ImportEntry, isAbsent: boolean): Promise<void> {
    if (this.#pass === "dry run") await this.#probe(entry);
    const isPut = await (this.#options.mode === "overwrite"
      ? this.#replace(entry)
      : this.#create(entry, isAbsent));
    if (isPut) this.#put++;
    else this.#kept++;
  }

  /** A put wakes every watcher, so an equal key is left alone, unless its lifetime would change. */
  async #replace([key, value, lifetime]: ImportEntry): Promise<boolean> {
    try {
      const { record, timeLeftMs } = await this.#client.get(key);
      const isPermanent = record?.leaseId === 0 && timeLeftMs === undefined && lifetime.ttlMs === undefined;
      if (isPermanent && equalBytes(record.value, value)) return false;
    } catch (error) {
      // An etcd role may permit writing without reading.
      if (this.#pass !== "write" || !hasCode(error, "forbidden")) throw error;
    }
    return this.#pass !== "write" || this.#putEntry(key, value, lifetime);
  }

  /** Returns false if the key exists. */
  async #create(entry: ImportEntry, isAbsent: boolean): Promise<boolean> {
    const [key, value, lifetime] = entry;
    const isSame = this.#options.mode === "same";
    if (this.#pass === "write") {
      if (await this.#putEntry(key, value, { ...lifetime, ifAbsent: true })) return true;
      if (isSame) demandSame(entry, await this.#heldAt(key));
      return false;
    }
    const earlier = this.#pretended.get(digestOf(key));
    const held = earlier ?? (isAbsent ? undefined : await this.#heldAt(key));
    if (held === undefined) this.#remember(entry);
    else if (isSame) demandSame(entry, held, earlier !== undefined);
    return held === undefined;
  }

  /** Returns false if the condition does not hold. */
  async #putEntry(key: Uint8Array, value: Uint8Array, options: PutOptions): Promise<boolean> {
    try {
      await this.#client.put(key, value, { ...options, ...this.#options.change });
      return true;
    } catch (error) {
      if (hasCode(error, "condition_failed")) return false;
      throw error;
    }
  }

  /** A put whose condition cannot hold changes nothing, and is refused like any other. The later get checks the key's prefix. */
  async #probe([key]: ImportEntry): Promise<void> {
    if (this.#isRightChecked && this.#options.change.fence === undefined) return;
    this.#isRightChecked = true;
    await this.#putEntry(key, new Uint8Array(), { ifRevision: Number.MAX_SAFE_INTEGER });
  }

  #remember([key, value, { ttlMs }]: ImportEntry): void {
    if (this.#pretended.size === REMEMBERED_KEYS_MAX) return;
    this.#pretended.set(digestOf(key), { digest: digestOf(value), expires: ttlMs !== undefined });
    if (this.#pretended.size === REMEMBERED_KEYS_MAX && this.#pass === "dry run")
      this.#options.warn(`a dry run detects duplicates only among the first ${REMEMBERED_KEYS_MAX} new keys`);
  }

  async #heldAt(key: Uint8Array): Promise<KeyContent | undefined> {
    const { record, timeLeftMs } = await this.#client.get(key);
    return record && { digest: digestOf(record.value), expires: timeLeftMs !== undefined };
  }
}

function demandSame(
  [, value, { ttlMs }]: ImportEntry,
  held: KeyContent | undefined,
  isRepeated = false,
): void {
  const isSameValue = held?.digest === digestOf(value);
  if (isSameValue && held.expires === (ttlMs !== undefined)) return;
  const [same, other] = isRepeated
    ? ["has this value earlier in the input", "is repeated in the input"]
    : ["already has this value", "already exists"];
  const message = isSameValue
    ? `${same}, but ${held.expires ? "expires" : "never expires"}`
    : `${other} with another value`;
  throw hinted("otherValue", new ProgramError(message, { reason: "negative", code: "conflict" }));
}

function digestOf(bytes: Uint8Array): string {
  return hash("sha256", bytes, "buffer").toString("latin1", 0, 12);
}
