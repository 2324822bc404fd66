/**
 * A delete takes space until it is compacted, because it adds a change and a tombstone for each key. A chosen slot has to be
 * flushed, and a member that cannot flush it cannot compact either. So a leader proposes only deletes that fit (`delete-room.ts`):
 *
 * - A command that does not fit is refused. A large one has to fit on every member, and a small one on a quorum.
 * - A range delete takes shorter steps. While the group accepts writes, its whole history has to fit too.
 * - Its later steps, and expiry, cannot be refused. They wait until a quorum has room.
 */

import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { type Failure, failure } from "../../../core/base/errors.ts";
import type { Slot } from "../../../core/base/ids.ts";
import { KEY_BYTES_MAX, SLOT_KEYS_MAX } from "../../../core/base/limits.ts";
import type { Operation, OperationOf } from "../../../core/kv/command.ts";
import type { KeyInterval } from "../../../core/kv/key-record.ts";
import type { GroupBase } from "../replica/context.ts";
import { ALLOWANCE_BYTES_MIN, DeleteRoom, type Room } from "../space/delete-room.ts";
import {
  type Deletion,
  deleteBytes,
  deletionOf,
  keyDeleteBytes,
  LASTING_PART,
  leaseEndBytes,
  rewrittenBytes,
  SLOT_DELETE_BYTES_MAX,
  scanKeys,
} from "../space/delete-size.ts";
import type { MemberSpace } from "../space/member-space.ts";
import type { Space } from "../space/space.ts";
import { FREEING, mebibytes } from "../space/space.ts";
import { encodedCommand, isExecuted } from "./encoded-command.ts";
import type { Admitted } from "./proposals.ts";

/** A small delete needs room only on a quorum. One full follower must not keep clients from releasing their locks. */
const SMALL_BYTES_MAX = ALLOWANCE_BYTES_MIN;
/** Counting blocks the node. A range with more keys counts as this many, and its delete may have to wait for space. */
const COUNTED_KEYS_MAX = 2_000_000;

export const SHORTENED_STEP_KEYS_MIN = stepKeysWithin(ALLOWANCE_BYTES_MIN);

const COMPACT = "kvadm compact --history now";

/** What is left of an unfinished range delete. */
type Clearing = KeyInterval & { readonly stepKeys: number };

/** The deletes of one batch. */
interface Charge {
  bytes: number;
  /** Set if anything expires. It is measured on the applied state, so it includes the expiries of earlier batches in flight. */
  expiryBytes?: number;
  /** Whether further deletes can be measured only once this batch is applied. */
  isAwaited: boolean;
}

interface Context
  extends Pick<
    GroupBase,
    "alarms" | "clock" | "consensus" | "group" | "groupRoster" | "roster" | "self" | "state" | "time"
  > {
  readonly memberSpace: MemberSpace;
  readonly space: Space;
}

/** Fits a leader's batches to the disk space of its group. Call `begin` for each batch, and `onProposed` if it is proposed. */
export class Deletes {
  readonly #context: Context;
  readonly #room: DeleteRoom;
  #proposed: (Charge & { readonly slot: Slot })[] = [];
  #batch: Charge = { bytes: 0, isAwaited: false };
  #expiryLimit: number | undefined;
  /** The lease that holds up expiry, if one does. */
  #unfitLease: number | undefined;
  #step: { readonly clearing: Clearing; readonly bytes: number } | undefined;

  constructor(context: Context) {
    this.#context = context;
    this.#room = new DeleteRoom(context);
  }

  /** How many keys and leases may expire in this batch, if not all that are due. */
  get expiryLimit(): number | undefined {
    return this.#expiryLimit;
  }

  /** What the flush of the applied deletes may take. */
  get unflushedBytes(): number {
    return this.#room.unreportedBytes({ flushed: this.#context.state.durable });
  }

  /** Whether a batch in flight has to be applied before more is deleted. It may also begin a range delete. */
  get isAwaiting(): boolean {
    return this.#proposed.some(({ isAwaited }) => isAwaited);
  }

