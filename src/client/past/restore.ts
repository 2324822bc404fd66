import { compareBytes, equalBytes } from "../../core/base/bytes.ts";
import { hasCode, KvdError } from "../../core/base/errors.ts";
import { ROOT_GROUP } from "../../core/base/ids.ts";
import { TTL_MS_MIN } from "../../core/base/limits.ts";
import { keyAccess } from "../../core/kv/access/key-access.ts";
import { haveSameValue } from "../../core/kv/history/past-differences.ts";
import { lockOf } from "../../core/kv/lock-key.ts";
import { locateTogether } from "../../core/kv/shards/location.ts";
import { ownerOf } from "../../core/kv/shards/map.ts";
import type { RangeItem } from "../../core/wire/reply-messages.ts";
import { requestOptionsOf } from "../arguments/deadline.ts";
import { misuse } from "../arguments/misuse.ts";
import { wallMsOf } from "../arguments/past.ts";
import { refuseDroppedSafeguard } from "../arguments/safeguards.ts";
import { type TxnDo, txnOperation } from "../arguments/txn.ts";
import type { Leases } from "../locks/leases.ts";
import type { PutOptions, RangeOptions, RestoreOptions, Revisions } from "../options.ts";
import type { Difference, LeaveReason, RestoreStep } from "../replies.ts";
import { placedMarks } from "../watches/watch-position.ts";
import { watchedInterval } from "../watches/watches.ts";
import { Diff, type IsAlike } from "./diff.ts";
import { RevisionSet } from "./revision-set.ts";
import type { PastSource } from "./revisions.ts";

/** Per-key overhead added to its size, so that one limit bounds both memory and work. */
const KEY_WEIGHT = 4 * 1024;
const BATCH_WEIGHT_MAX = 2 * 1024 * 1024;
/** A node may execute all batches in flight in one iteration. With more, a busy one would miss heartbeats. */
const IN_FLIGHT_WEIGHT_MAX = 2 * 1024 * 1024;
/** The maximum number of cached lease states. */
const LEASES_MAX = 10_000;
/** A TTL counts as shortened only if it lost more than this, because the clocks of two machines are compared. */
const TTL_TOLERANCE_MS = 60_000;

export interface RestoreSource extends PastSource {
  readonly leases: Pick<Leases, "exists">;
  scan(options: RangeOptions): AsyncIterator<RangeItem, void>;
}

type Steps = AsyncIterable<RestoreStep> | Iterable<RestoreStep>;

/** Steps for one request. All its writes are in one place, and their records had the same lease or none. */
interface Batch {
  readonly steps: RestoreStep[];
  weight: number;
}

/** Restores keys by writing their earlier values as new changes. Keys modified since `seen` are skipped. */
export class Restore {
  /** Undefined when restoring from a record source. */
  readonly from: Revisions | undefined;
  /** The state that the plan is based on. */
  readonly seen: Revisions;
  readonly #source: RestoreSource;
  readonly #diff: Diff;
  readonly #options: RestoreOptions;
  readonly #livingLeases = new Map<number, boolean>();
  readonly #only: RevisionSet | undefined;
  readonly #written = new RevisionSet();
  #mayHaveWritten = false;

  private constructor(source: RestoreSource, diff: Diff, options: RestoreOptions) {
    this.from = diff.from;
    this.seen = diff.to;
    this.#source = source;
    this.#diff = diff;
    this.#options = options;
    this.#only = options.only === undefined ? undefined : RevisionSet.parse(options.only);
  }

  /**
   * The revisions written by `apply`. To undo this restore, restore from `seen` with these as `only`. Undefined if
   * nothing was written, or if thousands of other writes were interleaved.
   */
  get written(): string | undefined {
    return this.#written.text;
  }

  /** Pins both states without changing anything. */
  static async of(source: RestoreSource, options: RestoreOptions): Promise<Restore> {
    const {
      seen,
      keepNew: _keepNew,
      ifAbsent: _ifAbsent,
      ttlMs: _ttlMs,
      assumeNoTtl: _assumeNoTtl,
      ...compared
    } = options;
    if ((options.key ?? options.prefix ?? options.start ?? options.end) === undefined)
      throw misuse(
        "no keys specified; pass a key, a prefix, a start or an end (the prefix '' matches every key)",
      );
    refuseDroppedSafeguard(options);
    const diff = await Diff.of(source, { ...compared, ...(seen !== undefined && { to: seen }) });
    return new Restore(source, diff, options);
  }

