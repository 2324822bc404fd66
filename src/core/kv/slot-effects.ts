import type { Failure } from "../base/errors.ts";
import type { Slot } from "../base/ids.ts";
import type { AuditRow } from "./audit/trail.ts";
import type { Result } from "./command.ts";
import type { FastChanges } from "./history/fast-puts.ts";
import type { SideRow } from "./side-log.ts";
import type { MachineMeta, StateRow } from "./state.ts";

/** A command's outcome, as stored for retries. */
export type StoredOutcome =
  | { readonly kind: "result"; readonly result: Result }
  | { readonly kind: "failure"; readonly failure: Failure }
  /** Executed at `revision`, but the response was above RESULT_BYTES_MAX. */
  | { readonly kind: "too-large"; readonly revision: number };

/** One executed command in a slot's row of the exactly-once table. Times are in ms of cluster time. */
export interface ExecutedRecord {
  /** The client's id, followed by its principal's if the request was bound to one. */
  readonly client: Uint8Array;
  readonly sequence: number;
  readonly acknowledged: number;
  /** The payload's fingerprint, or its CRC-32 if the request had no binding. */
  readonly payloadHash: string | number;
  readonly keepUntilMs: number;
  /** The maximum `keepUntilMs` across this client's records. */
  readonly clientKeepUntilMs: number;
  readonly outcome: StoredOutcome;
}

/** A row's full content after its slot. It is not a delta, so writing it is idempotent. */
export type Row =
  | StateRow
  | AuditRow
  | SideRow
  | {
      readonly table: "executed";
      readonly slot: Slot;
      readonly records: readonly ExecutedRecord[] | undefined;
    };

/** The effects of applying one slot, in addition to `meta`. */
export interface SlotEffects {
  readonly slot: Slot;
  /** The changes of a fast-put slot. They are already in the overlay and are not included in `rows`. */
  readonly fast?: FastChanges | undefined;
  readonly rows: readonly Row[];
  /** The state metadata after the slot. */
  readonly meta: MachineMeta;
}
