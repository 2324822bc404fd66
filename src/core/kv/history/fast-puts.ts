import type { KeyHead } from "../key-record.ts";

/** A put without options, represented as offsets into its batch. The value extends to the end of the payload. */
export interface FastPut {
  readonly payloadStart: number;
  readonly keyStart: number;
  readonly keyEnd: number;
  readonly valueStart: number;
  readonly end: number;
}

/** The effect of an executed put. The key has no lease. */
export interface FastChange extends KeyHead {
  readonly put: FastPut;
  readonly previousRevision: number;
  /** The CRC-32 of the value. */
  readonly valueSum: number;
  /** As in a `ChangeRecord`; 0 if the change has neither a time nor an author. */
  readonly wallMs: number;
  readonly author: number;
}

/** The changes produced by a fast batch, in order. */
export interface FastChanges {
  readonly view: DataView;
  readonly changes: readonly FastChange[];
}
