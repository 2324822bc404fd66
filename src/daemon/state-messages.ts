import type { EnvironmentOptions } from "../storage/lmdb/lmdb-environment.ts";
import type { JobKind, StateJobs } from "../storage/state/state-jobs.ts";

// When a thread gives a buffer away for the first time, V8 discards all optimised code that uses typed arrays. Both
// threads therefore do so at once, and not with the first large slice, when they are busy.
structuredClone(undefined, { transfer: [new ArrayBuffer(1)] });

/** One piece of work for the state's thread. */
export type StateOrder<Kind extends JobKind = JobKind> = {
  readonly options: EnvironmentOptions;
  /** These move to the thread. */
  readonly buffers: ArrayBuffer[];
} & (
  | { readonly job: "open" | "close" }
  | { readonly job: { readonly kind: Kind; readonly input: StateJobs[Kind]["input"] } }
);

export type StateAnswer =
  | { readonly output: unknown; readonly buffers: ArrayBuffer[] }
  | { readonly error: string; readonly isDamage: boolean };

/** The buffers that these arrays have to themselves. A message copies the others. */
export function ownBuffers(arrays: readonly Uint8Array[]): ArrayBuffer[] {
  return arrays.flatMap(({ buffer, length }) =>
    length > 0 && length === buffer.byteLength ? (buffer as ArrayBuffer) : [],
  );
}
