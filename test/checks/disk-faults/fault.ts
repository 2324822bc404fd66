import type { Bench } from "./bench.ts";

/** A fault had another outcome than the promised one. */
export class Deviation extends Error {
  override readonly name = "Deviation";
}

/** One fault of storage, what is promised after it, and how to cause and check it. */
export interface Fault {
  readonly name: string;
  readonly promised: string;
  /** Returns what was seen. Throws a Deviation when that is not what was promised. */
  readonly run: (bench: Bench) => Promise<string>;
}
