import { assert } from "../../../core/base/assert.ts";
import { BOUNDS, type Bounds } from "../../../core/base/bounds.ts";
import { equalBytes } from "../../../core/base/bytes.ts";
import type { Failure } from "../../../core/base/errors.ts";
import type { Slot } from "../../../core/base/ids.ts";
import { SLOT_BYTES_MAX, SLOT_KEYS_MAX, VALUE_BYTES_MAX } from "../../../core/base/limits.ts";
import { SerialMap } from "../../../core/base/serial-map.ts";
import type { Batch, Operation } from "../../../core/kv/command.ts";
import { slotBytesOf, workInKeys } from "../../../core/kv/command.ts";
import { type SizeOf, sizesUpTo } from "../../../core/kv/operations/value-cost.ts";
import type { Value } from "../../../core/paxos/value.ts";
import type { Origin } from "../replies/replies.ts";
import type { EncodedCommand } from "./encoded-command.ts";

/** The size of the commands waiting to be proposed. Further ones fail with `overloaded`. */
export const QUEUED_BYTES_MAX = 64 * 1024 * 1024;

/** An admitted command. Its bytes are replicated unchanged, and its decoded form is applied locally. */
export interface Admitted extends EncodedCommand {
  /** Undefined for internal commands, which need no reply. */
  readonly origin: Origin | undefined;
  /** The original payload, if the leader has rewritten the operation. Used to detect retries. */
  readonly sentPayload?: Uint8Array;
  /** See `RewrittenValues.extraBytesOf`. */
  readonly extraBytes?: number;
  /** What it may add to the table of leases and expiring keys. */
  readonly expiryBytes?: number;
}

export interface ProposedBatch {
  readonly batch: Batch;
  /** One for each command. */
  readonly origins: readonly (Origin | undefined)[];
  /** The proposed bytes. The chosen value references the same array, unless it was read back from the log. */
  readonly bytes: Uint8Array;
  /** Whether followers may answer the writes that they have forwarded. */
  readonly sharesVote?: true;
  /** The totals of its commands. */
  readonly extraBytes?: number;
  readonly expiryBytes?: number;
}

/**
 * The batch proposed in a slot, now that the slot's value is known: `mine` when it is that value, `lost` when another
 * took its place, so that these commands were not applied by this attempt.
 */
export interface SettledBatch {
  readonly kind: "mine" | "lost";
  readonly proposed: ProposedBatch;
}

/** A leader's pending writes: commands in arrival order, and proposed batches by slot. */
export class Proposals {
  #queue: Admitted[] = [];
  #head = 0;
  #queuedBytes = 0;
  #queuedExpiryBytes = 0;
  #bySlot = new SerialMap<ProposedBatch>();
  readonly #bounds: Bounds;

  constructor(bounds = BOUNDS) {
    this.#bounds = bounds;
  }

  get isFull(): boolean {
    return this.#bounds.queuedCommands.isReachedBy(this.queued) || this.#queuedBytes >= QUEUED_BYTES_MAX;
  }

