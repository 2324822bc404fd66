/** A violated guarantee. `oracle` names the rule, and the message says who broke it and how. */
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
 * Gives all failures of one kind the same name. That is the rule of a Violation, or else the error's message without
 * its numbers, so that an assertion is recognized at another slot too. A leading invariant number is kept.
 */
export function violatedBy(failure: unknown): string {
  if (failure instanceof Violation) return failure.oracle;
  if (!(failure instanceof Error)) return String(failure);
  const [message = ""] = failure.message.split("\n");
  return `${failure.name}: ${message.replace(/(?<!^I\d*)\d+(?:\.\d+)*/g, "N")}`;
}
