/** A line failed to complete, and the cluster is no longer usable. `cause` says why. */
export class LineError extends Error {
  override readonly name = "LineError";
  /** The 1-based line number. */
  readonly line: number;

  constructor(line: number, cause: unknown) {
    super(cause instanceof Error ? cause.message : String(cause), { cause });
    this.line = line;
  }
}