  /** The total size of the commands that are queued or waiting for their slot, including their `extraBytes`. */
  get bytes(): number {
    let bytes = this.#queuedBytes + totalExtraBytes(this.#queue.slice(this.#head));
    for (const batch of this.#bySlot.values()) bytes += batch.bytes.length + (batch.extraBytes ?? 0);
    return bytes;
  }

  /** What these commands may add to the table of leases and expiring keys. */
  get expiryBytes(): number {
    return this.#bySlot
      .values()
      .reduce((sum, batch) => sum + (batch.expiryBytes ?? 0), this.#queuedExpiryBytes);
  }

  get queued(): number {
    return this.#queue.length - this.#head;
  }

  /** Whether no commands are queued or in flight. */
  get isEmpty(): boolean {
    return this.queued === 0 && this.#bySlot.size === 0;
  }

  /** The queued and proposed operations. */
  get pending(): readonly Operation[] {
    const operations = this.#queue.slice(this.#head).map(({ command }) => command.operation);
    for (const { batch } of this.#bySlot.values())
      for (const { operation } of batch.commands) operations.push(operation);
    return operations;
  }

  enqueue(admitted: Admitted): void {
    this.#queue.push(admitted);
    this.#queuedBytes += admitted.bytes.length;
    this.#queuedExpiryBytes += admitted.expiryBytes ?? 0;
  }

  /** Rejects the queued commands that fail their `recheck`. */
  dropUnauthorized(refuse: (origin: Origin, refusal: Failure) => void): void {
    for (const admitted of this.#take(this.#queue.length)) {
      const refusal = admitted.recheck?.();
      if (refusal === undefined) this.enqueue(admitted);
      else if (admitted.origin !== undefined) refuse(admitted.origin, refusal);
    }
  }

  /** Lets renewals overtake a first command that has to wait. They count only from the time of their slot. */
  advanceRenewals(mustWait: (operation: Operation) => boolean): void {
    const first = this.#queue[this.#head];
    if (first === undefined || !mustWait(first.command.operation)) return;
    const queued = this.#queue.slice(this.#head);
    this.#queue = [...queued.filter(isRenewal), ...queued.filter((one) => !isRenewal(one))];
    this.#head = 0;
  }

  /**
   * The next batch: as many commands as fit into a slot, up to the first that must wait. It is empty if the first one may not
   * fit until the slots before it are applied. If it does not fit even then, it is returned as `oversized`.
   * `storedSize` is as of the last applied slot.
   */
  takeBatch(
    storedSize: SizeOf,
    mustWait?: (operation: Operation, index: number) => boolean,
  ): { readonly batch: readonly Admitted[]; readonly oversized?: Admitted } {
    const { batchCommands, batchBytes, slotBytes } = this.#bounds;
    let [bytes, keys, memory, unapplied] = [0, 0, 0, 0];
    for (const proposed of this.#bySlot.values()) unapplied += proposed.bytes.length;
    // A value grows by no more than the size of the commands that write it.
    const sizeOf: SizeOf = (key) => Math.min(VALUE_BYTES_MAX, storedSize(key) + unapplied + bytes);
    let end = this.#head;
    while (end < this.#queue.length && !batchCommands.isReachedBy(end - this.#head)) {
      const next = this.#queue[end] as Admitted;
      if (mustWait?.(next.command.operation, end - this.#head)) break;
      keys += workInKeys(next.command.operation);
      memory += slotBytesOf(next.command, sizesUpTo(SLOT_BYTES_MAX, sizeOf));
      if (end === this.#head && memory > SLOT_BYTES_MAX)
        return unapplied > 0 ? { batch: [] } : { batch: [], oversized: this.#take(end + 1)[0] as Admitted };
      const isFull =
        batchBytes.isExceededBy(bytes + next.bytes.length) ||
        keys > SLOT_KEYS_MAX ||
        slotBytes.isExceededBy(memory);
      if (end > this.#head && isFull) break;
      bytes += next.bytes.length;
      end++;
    }
    return { batch: this.#take(end) };
  }

  #take(end: number): readonly Admitted[] {
    const taken = this.#queue.slice(this.#head, end);
    this.#head = end;
    for (const { bytes, expiryBytes = 0 } of taken) {
      this.#queuedBytes -= bytes.length;
      this.#queuedExpiryBytes -= expiryBytes;
    }
    if (this.#head === this.#queue.length) {
      assert(this.#queuedBytes === 0, "an empty queue of commands holds no bytes");
      this.#queue = [];
      this.#head = 0;
    }
    return taken;
  }

  proposed(slot: Slot, batch: ProposedBatch): void {
    this.#bySlot.set(slot, batch);
  }

  /** The batch of a value that was proposed here, unless it was read back from the log. */
  find(slot: Slot, value: Value): ProposedBatch | undefined {
    const proposed = this.#bySlot.get(slot);
    return proposed?.bytes === value.bytes ? proposed : undefined;
  }

  /** Removes and returns this node's proposal, if any, for a slot whose value is now known. */
  settle(slot: Slot, value: Value): SettledBatch | undefined {
    const proposed = this.#bySlot.get(slot);
    if (proposed === undefined) return undefined;
    this.#bySlot.delete(slot);
    // Equal bytes in another array were read back from the log, because applying fell behind.
    const isMine = value.bytes === proposed.bytes || equalBytes(value.bytes, proposed.bytes);
    return { kind: isMine ? "mine" : "lost", proposed };
  }

  /** Discards everything. Queued commands were never proposed; the others may still be chosen. */
  abandon(): { readonly queued: readonly Origin[]; readonly proposed: readonly Origin[] } {
    const queued = this.#take(this.#queue.length).flatMap(({ origin }) => origin ?? []);
    const proposed: Origin[] = [];
    for (const { origins } of this.#bySlot.values())
      proposed.push(...origins.flatMap((origin) => origin ?? []));
    this.#bySlot = new SerialMap();
    return { queued, proposed };
  }
}

function isRenewal({ command: { operation } }: Admitted): boolean {
  return operation.kind === "lease-keep-alive" || operation.kind === "touch";
}

export function totalExtraBytes(admitted: readonly Admitted[]): number {
  return admitted.reduce((sum, { extraBytes = 0 }) => sum + extraBytes, 0);
}
