import type { GroupId, Slot } from "../../core/base/ids.ts";
import type { Input } from "../../core/paxos/effects.ts";
import type { Step } from "../runtime/base/step.ts";
import type { Checkpoint } from "./checkpoint.ts";
import type { CommandFields } from "./command-fields.ts";

/** `nowMs` is the node's monotonic clock in all records. */
interface OfGroup {
  readonly group: GroupId;
  readonly nowMs: number;
}

interface Inputs extends OfGroup {
  /** The replica's time, if it has its own clock, which pauses while the group is quiescent. */
  readonly replicaMs: number | undefined;
  readonly input: Input;
  /** The random numbers, checksums and log entries that the replica requested during the step, in order. */
  readonly supplied: readonly unknown[];
}

export interface StepRecord extends Step, Inputs {
  readonly type: "step";
  /** The contents of a proposed batch, if sampled. */
  readonly commands: CommandFields | undefined;
}

/** A step that violated an invariant and therefore had no effects. */
export interface FailedStepRecord extends Inputs {
  readonly type: "failed-step";
  readonly error: string;
}

export type ProtocolRecord =
  | StepRecord
  | FailedStepRecord
  /** `isFirst` marks a new replica that does not continue an earlier one in its group. */
  | (OfGroup & { readonly type: "checkpoint"; readonly isFirst: boolean; readonly checkpoint: Checkpoint })
  /** A read between two steps found this slot damaged. */
  | (OfGroup & { readonly type: "damage"; readonly slot: Slot })
  | { readonly type: "event"; readonly nowMs: number; readonly kind: string; readonly detail: string };

interface OfCall extends OfGroup {
  readonly wallMs: number;
  /** A per-process sequence number for sampled requests. */
  readonly call: number;
}

export interface RequestRecord extends OfCall, CommandFields {
  readonly type: "request";
  readonly link: number;
  /** The operation or read type. */
  readonly kind: string;
}

export interface AnswerRecord extends OfCall {
  readonly type: "answer";
  /** The code and outcome of a failure. */
  readonly error: string | undefined;
  /** Present for a write or a linearizable read of one key. */
  readonly sighting: Sighting | undefined;
}

/** The state of one key as observed in a response. */
export interface Sighting {
  /** The hash of the key. */
  readonly key: string;
  /** The revision that produced this state; 0 if the key was not found. */
  readonly revision: number;
  /** Both are 0 for a key that is absent or was deleted. */
  readonly version: number;
  readonly createRevision: number;
  /** Whether the request itself produced this state. */
  readonly isChange: boolean;
  /** The cached response to an earlier attempt, which may have taken effect before this one arrived. */
  readonly isRepeated: boolean;
}

/** The records of each tape. Requests have a separate tape, so that a burst of steps cannot evict them. */
export interface TapeRecords {
  readonly protocol: ProtocolRecord;
  readonly requests: RequestRecord | AnswerRecord;
}

export type TapeName = keyof TapeRecords;
