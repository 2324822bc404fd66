import type { KeyHead } from "../key-record.ts";

/** A put without options, as offsets in the bytes of its batch. The value is the end of the payload. */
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

/** The changes that a fast batch has made, in order. */
export interface FastChanges {
  readonly view: DataView;
  readonly changes: readonly FastChange[];
}
