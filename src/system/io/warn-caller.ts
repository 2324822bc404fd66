/** Generated code can have any number of call sites. */
const REMEMBERED_MAX = 10_000;
const emitted = new Set<string>();
/** Each frame slows the write. The first may be a built-in function, which has no location. */
const FRAMES = 2;

type Method = (...args: never[]) => unknown;

/**
 * Emits a DeprecationWarning, once for each place that calls `method`, which must be on the stack. With
 * `--throw-deprecation` every call also throws, because Node throws only on the next tick, too late to stop a write.
 */
export function warnCaller(message: string, method: Method, code: string): void {
  if (process.noDeprecation) return;
  const text = `kvd: ${method.name}() ${callSiteOf(method)}: ${message}`;
  if (!emitted.has(text)) {
    if (emitted.size === REMEMBERED_MAX) emitted.clear();
    emitted.add(text);
    process.emitWarning(text, "DeprecationWarning", code);
  }
  if (process.throwDeprecation) throw Object.assign(new Error(text), { name: "DeprecationWarning", code });
}

function callSiteOf(method: Method): string {
  const trace: { stack?: unknown } = {};
  const { stackTraceLimit } = Error;
  // An assignment would throw with `--frozen-intrinsics`.
  Reflect.set(Error, "stackTraceLimit", FRAMES);
  Error.captureStackTrace(trace, method);
  Reflect.set(Error, "stackTraceLimit", stackTraceLimit);
  return /^\s*(at .*:\d+.*)$/m.exec(`${trace.stack}`)?.[1] ?? "at an unknown location";
}
