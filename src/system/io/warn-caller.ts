/** Generated code can have any number of call sites. */
const REMEMBERED_MAX = 10_000;
const emitted = new Set<string>();

/** Emits a DeprecationWarning, once for each place that calls `method`, which must be on the stack. */
export function warnCaller(message: string, method: (...args: never[]) => unknown): void {
  const trace: { stack?: unknown } = {};
  Error.captureStackTrace(trace, method);
  const place = /^\s*(at .*:\d+.*)$/m.exec(`${trace.stack}`)?.[1] ?? "at an unknown location";
  const text = `kvd: ${method.name}() ${place}: ${message}`;
  if (emitted.has(text)) return;
  if (emitted.size === REMEMBERED_MAX) emitted.clear();
  emitted.add(text);
  process.emitWarning(text, "DeprecationWarning", "KVD_UNDEFINED_OPTION");
}
