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

/**
 * Makes a class's methods warn of a function after their required arguments, which JavaScript would drop in silence.
 * Wrapping them here covers every method, and leaves their signatures alone.
 */
export function warnOfCallbacks(prototype: object, except: readonly string[]): void {
  for (const [name, { value: method }] of Object.entries(Object.getOwnPropertyDescriptors(prototype))) {
    if (typeof method !== "function" || name === "constructor" || except.includes(name)) continue;
    const required = method.length;
    function checked(this: unknown, ...args: unknown[]): unknown {
      if (args.length > required && typeof args.at(-1) === "function")
        warnCaller(
          "the callback is never called; use the result, with await or for await",
          checked,
          "KVD_IGNORED_CALLBACK",
        );
      return method.apply(this, args);
    }
    Object.defineProperties(checked, { name: { value: name }, length: { value: required } });
    Object.defineProperty(prototype, name, { value: checked });
  }
}
