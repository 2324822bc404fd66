import type { Change, Condition, Lifetime } from "../../core/kv/arguments/operation-parts.ts";
import type { Operation, OperationOf } from "../../core/kv/command.ts";
import type { Bytes, LifetimeOptions, ModifyOptions, PutOptions, WriteOptions } from "../options.ts";
import { bytesOf } from "./key-bytes.ts";
import { misuse, objectOf, shown, validateOptions, wholeNumber } from "./misuse.ts";
import { LIFETIME_NAMES } from "./option-names.ts";
import { refuseDroppedSafeguard } from "./safeguards.ts";

/**
 * A server-side update of a value. Numbers are signed 64-bit integers, stored as decimal text; a `number` must be
 * a safe integer. `json-merge` takes a merge patch as JSON text (RFC 7386).
 */
export type Modification =
  | { readonly op: "incr" /** 1 by default. */; readonly argument?: bigint | number }
  | { readonly op: "max" | "min"; readonly argument: bigint | number }
  | { readonly op: "append" | "prepend" | "set-if-absent" | "json-merge"; readonly argument: Bytes }
  | { readonly op: "cas"; readonly expected: Bytes; readonly argument: Bytes };

/** The default for omitted options. Puts compare against it by identity to skip option parsing. */
export const NO_OPTIONS = Object.freeze({});

/** Borrows the value, because most puts are encoded at once. Deferred puts must use `withOwnBytes`. */
export function putOperation(key: Bytes, value: Bytes, options: PutOptions): OperationOf<"put"> {
  const previous = options.previous ?? false;
  const borrowed = value instanceof Uint8Array ? value : bytesOf(value);
  const put = { kind: "put", key: bytesOf(key), value: borrowed, previous } as const;
  // Object spread calls into the V8 runtime even if the object is empty.
  return options === NO_OPTIONS ? put : { ...put, ...conditionOf(options), ...lifetimeOf(options) };
}

/** Copies any buffers in the operation that the caller might modify. */
export function withOwnBytes(operation: Operation): Operation {
  return operation.kind === "put" ? { ...operation, value: bytesOf(operation.value) } : operation;
}

export function deleteOperation(key: Bytes, options: WriteOptions): OperationOf<"delete"> {
  const previous = options.previous ?? false;
  return { kind: "delete", key: bytesOf(key), previous, ...conditionOf(options) };
}

export function putAllOperation(
  entries: Iterable<readonly [Bytes, Bytes, LifetimeOptions?]>,
): OperationOf<"put-all"> {
  // JavaScript callers can pass anything.
  if (typeof (entries as Partial<typeof entries> | null)?.[Symbol.iterator] !== "function")
    throw misuse(`entries must be pairs of a key and a value; got ${shown(entries)}`);
  const made = Array.from(entries, (entry) => {
    if (!Array.isArray(entry)) throw misuse(`an entry must be [key, value]; got ${shown(entry)}`);
    const [key, value, lifetime = {}] = entry;
    return { key: bytesOf(key), value: bytesOf(value), ...onlyLifetime(lifetime) };
  });
  return { kind: "put-all", entries: made };
}

export function modifyOperation(
  key: Bytes,
  modification: Modification,
  options: ModifyOptions,
): OperationOf<"modify"> {
  return {
    kind: "modify",
    key: bytesOf(key),
    change: changeOf(modification),
    returnsValue: options.value ?? true,
    previous: options.previous ?? false,
  };
}

function onlyLifetime(lifetime: LifetimeOptions): { readonly lifetime?: Lifetime } {
  validateOptions("part of a lifetime", lifetime, LIFETIME_NAMES);
  refuseDroppedSafeguard(lifetime);
  return lifetimeOf(lifetime);
}

/** The validated lifetime, ready to be spread into an operation. */
export function lifetimeOf({ ttlMs, leaseId, keepTtl }: LifetimeOptions): { readonly lifetime?: Lifetime } {
  if (ttlMs !== undefined && leaseId !== undefined) throw misuse("ttlMs and leaseId are mutually exclusive");
  if (keepTtl === true) {
    if (leaseId !== undefined) throw misuse("keepTtl and leaseId are mutually exclusive");
    return { lifetime: { kind: "kept", newTtlMs: newTtlOf(ttlMs) } };
  }
  if (ttlMs !== undefined) return { lifetime: { kind: "ttl", ttlMs } };
  return leaseId === undefined ? {} : { lifetime: { kind: "lease", leaseId } };
}

/** The TTL of a newly created key; 0 means no expiry. */
export function newTtlOf(ttlMs: number | undefined): number {
  if (ttlMs === 0) throw misuse("ttlMs is 0; omit it for a key that never expires");
  return ttlMs ?? 0;
}

function conditionOf(options: WriteOptions): { readonly condition?: Condition } {
  const { ifAbsent, ifRevision, ifValue } = options;
  const named = Number(ifAbsent === true) + Number(ifRevision !== undefined) + Number(ifValue !== undefined);
  if (named > 1) throw misuse("ifAbsent, ifRevision and ifValue are mutually exclusive");
  if (ifAbsent === true) return { condition: { kind: "revision", revision: 0 } };
  if (ifRevision !== undefined)
    return { condition: { kind: "revision", revision: wholeNumber(ifRevision, "ifRevision") } };
  return ifValue === undefined ? {} : { condition: { kind: "value", value: bytesOf(ifValue) } };
}

const CAS = { op: true, expected: true, argument: true } as const;
const WITH_ARGUMENT = { op: true, argument: true } as const;

/** Throws `bad_request` for a malformed modification. */
export function changeOf(modification: Modification): Change {
  objectOf(modification, "a modification");
  const names = modification.op === "cas" ? CAS : WITH_ARGUMENT;
  validateOptions("part of a modification", modification, names);
  refuseDroppedSafeguard(modification);
  switch (modification.op) {
    case "incr":
      return { kind: "incr", argument: decimalOf(modification.argument ?? 1n) };
    case "max":
    case "min":
      return { kind: modification.op, argument: decimalOf(modification.argument) };
    case "append":
    case "prepend":
    case "set-if-absent":
    case "json-merge":
      return { kind: modification.op, argument: bytesOf(modification.argument) };
    case "cas": {
      const { expected, argument } = modification;
      return { kind: "cas", expected: bytesOf(expected), argument: bytesOf(argument) };
    }
    default:
      // JavaScript callers can pass anything.
      throw misuse(`unknown op '${String((modification satisfies never as { op?: unknown }).op)}'`);
  }
}

/** Throws `bad_request` unless the argument is an exact integer. */
export function decimalOf(number: bigint | number): Uint8Array {
  if (typeof number !== "number" && typeof number !== "bigint")
    throw misuse(`the argument is of type ${typeof number}; pass a number or a bigint`);
  if (typeof number === "number" && !Number.isSafeInteger(number)) {
    throw misuse(`${number} is not a safe integer; pass larger ones as bigint`);
  }
  return bytesOf(BigInt(number).toString());
}