  /** Whether an unfinished range delete must wait. A batch that limits expiry has a command, and so takes no step. */
  get isStepPostponed(): boolean {
    const [clearing] = this.#context.state.machine.clearings;
    if (clearing === undefined) return false;
    if (this.#expiryLimit !== undefined) return true;
    return this.#stepBytes(clearing) > this.#room.forStep(this.#pendingBytes()).quorumBytes;
  }

  /** Begins a batch with the expiries that fit. */
  begin(stampMs: number): void {
    const { state } = this.#context;
    this.#batch = { bytes: 0, isAwaited: false };
    this.#expiryLimit = undefined;
    this.#unfitLease = undefined;
    if (this.#proposed.length > 0)
      this.#proposed = this.#proposed.filter(({ slot }) => slot >= state.applied);
    if (stampMs >= (state.machine.expiries.first?.atMs ?? Number.POSITIVE_INFINITY))
      this.#addExpiries(stampMs);
  }

  /** Whether a command cannot be measured yet, and stays queued until a batch is applied or the members have reported. */
  mustWait(operation: Operation): boolean {
    const deletion = deletionOf(operation, this.#context.state);
    if (deletion === undefined) return false;
    const mayBeLarge = deletion.ranges !== undefined || deletion.bytes > SMALL_BYTES_MAX;
    return this.isAwaiting || (mayBeLarge && !this.#now().isKnown);
  }

  /** Adds the next step of the oldest unfinished range delete, if there is one. */
  addStep(): void {
    const [clearing] = this.#context.state.machine.clearings;
    if (clearing !== undefined) this.#batch.bytes += this.#stepBytes(clearing);
  }

  /** Adds a command. Returns it, perhaps with shorter steps, or the reason why it does not fit. */
  add(admitted: Admitted): Admitted | Failure {
    const { state } = this.#context;
    const { identity, operation, payload } = admitted.command;
    const deletion = deletionOf(operation, state);
    if (deletion === undefined) return admitted;
    // A retry deletes nothing, and its client needs the answer.
    if (isExecuted(admitted, state.machine)) return admitted;
    const fitted =
      operation.kind === "clear-range" ? this.#addRange(operation, deletion) : this.#addWhole(deletion);
    if (fitted === undefined) return admitted;
    return "kind" in fitted
      ? { ...admitted, ...encodedCommand(identity, fitted), sentPayload: payload }
      : fitted;
  }

  onProposed(slot: Slot): void {
    const { bytes, expiryBytes, isAwaited } = this.#batch;
    if (bytes > 0 || expiryBytes !== undefined || isAwaited) this.#proposed.push({ ...this.#batch, slot });
    this.#batch = { bytes: 0, isAwaited: false };
  }

  stopLeading(): void {
    this.#proposed = [];
    this.#expiryLimit = undefined;
  }

  /** Raises an alarm for work that waits for space. */
  tick(): void {
    const { state, time, alarms } = this.#context;
    this.#room.tick();
    const isExpiry = this.#expiryLimit === 0;
    if (!time.isLeading || !(isExpiry || this.isStepPostponed)) return alarms.clear("no_room", "delete");
    if (this.#isSettling()) return state.hurryTo(state.applied);
    const lease =
      this.#unfitLease === undefined ? "" : `or delete the keys of lease ${this.#unfitLease} in parts, `;
    const what = isExpiry ? "expire keys" : "finish a range delete";
    alarms.raise(
      "no_room",
      `the disk has no room to ${what}: free some space, ${lease}or run ${COMPACT}`,
      "delete",
    );
  }

  #isSettling(): boolean {
    return this.#room.isSettling || this.#proposed.length > 0;
  }

  #now(): Room {
    return this.#room.now(this.#pendingBytes());
  }

  #pendingBytes(): number {
    const charges = [...this.#proposed, this.#batch];
    const expiryBytes = Math.max(...charges.map((charge) => charge.expiryBytes ?? 0));
    return charges.reduce((sum, { bytes }) => sum + bytes, expiryBytes);
  }

  #addExpiries(stampMs: number): void {
    const { state } = this.#context;
    const { expiries } = state.machine;
    const { quorumBytes } = this.#room.now(this.#proposed.reduce((sum, { bytes }) => sum + bytes, 0));
    let [count, dueBytes] = [0, 0];
    for (const due of expiries.dueBy(stampMs)) {
      const isKey = due.kind === "key";
      const bytes = isKey ? keyDeleteBytes(due.text.length) : leaseEndBytes(due.id, state);
      if (dueBytes + bytes > quorumBytes) {
        this.#expiryLimit = count;
        if (!isKey) this.#unfitLease = due.id;
        break;
      }
      dueBytes += bytes;
      count += isKey ? 1 : 1 + expiries.keysHeld(due.id);
      if (count >= SLOT_KEYS_MAX) break;
    }
    const isAllMeasured = this.#expiryLimit === undefined && count < SLOT_KEYS_MAX;
    if (!isAllMeasured && this.#proposed.some(({ expiryBytes }) => expiryBytes !== undefined)) {
      // This batch continues wherever those in flight stop, so it may reach any key that can expire.
      const keys = expiries.size;
      const keyBytes = Math.min(keys * KEY_BYTES_MAX, state.bytes + state.space.unflushedBytes);
      dueBytes = deleteBytes(keys, keyBytes) + rewrittenBytes(keys, state);
      // The other half is for the deletes of clients.
      if (this.#expiryLimit !== undefined || dueBytes > quorumBytes / 2) this.#expiryLimit = 0;
    }
    if (this.#expiryLimit !== 0) this.#batch.expiryBytes = dueBytes;
  }

  #stepBytes(clearing: Clearing): number {
    const { stepKeys } = clearing;
    const mostBytes = deleteBytes(stepKeys, stepKeys * KEY_BYTES_MAX);
    if (mostBytes <= this.#now().quorumBytes) return mostBytes;
    if (this.#step?.clearing !== clearing) {
      const { bytes } = scanKeys({ intervals: [clearing], keysMax: stepKeys }, this.#context.state);
      this.#step = { clearing, bytes };
    }
    return this.#step.bytes;
  }

  /** Scans its ranges only if the largest possible delete would not fit. */
  #addWhole({ bytes, ranges }: Deletion): Failure | undefined {
    if (ranges === undefined) return this.#charge(bytes);
    const { everyBytes } = this.#now();
    if (everyBytes >= bytes + SLOT_DELETE_BYTES_MAX) {
      this.#batch.isAwaited ||= everyBytes < bytes + 2 * SLOT_DELETE_BYTES_MAX;
      // The commands of a batch share the limits of its slot.
      this.#batch.bytes = bytes + Math.max(this.#batch.bytes, SLOT_DELETE_BYTES_MAX);
      return undefined;
    }
    this.#batch.isAwaited = true;
    return this.#charge(bytes + scanKeys(ranges, this.#context.state).bytes);
  }

  #addRange(operation: OperationOf<"clear-range">, deletion: Deletion): Operation | Failure | undefined {
    const { state, space, group, consensus } = this.#context;
    const { keyCount } = state.machine;
    const storeBytes = LASTING_PART * deleteBytes(keyCount, state.bytes + state.space.unflushedBytes);
    const mayStep = this.#expiryLimit === undefined;
    if (mayStep && this.#now().everyBytes >= storeBytes + SLOT_DELETE_BYTES_MAX)
      return this.#addWhole(deletion);
    const { limit, stepKeys } = operation;
    const scan = (keysMax: number) =>
      scanKeys({ intervals: [operation], keysMax: Math.min(keysMax, limit || keysMax) }, state);
    this.#batch.isAwaited = true;
    const first = scan(stepKeys);
    const isWhole = !first.hasMore || first.keys === limit;
    if (isWhole && this.#refusal(first.bytes) === undefined) return this.#charge(first.bytes);
    const stored = isWhole
      ? 0
      : (state.reader.countStored?.(operation, limit || COUNTED_KEYS_MAX)?.keys ?? 0);
    const allBytes = first.bytes * Math.max(1, Math.min(stored, COUNTED_KEYS_MAX) / first.keys);
    // Once writes are refused, a delete that waits for compactions is the shortest way out.
    const isFull = space.refusal(group, consensus.quorumSpace) !== undefined;
    if (!mayStep) return this.#refusal(allBytes) ?? (this.#isSettling() ? FREEING : this.#noSpace(allBytes));
    const refusal = isFull ? undefined : this.#refusal(LASTING_PART * allBytes);
    if (refusal !== undefined) return refusal;
    const shorter = Math.min(stepKeys, stepKeysWithin(this.#room.compacted().everyBytes));
    return this.#charge(scan(shorter).bytes) ?? { ...operation, stepKeys: shorter };
  }

  #charge(bytes: number): Failure | undefined {
    const refusal = this.#refusal(bytes);
    if (refusal === undefined) this.#batch.bytes += bytes;
    return refusal;
  }

  #refusal(bytes: number): Failure | undefined {
    const { state } = this.#context;
    const fits = ({ quorumBytes, everyBytes }: Room): boolean =>
      bytes <= (bytes > SMALL_BYTES_MAX ? everyBytes : quorumBytes);
    if (fits(this.#now())) return undefined;
    if (!fits(this.#room.settled())) return this.#noSpace(bytes);
    state.hurryTo(state.applied);
    return FREEING;
  }

  #noSpace(bytes: number): Failure {
    const { tightest, everyBytes } = this.#room.settled();
    const name = this.#context.roster.nameOf(tightest);
    return failure(
      "no_space",
      "not_applied",
      `this delete may need ${mebibytes(bytes)} until it is compacted, and ${name} can spare ${Math.floor(everyBytes / 2 ** 20)} MiB; ` +
        `free space there, or run ${COMPACT} and delete fewer keys at a time`,
    );
  }
}

/** Later keys may be longer than the first ones, and the steps cannot be shortened then. */
function stepKeysWithin(roomBytes: number): number {
  return Math.floor(roomBytes / 2 / deleteBytes(1, KEY_BYTES_MAX));
}

/**
 * A slot expires only as many keys as its commands leave room for. In every release, this command takes up the rest. It
 * changes nothing, because its range is empty.
 */
export function expiryBrake(limit: number): Operation {
  const extent = { kind: "up-to", keys: SLOT_KEYS_MAX - limit } as const;
  return { kind: "delete-range", start: EMPTY_BYTES, end: EMPTY_BYTES, extent };
}
