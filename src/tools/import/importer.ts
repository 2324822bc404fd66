import { createHash } from "node:crypto";
import type { Client } from "../../client/client.ts";
import type { FencedOptions, PutOptions } from "../../client/options.ts";
import { hasCode, KvdError } from "../../core/base/errors.ts";
import { afterWrites, hinted, ProgramError, reasonOf } from "../../core/base/program-error.ts";
import { invalidKeyReason, invalidValueReason } from "../../core/kv/arguments/invalid-reasons.ts";
import { jsonBytes, showKey } from "../../system/text/key-text.ts";
import type { ImportEntry } from "./entry.ts";
import type { Warn } from "./foreign-fields.ts";

/** Outstanding puts: enough to fill the leader's batches, with bounded memory. */
const IN_FLIGHT_MAX = 64;
const IN_FLIGHT_BYTES_MAX = 8 * 1024 * 1024;
/** A dry run remembers this many keys, at about 150 bytes each, to detect duplicates. */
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
}

/** The contents of a key. */
interface KeyContent {
  readonly digest: string;
  readonly expires: boolean;
}

type ImportClient = Pick<Client, "get" | "put">;

/**
 * Writes entries with concurrent, independent puts. Leased keys are skipped: their lease belongs to the
 * source cluster, and without it they would never expire.
 */
export class Importer {
  readonly #client: ImportClient;
  readonly #options: ImporterOptions;
  readonly #waiting = new Set<Promise<void>>();
  /** The latest outstanding entry for each key. A later entry waits for it, so the last one wins. */
  readonly #last = new Map<string, Promise<void>>();
  /** The digests of the keys and values that a dry run would have put. */
  readonly #pretended = new Map<string, KeyContent>();
  #isRightChecked = false;
  #bytes = 0;
  #put = 0;
  #kept = 0;
  #leased = 0;
  /** Whether a put has failed with an unknown outcome. */
  #isInDoubt = false;
  #failed: { readonly error: unknown } | undefined;

  constructor(client: ImportClient, options: ImporterOptions) {
    this.#client = client;
    this.#options = options;
  }

