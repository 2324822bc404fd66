// Limits the memory that the results stored for retries take on each node, in all of its groups. A write adds its result on
// every member of its group, so the fullest of them decides.
//
// Anyone may write until the results take three quarters of the limit. From then on, the leader counts what each sender adds,
// and refuses one that has taken too much of what is still free (Choudhury and Hahne 1998, "Dynamic queue length thresholds for
// shared-memory packet switches"). The counts are not replicated: a new leader starts again from the free space that it finds.

import { type Failure, failure } from "../../../core/base/errors.ts";
import { UNACKNOWLEDGED_MAX } from "../../../core/base/limits.ts";
import { decodeShape } from "../../../core/base/shape.ts";
import { idOfSender } from "../../../core/kv/access/rights.ts";
import { admissionOf, type Operation, type RequestIdentity } from "../../../core/kv/command.ts";
import { addedBytes } from "../../../core/kv/exactly-once/exactly-once.ts";
import { storedOutcome } from "../../../core/kv/outcome.ts";
import { MOVE_STEP } from "../../../core/kv/shards/move-step.ts";
import type { Group } from "../groups/group.ts";
import type { NodeBase } from "../replica/context.ts";
import type { Origin } from "../replies/replies.ts";
import { type EncodedCommand, isExecuted } from "../writes/encoded-command.ts";
import type { MemoryLevels } from "../writes/memory-levels.ts";

/** About two million small results fit in its shared part. */
export const RESULTS_BYTES_MAX = 2 ** 31;

const SHARED_PART = 3 / 4;
/** The alarm stays until the results are well below the shared part, because a heavy writer keeps them close to it. */
const ALARM_PART = 5 / 8;
/** Renewals and operators' commands may exceed the limit by this factor. */
const PRIORITY_FACTOR = 9 / 8;
/** Each shard move copies all results of its source group. It stops at this part of the limit, which leaves room for clients. */
const MOVE_PART = 7 / 8;
/** A page with fewer bytes of results has little more than those of the writes in flight. */
const FEW_RESULTS_BYTES = 16 * 1024;
/** A connection may take this part of the free space, and a sender as much as is free. */
const CONNECTION_PART = 1 / 8;
/** A heavy sender's other connections, such as kvcli's on its host, may each add this much, until it has taken three times what is free. */
const ALLOWANCE = { bytes: 16 * 1024, factor: 3 };
/** A client that acknowledges its results is not charged while the rest take less than this part of the limit. */
const UNCHARGED_PART = 1 / 256;
/** A write with an idempotency key has a later deadline than this, and one with the default timeout an earlier one. */
const LASTING_MS = 5 * 60_000;

interface Context extends Pick<NodeBase, "alarms" | "clock" | "options" | "roster"> {
  readonly resultLevels: MemoryLevels;
}

/** Decides at a leader whether there is memory for a write's result. */
export class ResultBudget {
  readonly #context: Context;
  readonly #groups: { readonly all: readonly Group[] };
  readonly #bytesMax: number;
  /** The level of the fullest node, as of the last tick. */
  #level = 0;
  /** The bytes that each sender and each connection has added since the shared part was used up. */
  readonly #charged = new Map<string, number>();
  /** Whether the alarm names a sender that was refused since then. */
  #isReported = false;

  constructor(context: Context, groups: { readonly all: readonly Group[] }) {
    this.#context = context;
    this.#groups = groups;
    this.#bytesMax = context.options.resultsBytesMax ?? RESULTS_BYTES_MAX;
  }

