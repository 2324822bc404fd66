import type { GroupId, Slot } from "../../core/base/ids.ts";
import type { Clock } from "../../core/base/seams.ts";
import type { Effects, Input, ReplicaView } from "../../core/paxos/effects.ts";
import type { LogEntry } from "../../core/paxos/log/log-reader.ts";
import { Replica, type ReplicaDeps } from "../../core/paxos/replica.ts";
import type { ReplicaArguments } from "../runtime/base/node-recorder.ts";
import { EMPTY_LIST } from "./block-format.ts";
import { checkpointOf } from "./checkpoint.ts";
import type { ProtocolRecord } from "./records.ts";
import type { RequestRecorder } from "./request-recorder.ts";
import type { Tape } from "./tape.ts";

/** The maximum interval between checkpoints, regardless of step count. A replay starts at a checkpoint. */
const CHECKPOINT_MS = 120_000;

export interface RecordedReplicaDeps {
  readonly group: GroupId;
  readonly clock: Clock;
  readonly tape: Tape<ProtocolRecord>;
  readonly requests: Pick<RequestRecorder, "commandsIn" | "tick">;
  /** The maximum number of steps between checkpoints. */
  readonly checkpointSteps: number;
}

/** A replica that records all its inputs and outputs. */
export class RecordedReplica extends Replica {
  readonly #deps: RecordedReplicaDeps;
  readonly #supplied: { list: unknown[] };
  #stepsToCheckpoint = 0;
  #checkpointDueMs = 0;
  /** The view after the last step, cached because the node also reads it. */
  #view: ReplicaView | undefined;
  #viewMs = 0;

  constructor(deps: RecordedReplicaDeps, [options, seams, recovered, nowMs]: ReplicaArguments) {
    const supplied = { list: [] as unknown[] };
    super(options, observed(seams, supplied), recovered, nowMs);
    this.#deps = deps;
    this.#supplied = supplied;
  }

  override step(input: Input, stepMs: number): Effects {
    const { group, clock, tape, requests } = this.#deps;
    const nowMs = clock.nowMs();
    const replicaMs = stepMs === nowMs ? undefined : stepMs;
    if (--this.#stepsToCheckpoint < 0 || nowMs >= this.#checkpointDueMs) this.#checkpoint(nowMs);
    const supplied: unknown[] = [];
    this.#supplied.list = supplied;
    let effects: Effects;
    try {
      effects = super.step(input, stepMs);
    } catch (error) {
      tape.add({ type: "failed-step", group, replicaMs, nowMs, input, supplied, error: String(error) });
      throw error;
    }
    requests.tick(nowMs);
    const commands = input.kind === "propose" ? requests.commandsIn(input.bytes) : undefined;
    const view = super.view(stepMs);
    this.#view = view;
    this.#viewMs = stepMs;
    tape.add(
      { type: "step", group, commands, replicaMs, nowMs, input, supplied, effects: lasting(effects), view },
      heldBytes(input),
    );
    return effects;
  }

  override view(nowMs: number): ReplicaView {
    return this.#view !== undefined && nowMs === this.#viewMs ? this.#view : super.view(nowMs);
  }

  override read(slot: Slot): LogEntry | "damaged" | undefined {
    this.#view = undefined;
    const { group, clock, tape } = this.#deps;
    this.#supplied.list = [];
    const entry = super.read(slot);
    const isNews = entry === "damaged" && this.#supplied.list.length > 0;
    if (isNews) tape.add({ type: "damage", group, nowMs: clock.nowMs(), slot });
    return entry;
  }

  #checkpoint(nowMs: number): void {
    const { group, tape, checkpointSteps } = this.#deps;
    const isFirst = this.#checkpointDueMs === 0;
    this.#stepsToCheckpoint = checkpointSteps;
    this.#checkpointDueMs = nowMs + CHECKPOINT_MS;
    const checkpoint = checkpointOf(this);
    if (checkpoint !== undefined)
      tape.addCheckpoint({ type: "checkpoint", group, nowMs, isFirst, checkpoint }, group);
  }
}

/** The replica reuses these two lists if they are empty. */
function lasting(effects: Effects): Effects {
  const { writes, writeSequence, urgent, messages, messagesAfterWrites, chosen, proposed } = effects;
  const reads = effects.reads.length === 0 ? EMPTY_LIST : effects.reads;
  const notices = effects.notices.length === 0 ? EMPTY_LIST : effects.notices;
  return { writes, writeSequence, urgent, messages, messagesAfterWrites, chosen, reads, proposed, notices };
}

/** An upper bound on the value bytes that a step loads into memory. */
function heldBytes(input: Input): number {
  if (input.kind !== "received") return input.kind === "propose" ? input.bytes.length : 0;
  switch (input.message.kind) {
    case "accept":
      return input.message.value.bytes.length;
    case "prepare":
    case "promise":
    case "fetch":
    case "chosen":
      return Number.POSITIVE_INFINITY;
    default:
      return 0;
  }
}

/** Wraps the replica's dependencies so that each result is appended to the list. */
function observed({ random, crypto, log, codec }: ReplicaDeps, supplied: { list: unknown[] }): ReplicaDeps {
  const noted = <Answer>(answer: Answer): Answer => {
    supplied.list.push(answer);
    return answer;
  };
  return {
    random: { below: (limit) => noted(random.below(limit)), bytes: (count) => noted(random.bytes(count)) },
    crypto: { crc32: (bytes, seed) => noted(crypto.crc32(bytes, seed)) },
    log: { read: (slot) => noted(log.read(slot)) },
    codec,
  };
}
