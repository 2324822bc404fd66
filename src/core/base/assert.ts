/** A violated invariant, caused by a bug or a faulty disk and never by operator error. The process must exit. */
export class AssertionError extends Error {
  override readonly name = "AssertionError";
}

/**
 * Aborts the process if an invariant is violated. It is never compiled out. `message` names the invariant (I1..I45,
 * listed in docs/internals/PROTOCOL.md).
 */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new AssertionError(message);
}

/** Like a failed `assert`. Hot paths call it inside an `if`, so that the message is formatted only on failure. */
export function broken(message: string): never {
  throw new AssertionError(message);
}

/** Exhaustiveness check for a `switch` over a union: a missing case fails to compile. */
export function unreachable(value: never): never {
  throw new AssertionError(`unreachable: ${JSON.stringify(value)}`);
}

/** Asserts that the value is defined and returns it. `message` names the invariant. */
export function present<T>(value: T | undefined, message: string): T {
  if (value === undefined) throw new AssertionError(message);
  return value;
}