  tick(): void {
    const { resultLevels, roster, clock } = this.#context;
    let bytes = 0;
    for (const { state } of this.#groups.all) bytes += state.machine.executed.bytes;
    resultLevels.own = bytes / this.#bytesMax;
    this.#level = resultLevels.fullest(roster.members, clock.nowMs());
    if (this.#level >= SHARED_PART) return;
    if (this.#charged.size > 0) this.#charged.clear();
    this.#isReported = false;
    if (this.#level < ALARM_PART) this.#context.alarms.clear("results_full");
  }

  /**
   * Returns the reason to refuse a write, or arranges for its result to be charged. `clientLink` is the client's link to the
   * member that has forwarded the write.
   */
  admit(group: Group, origin: Origin, write: EncodedCommand, clientLink = 0): Failure | undefined {
    // Several shard moves can each copy all results between two ticks.
    if (write.command.operation.kind === "move-step") this.tick();
    if (this.#level < SHARED_PART) return undefined;
    const { resultLevels, clock } = this.#context;
    const level = resultLevels.fullest(group.context.groupRoster.members, clock.nowMs());
    if (level < SHARED_PART) return undefined;
    const { principal = "", source = "", command } = write;
    const { identity, operation } = command;
    // A retry adds nothing, and its client needs the answer.
    if (isExecuted(write, group.state.machine)) return undefined;
    if (level >= MOVE_PART && isDeferrableCopy(operation, group)) return this.#refusal("shard moves");
    const hasPriority = admissionOf(operation) !== "queued";
    const freeBytes = this.#bytesMax * ((hasPriority ? PRIORITY_FACTOR : 1) - level);
    if (freeBytes <= 0) return this.#refusal("all clients");
    const name = idOfSender(principal) || source;
    // A sender's kinds of writes are charged separately, so that its idempotency keys do not stop its other writes.
    const sender = `${name} ${hasPriority} ${retentionOf(identity, group.time.timeMs)}`;
    const connection = `${sender} ${source} ${origin.link} ${clientLink}`;
    const { sequence, acknowledged } = identity;
    const unacknowledged = acknowledged === 0 ? Number.POSITIVE_INFINITY : sequence - acknowledged;
    const ownBytes = this.#chargedTo(connection);
    const senderBytesMax = freeBytes * (ownBytes < ALLOWANCE.bytes ? ALLOWANCE.factor : 1);
    const isHeavy = this.#chargedTo(sender) >= senderBytesMax || ownBytes >= CONNECTION_PART * freeBytes;
    if (isHeavy && unacknowledged > UNACKNOWLEDGED_MAX) return this.#refusal(name);
    origin.onApplied = (outcome) => {
      const bytes = addedBytes(storedOutcome(outcome), acknowledged === 0);
      if (unacknowledged * bytes < UNCHARGED_PART * this.#bytesMax) return;
      for (const account of [sender, connection])
        this.#charged.set(account, this.#chargedTo(account) + bytes);
    };
    return undefined;
  }

  #chargedTo(account: string): number {
    return this.#charged.get(account) ?? 0;
  }

  #refusal(name: string): Failure {
    const limit = `${Math.ceil(this.#bytesMax / 2 ** 20)} MiB`;
    const text = `the results stored for retries are near their limit of ${limit}, so writes from ${name} are refused`;
    if (!this.#isReported) this.#context.alarms.raise("results_full", text);
    this.#isReported = true;
    return failure(
      "overloaded",
      "not_applied",
      `${text} until older results expire; send fewer writes with an idempotency key or a chosen request id`,
    );
  }
}

function retentionOf({ acknowledged, deadlineMs }: RequestIdentity, timeMs: number): string {
  if (acknowledged > 0) return "until acknowledged";
  return deadlineMs - timeMs > LASTING_MS ? "lasting" : "brief";
}

/** Whether this is a shard move's page with many results. Once the copy has caught up, clients may be waiting for its pages. */
function isDeferrableCopy(operation: Operation, { state }: Group): boolean {
  const { part } = state.machine.ownedShards;
  if (operation.kind !== "move-step" || part?.kind !== "copying" || part.cursor.isCaughtUp) return false;
  const step = decodeShape(MOVE_STEP, operation.step);
  if (typeof step === "string" || step.kind !== "copy") return false;
  return step.page.release === undefined && step.page.results.length > FEW_RESULTS_BYTES;
}
