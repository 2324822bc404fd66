/** One thing to measure. `operations` counts what one run does, so that measurements are per operation. */
export type MicroCase = SyncCase | AsyncCase | RatioCase;

export interface SyncCase {
  readonly kind: "sync";
  readonly name: string;
  readonly operations: number;
  run(): void;
}

/** A run that ends when it says so: a disk or a pass of the event loop stands between. */
export interface AsyncCase {
  readonly kind: "async";
  readonly name: string;
  readonly operations: number;
  run(done: () => void): void;
}

/** Two ways to do the same: the result is how fast the first is in relation to the second. */
export interface RatioCase {
  readonly kind: "ratio";
  readonly name: string;
  run(): void;
  against(): void;
}

/** The cases of one part of kvd, with what they need set up; `close` gives it back. */
export interface MicroSuite {
  readonly name: string;
  readonly cases: readonly MicroCase[];
  close(): Promise<void>;
}
