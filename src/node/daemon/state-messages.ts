import type { EnvironmentOptions } from "../storage/disk.ts";
import type { JobKind, StateJobs } from "../storage/state/state-jobs.ts";

// When a thread transfers a buffer for the first time, V8 discards all optimized code that uses typed arrays. So both threads
// transfer one at startup. Otherwise it would happen under load, with the first large flush.
structuredClone(undefined, { transfer: [new ArrayBuffer(1)] });

/** A job for the state thread. */
export type StateOrder<Kind extends JobKind = JobKind> = {
  readonly options: EnvironmentOptions;
  /** These are transferred to the thread. */
  readonly buffers: ArrayBuffer[];
} & (
  | { readonly job: "open" | "close" }
  | { readonly job: { readonly kind: Kind; readonly input: StateJobs[Kind]["input"] } }
);

export type StateAnswer =
  | { readonly output: unknown; readonly buffers: ArrayBuffer[] }
  | { readonly error: string; readonly isDamage: boolean };

/** The buffers that are safe to transfer, because each backs only one of these arrays. The rest are copied. */
export function ownBuffers(arrays: readonly Uint8Array[]): ArrayBuffer[] {
  return arrays.flatMap(({ buffer, length }) =>
    length > 0 && length === buffer.byteLength ? (buffer as ArrayBuffer) : [],
  );
}
