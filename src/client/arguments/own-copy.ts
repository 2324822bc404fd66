import { isLiveFence } from "./fence.ts";
import { isBytes } from "./misuse.ts";

/** The client must see later changes to these options. */
const LIVE_OPTIONS = ["signal", "requester"];
/** No valid argument is deeper. The limit lets a circular one reach validation. */
const DEPTH_MAX = 5;

/**
 * Copies an argument that is read after the method has returned, so that the caller can reuse it. Bytes, dates, arrays
 * and plain objects are copied; other values are shared. Nothing is validated.
 */
export function ownCopy<Argument>(argument: Argument): Argument {
  return copyOf(argument, 0) as Argument;
}

/** Avoids `instanceof`, which fails for values from another realm. */
function copyOf(value: unknown, depth: number): unknown {
  if (typeof value !== "object" || value === null || depth > DEPTH_MAX) return value;
  // A Buffer stays a Buffer, but its own `slice` would not copy.
  if (isBytes(value)) return Uint8Array.prototype.slice.call(value);
  if (Array.isArray(value)) return value.map((item) => copyOf(item, depth + 1));
  if ("getTime" in value && typeof value.getTime === "function") return new Date(value.getTime());
  const isPlain = Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) === null;
  if (!isPlain || isLiveFence(value)) return value;
  const copy: object = Object.create(Object.getPrototypeOf(value));
  for (const [name, { enumerable = false, get }] of Object.entries(Object.getOwnPropertyDescriptors(value))) {
    const read = (): unknown => {
      const part: unknown = Reflect.get(value, name);
      return LIVE_OPTIONS.includes(name) ? part : copyOf(part, depth + 1);
    };
    // A non-enumerable property need not be an option, so it stays hidden from validation, and its getter runs only on demand.
    const content = get && !enumerable ? { get: read } : { value: read(), writable: true };
    Object.defineProperty(copy, name, { ...content, enumerable, configurable: true });
  }
  return copy;
}