  /**
   * Starts writing an entry once the concurrency limit allows. `where` is its position, such as `line 3`. Throws the
   * error of an earlier entry that failed.
   */
  async add(entry: ImportEntry, where: string): Promise<void> {
    refuseInvalid(entry, where);
    const [key, value, { leaseId }] = entry;
    if (leaseId !== undefined) {
      this.#leased++;
      return;
    }
    const bytes = key.length + value.length;
    while (
      this.#waiting.size >= IN_FLIGHT_MAX ||
      (this.#bytes > 0 && this.#bytes + bytes > IN_FLIGHT_BYTES_MAX)
    )
      await Promise.race(this.#waiting);
    if (this.#failed !== undefined) throw this.#failed.error;
    this.#bytes += bytes;
    const name = Buffer.from(key).toString("latin1");
    const work = this.#takeAfter(this.#last.get(name), entry)
      .catch((error: unknown) => {
        this.#isInDoubt ||= error instanceof KvdError && error.failure.outcome === "unknown";
        this.#failed ??= { error: located(error, key, where) };
      })
      .finally(() => {
        this.#waiting.delete(work);
        if (this.#last.get(name) === work) this.#last.delete(name);
        this.#bytes -= bytes;
      });
    this.#waiting.add(work);
    this.#last.set(name, work);
  }

  async #takeAfter(before: Promise<void> | undefined, entry: ImportEntry): Promise<void> {
    await before;
    await this.#take(entry);
  }

  /** Waits for all outstanding entries, whether they succeed or fail. */
  async settle(): Promise<void> {
    await Promise.all(this.#waiting);
  }

  /** Waits for all entries, and throws the first error. */
  async finish(): Promise<Tally> {
    await this.settle();
    if (this.#failed !== undefined) throw this.#failed.error;
    return { put: this.#put, kept: this.#kept, leased: this.#leased };
  }

  /** Adds to an entry's error that other entries were written. Call it after `settle`. */
  withProgress(error: unknown): unknown {
    if (this.#options.isDryRun || !(error instanceof ProgramError) || !("outcome" in error.details))
      return error;
    if (this.#put > 0) return afterWrites(error, `${this.#put} keys were put`, { put: this.#put });
    return this.#isInDoubt ? afterWrites(error, "some keys may have been put", {}) : error;
  }

  async #take([key, value, lifetime]: ImportEntry): Promise<void> {
    const { mode, isDryRun } = this.#options;
    const isPut = isDryRun
      ? await this.#pretendPut([key, value, lifetime])
      : await this.#putEntry(key, value, mode === "overwrite" ? lifetime : { ...lifetime, ifAbsent: true });
    if (isPut) {
      this.#put++;
      return;
    }
    if (mode === "same") await this.#demandSame([key, value, lifetime]);
    this.#kept++;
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

  /** Simulates a put, including its errors, and returns whether it would be applied. */
  async #pretendPut([key, value, { ttlMs }]: ImportEntry): Promise<boolean> {
    const { mode, change, warn } = this.#options;
    // A put whose condition cannot hold changes nothing, and is refused like any other. The get checks the key's prefix.
    if (!this.#isRightChecked || change.fence !== undefined) {
      this.#isRightChecked = true;
      await this.#putEntry(key, new Uint8Array(), { ifRevision: Number.MAX_SAFE_INTEGER });
    }
    const { record } = await this.#client.get(key);
    if (mode === "overwrite") return true;
    const name = digestOf(key);
    if (record !== undefined || this.#pretended.has(name)) return false;
    if (this.#pretended.size === REMEMBERED_KEYS_MAX) return true;
    if (
      this.#pretended.set(name, { digest: digestOf(value), expires: ttlMs !== undefined }).size ===
      REMEMBERED_KEYS_MAX
    )
      warn(`a dry run detects duplicates only among the first ${REMEMBERED_KEYS_MAX} new keys`);
    return true;
  }

  async #demandSame([key, value, { ttlMs }]: ImportEntry): Promise<void> {
    const held = this.#pretended.get(digestOf(key)) ?? (await this.#heldAt(key));
    if (held?.digest !== digestOf(value)) {
      const message = "already exists with another value";
      throw hinted("otherValue", new ProgramError(message, { reason: "negative", code: "conflict" }));
    }
    if (held.expires === (ttlMs !== undefined)) return;
    const stays = held.expires ? "expires" : "never expires";
    const message = `already has this value, but ${stays}`;
    throw hinted("otherValue", new ProgramError(message, { reason: "negative", code: "conflict" }));
  }

  async #heldAt(key: Uint8Array): Promise<KeyContent | undefined> {
    const { record, timeLeftMs } = await this.#client.get(key);
    return record && { digest: digestOf(record.value), expires: timeLeftMs !== undefined };
  }
}

/** Throws the error that the cluster would return for an oversized key or value. */
export function refuseInvalid([key, value, { leaseId }]: ImportEntry, where: string): void {
  const reason = invalidKeyReason(key) ?? invalidValueReason(value);
  if (reason !== undefined && leaseId === undefined) throw located(new KvdError(reason), key, where);
}

function digestOf(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest().toString("latin1", 0, 12);
}

/** Adds the position and key to an error. The import can be rerun whatever the outcome. */
function located(error: unknown, key: Uint8Array, position: string): unknown {
  const where = `${position}: ${showKey(key)}`;
  const [unit = "line", number] = position.split(" ");
  const details = { [unit]: Number(number), ...jsonBytes("key", key) };
  if (error instanceof ProgramError) {
    const { reason, code, message } = error;
    return new ProgramError(`${where} ${message}`, { reason, code, details, cause: error });
  }
  if (!(error instanceof KvdError)) return error;
  const { failure } = error;
  const { code, outcome, retryable } = failure;
  const advice = retryable ? "; run the import again to continue" : "";
  return new ProgramError(`${where}: ${failure.message}${advice}`, {
    reason: reasonOf(failure),
    code,
    details: { ...details, outcome, retryable },
    cause: error,
  });
}
