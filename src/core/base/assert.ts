/** A violated invariant, caused by a bug or a faulty disk and never by operator error. The process must exit. */
export class AssertionError extends Error {
  override readonly name = "AssertionError";
}

/**
 * Stops the program when an invariant does not hold. It is never compiled out. `message` names the invariant
 * (I1..I45, listed in docs/internals/PROTOCOL.md).
 */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new AssertionError(message);
}

/** Like a failed `assert`. Hot code calls it in an `if`, so that a message with values is built only when needed. */
export function broken(message: string): never {
  throw new AssertionError(message);
}

/** Closes a `switch` over a union, so that a new member without a case fails to compile. */
export function unreachable(value: never): never {
  throw new AssertionError(`unreachable: ${JSON.stringify(value)}`);
}

/** Returns the value. An invariant, named by `message`, guarantees that it is defined. */
export function present<T>(value: T | undefined, message: string): T {
  if (value === undefined) throw new AssertionError(message);
  return value;
}
