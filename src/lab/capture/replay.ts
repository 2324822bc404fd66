import { assert } from "../../core/base/assert.ts";
import { EMPTY_BYTES } from "../../core/base/bytes.ts";
import { BALLOT_ZERO, nodeId, slot } from "../../core/base/ids.ts";
import type { RecoveredLog } from "../../core/paxos/log/log-reader.ts";
import type { Member } from "../../core/paxos/membership/membership.ts";
import { Replica } from "../../core/paxos/replica.ts";
import { MEMBERSHIP_CODEC } from "../../core/wire/members/membership-codec.ts";
import type { StandIn } from "../../node/recorder/block-reader.ts";
import { type Part, recordsOf } from "../../node/recorder/capture.ts";
import { type Checkpoint, isComposite, restore } from "../../node/recorder/checkpoint.ts";
import type { FailedStepRecord, ProtocolRecord, StepRecord } from "../../node/recorder/records.ts";
import { equalData } from "../oracles/equal-data.ts";

/** The first value in which a replayed step differs from the recorded one. */
export interface Difference {
  /** Such as `effects.messages.0.message.ballot`. */
  readonly path: string;
  readonly recorded: unknown;
  readonly replayed: unknown;
}

export interface Replay {
  /** The number of steps that reproduced the recorded result. */
  readonly same: number;
  /** Steps before the first checkpoint. */
  readonly skipped: number;
  /** The step at which the replay ended. */
  readonly last?: StepRecord | FailedStepRecord | undefined;
  readonly difference?: Difference;
}

export function replayableRecords(part: Part): Iterable<ProtocolRecord> {
  return recordsOf(part, "protocol", batchStandIns());
}

/**
 * Restores a replica from a group's first checkpoint, replays each input, and compares the effects and view with the
 * recording. Stops at the first difference.
 */
export function replay(records: Iterable<ProtocolRecord>, group: number): Replay {
  let rerun: Rerun | undefined;
  let last: Replay["last"];
  let [same, skipped] = [0, 0];
  for (const record of records) {
    if (record.type === "event" || record.group !== group) continue;
    if (record.type === "checkpoint") {
      if (rerun === undefined || record.isFirst) rerun = new Rerun(record.checkpoint);
    } else if (record.type === "damage") rerun?.damage(record.slot);
    else if (rerun === undefined) skipped++;
    else {
      last = record;
      const difference = differenceOf(recordedResult(record), rerun.step(record), []);
      if (difference !== undefined) return { same, skipped, last, difference };
      same++;
    }
  }
  return { same, skipped, last };
}

const MEMBER: Member = {
  id: nodeId(1),
  name: "",
  address: { host: "", port: 0 },
  role: "voter",
  incarnation: EMPTY_BYTES,
};

/** The initial log is irrelevant, because the checkpoint replaces it. */
const EMPTY_LOG: RecoveredLog = {
  promised: BALLOT_ZERO,
  acceptedMax: BALLOT_ZERO,
  firstKept: slot(1),
  learned: slot(1),
  digest: 0,
  end: slot(1),
  membership: { since: slot(1), membership: { epoch: 1, members: [MEMBER], nextNodeId: 2 } },
  damaged: [],
};

/** A replica whose random numbers, checksums and log entries come from the recording. */
class Rerun {
  readonly #replica: Replica;
  /** The recorded answers, in reverse order. Undefined while the replica is constructed. */
  #supplied: unknown[] | undefined;

  constructor(checkpoint: Checkpoint) {
    const next = <Answer>(): Answer => {
      assert(this.#supplied?.length !== 0, "a replayed step needs no more inputs than were recorded");
      return (this.#supplied === undefined ? 0 : this.#supplied.pop()) as Answer;
    };
    const seams = { random: { below: next, bytes: next }, crypto: { crc32: next }, log: { read: next } };
    this.#replica = new Replica({ self: MEMBER.id }, { ...seams, codec: MEMBERSHIP_CODEC }, EMPTY_LOG, 0);
    restore(this.#replica, checkpoint);
  }

  damage(at: number): void {
    this.#supplied = ["damaged"];
    this.#replica.read(slot(at));
  }

  step({ input, nowMs, replicaMs = nowMs, supplied }: StepRecord | FailedStepRecord): object {
    this.#supplied = supplied.toReversed();
    try {
      const effects = this.#replica.step(input, replicaMs);
      return { effects, view: this.#replica.view(replicaMs), unusedInputs: this.#supplied.length };
    } catch (error) {
      return { error: String(error) };
    }
  }
}

function recordedResult(record: StepRecord | FailedStepRecord): object {
  if (record.type === "failed-step") return { error: record.error };
  return { error: undefined, effects: record.effects, view: record.view, unusedInputs: 0 };
}

function differenceOf(recorded: unknown, replayed: unknown, path: readonly string[]): Difference | undefined {
  if (equalData(recorded, replayed)) return undefined;
  if (isComposite(recorded) && isComposite(replayed)) {
    for (const name of Object.keys({ ...recorded, ...replayed })) {
      const inner = differenceOf(Reflect.get(recorded, name), Reflect.get(replayed, name), [...path, name]);
      if (inner !== undefined) return inner;
    }
  }
  return { path: path.join("."), recorded, replayed };
}

/** Caches recent placeholders, which speeds up comparisons. */
const STAND_INS_MAX = 256;

/**
 * The protocol only measures and compares batches. A placeholder can therefore contain any bytes, as long as it is
 * unique per batch.
 */
function batchStandIns(): StandIn {
  const recent = new Map<number, Uint8Array>();
  return (length, fingerprint) => {
    const known = recent.get(fingerprint);
    if (known?.length === length) return known;
    if (recent.size === STAND_INS_MAX) recent.clear();
    const bytes = new Uint8Array(length);
    bytes.set(new Uint8Array(Uint32Array.of(fingerprint).buffer).subarray(0, length));
    recent.set(fingerprint, bytes);
    return bytes;
  };
}
