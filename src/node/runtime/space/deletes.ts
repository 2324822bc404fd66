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
import type { Clearing } from "../../../core/kv/clearings.ts";
import type { Operation, OperationOf } from "../../../core/kv/command.ts";
import { boundClient } from "../../../core/kv/exactly-once/bindings.ts";
import { textBytes } from "../../../core/kv/key-text.ts";
import type { GroupContext } from "../group-context.ts";
import { encodedCommand } from "../requests/writes/encoded-command.ts";
import type { Admitted } from "../requests/writes/proposals.ts";
import { ALLOWANCE_BYTES_MIN, DeleteRoom, type Room } from "./delete-room.ts";
import {
  type Deletion,
  deleteBytes,
  deletionOf,
  keyDeleteBytes,
  LASTING_PART,
  leaseEndBytes,
  SLOT_DELETE_BYTES_MAX,
  scanKeys,
} from "./delete-size.ts";
import { FREEING, mebibytes } from "./space.ts";

/** A small delete needs room only on a quorum. One full follower must not keep clients from releasing their locks. */
const SMALL_BYTES_MAX = ALLOWANCE_BYTES_MIN;
/** Counting blocks the node. A range with more keys counts as this many, and its delete may have to wait for space. */
const COUNTED_KEYS_MAX = 2_000_000;

export const SHORTENED_STEP_KEYS_MIN = stepKeysWithin(ALLOWANCE_BYTES_MIN);

const COMPACT = "kvadm compact --history now";

/** The deletes of one batch. */
interface Charge {
  bytes: number;
  /** Whether the next batch can be measured only once this one is applied. */
  isAwaited: boolean;
}

/** Fits a leader's batches to the disk space of its group. Call `begin` for each batch, and `onProposed` if it is proposed. */
export class Deletes {
  readonly #context: GroupContext;
  readonly #room: DeleteRoom;
  #proposed: (Charge & { readonly slot: Slot })[] = [];
  #batch: Charge = { bytes: 0, isAwaited: false };
  #expiryLimit: number | undefined;
  #step: { readonly clearing: Clearing; readonly bytes: number } | undefined;

  constructor(context: GroupContext) {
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

  /** Whether an unfinished range delete must wait. A batch that limits expiry has a command, and so takes no step. */
  get isStepPostponed(): boolean {
    const [clearing] = this.#context.state.machine.clearings;
    if (clearing === undefined) return false;
    return this.#expiryLimit !== undefined || this.#stepBytes(clearing) > this.#now().quorumBytes;
  }

  /** Begins a batch with the expiries that fit. Returns false if an earlier batch has to be applied first. */
  begin(stampMs: number): boolean {
    const { state } = this.#context;
    this.#batch = { bytes: 0, isAwaited: false };
    this.#expiryLimit = undefined;
    if (this.#proposed.length > 0)
      this.#proposed = this.#proposed.filter(({ slot }) => slot >= state.applied);
    if (this.#proposed.at(-1)?.isAwaited) return false;
    if (stampMs >= (state.machine.expiries.first?.atMs ?? Number.POSITIVE_INFINITY))
      this.#addExpiries(stampMs);
    return true;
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
    const fitted =
      operation.kind === "clear-range" ? this.#addRange(operation, deletion) : this.#addWhole(deletion);
    if (fitted === undefined) return admitted;
    if ("kind" in fitted) return { ...admitted, ...encodedCommand(identity, fitted), sentPayload: payload };
    // A retry deletes nothing, and its client needs the answer.
    const client = boundClient(identity.client, textBytes(admitted.principal ?? ""));
    return state.machine.executed.has(client, identity.sequence) ? admitted : fitted;
  }

  onProposed(slot: Slot): void {
    if (this.#batch.bytes > 0 || this.#batch.isAwaited) this.#proposed.push({ ...this.#batch, slot });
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
    if (this.#room.isSettling || this.#proposed.length > 0) return state.hurryTo(state.applied);
    const what = isExpiry
      ? "expire keys: free some space, or delete the keys of a large lease in parts,"
      : "finish a range delete: free some space,";
    alarms.raise("no_room", `the disk has no room to ${what} or run ${COMPACT}`, "delete");
  }

  #now(): Room {
    return this.#room.now(this.#proposed.reduce((sum, { bytes }) => sum + bytes, this.#batch.bytes));
  }

  #addExpiries(stampMs: number): void {
    const { state } = this.#context;
    const { quorumBytes } = this.#now();
    let count = 0;
    for (const due of state.machine.expiries.dueBy(stampMs)) {
      const isKey = due.kind === "key";
      const bytes = isKey ? keyDeleteBytes(due.text.length) : leaseEndBytes(due.id, state);
      if (this.#batch.bytes + bytes > quorumBytes) this.#expiryLimit = count;
      else {
        this.#batch.bytes += bytes;
        count += isKey ? 1 : 1 + state.machine.expiries.keysHeld(due.id);
      }
      if (this.#expiryLimit === undefined && count < SLOT_KEYS_MAX) continue;
      this.#batch.isAwaited = count > 0;
      return;
    }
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
    const { everyBytes, isKnown } = this.#now();
    if (isKnown && everyBytes >= bytes + SLOT_DELETE_BYTES_MAX) {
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
    if (!mayStep) return this.#refusal(allBytes) ?? this.#noSpace(allBytes);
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
    const room = this.#now();
    if (fits(room)) return room.isKnown || bytes <= SMALL_BYTES_MAX ? undefined : FREEING;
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