  /** Yields the planned action for each differing key, in key order. Values may be omitted. */
  plan(): AsyncGenerator<RestoreStep, void, undefined> {
    return this.#steps(true);
  }

  /** The plan with its values, for a caller that passes only some of the steps to `apply`. */
  steps(): AsyncGenerator<RestoreStep, void, undefined> {
    return this.#steps(false);
  }

  /**
   * Writes the keys and yields the result for each. It makes progress only while the caller iterates. An error or
   * early exit may leave the restore incomplete; restore again from the same point to finish. Each request starts
   * with the put `mark`, which identifies the restore's revisions in the history.
   */
  async *apply(steps: Steps = this.steps(), mark?: TxnDo): AsyncGenerator<RestoreStep, void, undefined> {
    const inFlight: { readonly weight: number; readonly done: Promise<readonly RestoreStep[]> }[] = [];
    let weight = 0;
    try {
      for await (const batch of this.#batches(steps)) {
        const done = this.#write(batch.steps, mark ? [mark] : []);
        done.catch(() => undefined);
        inFlight.push({ weight: batch.weight, done });
        weight += batch.weight;
        while (
          weight > IN_FLIGHT_WEIGHT_MAX ||
          this.#source.caller.bounds.restoreBatchesInFlight.isReachedBy(inFlight.length)
        ) {
          const oldest = inFlight.shift();
          weight -= oldest?.weight ?? 0;
          yield* (await oldest?.done) ?? [];
        }
      }
      for (const { done } of inFlight) yield* await done;
    } catch (error) {
      await Promise.allSettled(inFlight.map(({ done }) => done));
      throw error instanceof KvdError ? unfinished(error, this.#mayHaveWritten) : error;
    } finally {
      await Promise.allSettled(inFlight.map(({ done }) => done));
    }
  }

  /**
   * Internal: like `apply`, for a request that may be the retry of one whose response was lost. A key that `principal`
   * has restored since `seen` counts as written, so the result and its undo cover all attempts.
   */
  static async *applyAgain(
    restore: Restore,
    principal: string | undefined,
  ): AsyncGenerator<RestoreStep, void, undefined> {
    const { start, end } = watchedInterval(restore.#options);
    const compared = { start, ...(end && { end }), ...requestOptionsOf(restore.#options) };
    let since: AsyncGenerator<Difference, void, undefined> | undefined;
    let next: IteratorResult<Difference, void> | undefined;
    for await (const step of restore.apply()) {
      if (step.action !== "leave" || step.reason !== "changed") {
        yield step;
        continue;
      }
      const { difference } = step;
      try {
        since ??= (await Diff.of(restore.#source, { ...compared, from: restore.seen })).differences(false);
        next ??= await since.next();
        while (!next.done && compareBytes(next.value.key, difference.key) < 0) next = await since.next();
      } catch (error) {
        throw error instanceof KvdError ? unfinished(error, true) : error;
      }
      if (!next.done && isRestoredBy(principal, difference, next.value)) {
        restore.#written.add(ownerOf(restore.#source.caller.map, difference.key), next.value.revision);
        yield { action: difference.before === undefined ? "delete" : "put", difference };
      } else yield step;
    }
  }

  async *#steps(keysOnly: boolean): AsyncGenerator<RestoreStep, void, undefined> {
    for await (const difference of this.#diff.differences(keysOnly, this.#hasLifetime())) {
      if (!this.#isSelected(difference)) continue;
      const leaseId = difference.before?.leaseId ?? 0;
      const reason =
        this.#reasonToLeave(difference) ??
        (leaseId === 0 || (await this.#lives(leaseId)) ? undefined : "lease_ended");
      if (reason !== undefined) yield { action: "leave", reason, difference };
      else yield { action: difference.before === undefined ? "delete" : "put", difference };
    }
  }

  /** If one group has all the keys, a diff shows its revisions without the group, so `only` accepts them too. */
  #isSelected({ key, revision }: Difference): boolean {
    if (this.#only === undefined) return true;
    if (typeof this.seen === "number" && this.#only.has(ROOT_GROUP, revision)) return true;
    // The key may have moved since its change.
    const [made] = placedMarks(this.#source.caller.map, [{ ...keyAccess("read", key), from: revision }]);
    return this.#only.has(made?.group ?? ROOT_GROUP, revision);
  }

  #reasonToLeave(difference: Difference): LeaveReason | undefined {
    const { key, before, after, author, timeLeftMs, hadNoTtl, hasTtl } = difference;
    const { ifAbsent, keepNew, only, ttlMs, assumeNoTtl } = this.#options;
    const isOver = this.from !== undefined && timeLeftMs === 0;
    if (after === undefined) {
      // The lease's owner would hold the lock without knowing it, and so never release it.
      if (before !== undefined && lockOf(key, before)) return "lease_ended";
      if (author?.kind === "expiry") {
        // The record is restored only if it would have outlived the TTL that removed the key.
        const leftMs = this.from === undefined ? this.#stillLeftMs(timeLeftMs) : (timeLeftMs ?? 0);
        return hadNoTtl || leftMs > 0 ? undefined : "expired";
      }
      if (ttlMs !== undefined || this.from === undefined || hadNoTtl || before?.leaseId) return undefined;
      if (timeLeftMs === undefined) return assumeNoTtl ? undefined : "ttl_unknown";
      return isOver ? "expired" : undefined;
    }
    if (ifAbsent || (keepNew && before === undefined)) return "kept";
    // Never restore a lost lock, because it may have a new holder.
    if (before !== undefined && lockOf(key, before) && !lockOf(key, after)) return "lease_ended";
    // The key may be a held lock, unless the caller explicitly selected the change that attached the lease.
    const isLeased = after.leaseId !== 0 && after.leaseId !== before?.leaseId;
    if (isLeased && only === undefined) return "leased";
    return isOver && !hasTtl ? "expired" : undefined;
  }

  /** A TTL can change while the value does not. Only current reads return TTLs, so one runs alongside the diff. */
  #hasLifetime(): IsAlike {
    const { start, end } = watchedInterval(this.#options);
    const how = { ...requestOptionsOf(this.#options), consistency: "linearizable", keysOnly: true } as const;
    const stored = this.#source.scan({ start, ...(end && { end }), ...how });
    let next: IteratorResult<RangeItem, void> | undefined;
    return async ({ key, record, timeLeftMs }) => {
      if (record.leaseId !== 0) return true;
      next ??= await stored.next();
      while (!next.done && compareBytes(next.value.key, key) < 0) next = await stored.next();
      if (next.done || !equalBytes(next.value.key, key)) return false;
      const leftMs = next.value.timeLeftMs;
      if (leftMs === undefined) return timeLeftMs === undefined || this.#options.savedAt === undefined;
      return leftMs + TTL_TOLERANCE_MS >= this.#stillLeftMs(timeLeftMs);
    };
  }

  /** The remaining TTL of a source record. It is treated as expired if the source's age is unknown. */
  #stillLeftMs(timeLeftMs = Number.POSITIVE_INFINITY): number {
    const { savedAt = new Date(0) } = this.#options;
    return wallMsOf(savedAt, "savedAt") + timeLeftMs - this.#source.caller.clock.wallMs();
  }

  async #lives(leaseId: number): Promise<boolean> {
    const lives =
      this.#livingLeases.get(leaseId) ??
      (await this.#source.leases.exists(leaseId, requestOptionsOf(this.#options)));
    if (this.#livingLeases.size >= LEASES_MAX) this.#livingLeases.clear();
    this.#livingLeases.set(leaseId, lives);
    return lives;
  }

  async *#batches(steps: Steps): AsyncGenerator<Batch, void, undefined> {
    const { restoreBatchKeys } = this.#source.caller.bounds;
    let batch: Batch = { steps: [], weight: 0 };
    for await (const step of steps) {
      const { key, before, after } = step.difference;
      const weight = KEY_WEIGHT + key.length + (before?.value.length ?? 0) + (after?.value.length ?? 0);
      const [first] = batch.steps;
      const isFull =
        restoreBatchKeys.isReachedBy(batch.steps.length) || batch.weight + weight > BATCH_WEIGHT_MAX;
      if (first !== undefined && (isFull || !this.#goTogether(first.difference, step.difference))) {
        yield batch;
        batch = { steps: [], weight: 0 };
      }
      batch.steps.push(step);
      batch.weight += weight;
    }
    if (batch.steps.length > 0) yield batch;
  }

  /** An expired or revoked lease fails any request that references it. */
  #goTogether(first: Difference, other: Difference): boolean {
    if ((first.before?.leaseId ?? 0) !== (other.before?.leaseId ?? 0)) return false;
    const { prefixes } = this.#source.caller.map;
    if (prefixes.length === 0) return true;
    return "kind" in locateTogether(prefixes, [keyAccess("write", first.key), keyAccess("write", other.key)]);
  }

  async #write(steps: readonly RestoreStep[], marks: readonly TxnDo[]): Promise<readonly RestoreStep[]> {
    const writes = steps.filter(({ action }) => action !== "leave").map(({ difference }) => difference);
    if (writes.length === 0) return steps;
    const request = {
      do: [...marks, ...writes.map((difference) => guardedWrite(difference, this.#options))],
    };
    const leave = (keys: readonly Difference[], reason: LeaveReason): readonly RestoreStep[] =>
      steps.map((step) => (keys.includes(step.difference) ? { ...step, action: "leave", reason } : step));
    try {
      const how = requestOptionsOf(this.#options);
      const { answers, revision } = await this.#source.caller.change<"txn">(() => txnOperation(request), how);
      const isWritten = answers
        .slice(marks.length)
        .map((answer) => answer.kind === "txn" && answer.succeeded);
      this.#mayHaveWritten = true;
      const written = writes[isWritten.indexOf(true)];
      if (written !== undefined) this.#written.add(ownerOf(this.#source.caller.map, written.key), revision);
      return leave(
        writes.filter((_, index) => !isWritten[index]),
        "changed",
      );
    } catch (error) {
      this.#mayHaveWritten ||= error instanceof KvdError && error.failure.outcome !== "not_applied";
      if (!hasCode(error, "lease_not_found")) throw error;
      return leave(writes, "lease_ended");
    }
  }
}

/** Whether the later change is the write that `planned` calls for. Without a principal, any client's write counts. */
function isRestoredBy(principal: string | undefined, planned: Difference, later: Difference): boolean {
  const { key, after, author } = later;
  const isOwn =
    author?.kind === "principal" ? author.id === (principal ?? author.id) : author?.kind === "anonymous";
  return isOwn && equalBytes(key, planned.key) && haveSameValue(planned.before, after);
}

function guardedWrite(difference: Difference, options: RestoreOptions): TxnDo {
  const { key, before, after } = difference;
  const write =
    before === undefined
      ? { delete: key }
      : { put: key, value: before.value, ...lifetimeOf(difference, options) };
  return { txn: { if: [{ key, revision: after?.modRevision ?? 0 }], do: [write] } };
}

function lifetimeOf(
  { before, after, timeLeftMs, hadNoTtl, hasTtl }: Difference,
  options: RestoreOptions,
): Pick<PutOptions, "leaseId" | "ttlMs" | "keepTtl"> {
  if (before?.leaseId) return { leaseId: before.leaseId };
  if (after === undefined && options.ttlMs !== undefined) return { ttlMs: options.ttlMs };
  const isFromHistory = typeof options.from !== "function";
  // A key that is renewed by writing it has outlived the TTL of each earlier value.
  if (timeLeftMs !== undefined && !hasTtl) return { ttlMs: Math.max(TTL_MS_MIN, Math.ceil(timeLeftMs)) };
  return !isFromHistory || hadNoTtl || after?.leaseId ? {} : { keepTtl: true };
}

/** Drops the request id, because only a new restore can continue. */
function unfinished({ failure }: KvdError, mayHaveWritten: boolean): KvdError {
  if (!mayHaveWritten) return new KvdError(failure);
  const message = `the restore may be incomplete: ${failure.message}; restore again from the same point to resume`;
  return new KvdError({ ...failure, outcome: "unknown", message });
}
