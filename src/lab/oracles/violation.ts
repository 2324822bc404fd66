/** A violated guarantee. `oracle` identifies the invariant, and the message gives the details. */
export class Violation extends Error {
  override readonly name = "Violation";
  readonly oracle: string;

  constructor(oracle: string, message: string, cause?: unknown) {
    super(`${oracle}: ${message}`, { cause });
    this.oracle = oracle;
  }
}

/** Throws a Violation of `oracle` unless the condition holds. */
export function demand(condition: boolean, oracle: string, message: () => string): asserts condition {
  if (!condition) throw new Violation(oracle, message());
}

/**
 * Returns a stable name for a class of failures: the rule of a Violation, or the error message with numbers removed, so
 * that an assertion matches at any slot. A leading invariant number is kept.
 */
export function violatedBy(failure: unknown): string {
  if (failure instanceof Violation) return failure.oracle;
  if (!(failure instanceof Error)) return String(failure);
  const [message = ""] = failure.message.split("\n");
  return `${failure.name}: ${message.replace(/(?<!^I\d*)\d+(?:\.\d+)*/g, "N")}`;
}
