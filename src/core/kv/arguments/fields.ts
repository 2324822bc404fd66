import type { Failure } from "../../base/errors.ts";
import type { LeaderPolicyChange } from "../../base/leader-policy.ts";
import type { AccessChange } from "../access/access-change.ts";
import type { Role } from "../access/principal.ts";
import type { KeyRecord } from "../key-record.ts";
import {
  invalidKeyReason,
  invalidLeaseIdReason,
  invalidLifetimeReason,
  invalidTtlReason,
  invalidValueReason,
} from "./invalid-reasons.ts";
import type {
  Change,
  Compare,
  Condition,
  Extent,
  Fence,
  Lifetime,
  PutEntry,
  StepAnswer,
  TxnStep,
} from "./operation-parts.ts";

/**
 * Field types for operations and results. See `wire/commands/field-codecs.ts` for the wire encoding and
 * `kv/result-layout.ts` for stored results.
 */
export interface FieldTypes {
  readonly bytes: Uint8Array;
  readonly bytesIfAny: Uint8Array | undefined;
  readonly flag: boolean;
  /** A flag that is absent unless it is set. */
  readonly mark: true;
  /** A non-negative safe integer. */
  readonly count: number;
  /** A positive safe integer. */
  readonly positive: number;
  /** Like `positive`, but optional. */
  readonly positiveIfAny: number;
  readonly principalId: string;
  /** Omitted if empty. */
  readonly owner: string;
  /** Omitted if empty. */
  readonly backupName: string;
  /** As in `LeaseIds`. */
  readonly wideLeaseId: string;
  readonly role: Role;
  readonly accessChange: AccessChange;
  readonly leaderPolicyChange: LeaderPolicyChange;
  readonly condition: Condition;
  readonly lifetime: Lifetime;
  readonly fence: Fence;
  readonly extent: Extent;
  readonly entries: readonly PutEntry[];
  readonly change: Change;
  readonly compares: readonly Compare[];
  readonly steps: readonly TxnStep[];
  readonly record: KeyRecord | undefined;
  readonly answers: readonly StepAnswer[];
}

export interface Field<Type extends keyof FieldTypes = keyof FieldTypes> {
  readonly type: Type;
  /**
   * The field's number in the message, which never changes. A type with several scalars also takes the following
   * numbers.
   */
  readonly number: number;
  /** The field's name in error messages. */
  readonly title: string;
  /** Validates the value. If absent, every value is valid. */
  invalidReason?(value: FieldTypes[Type]): Failure | undefined;
}

export type Fields = Readonly<Record<string, Field>>;

/** Field types allowed in results. Results are stored, so that a repeated request gets the same response. */
export type StoredType = "flag" | "count" | "positive" | "bytesIfAny" | "record" | "answers";
export type StoredFields = Readonly<Record<string, Field<StoredType>>>;

/** An object with a value for each field. */
export type ValuesOf<Declared extends Fields> = {
  readonly [Name in keyof Declared]: FieldTypes[Declared[Name]["type"]];
};

/** A field of any type. The functions below are for fields shared by several operations. */
export function field<Type extends keyof FieldTypes>(
  type: Type,
  number: number,
  title: string,
  invalidReason?: (value: FieldTypes[Type]) => Failure | undefined,
): Field<Type> {
  return invalidReason === undefined ? { type, number, title } : { type, number, title, invalidReason };
}

export function flag(number: number): Field<"flag"> {
  return field("flag", number, "flag");
}

export function count(number: number, title: string): Field<"count"> {
  return field("count", number, title);
}

export function key(number: number): Field<"bytes"> {
  return field("bytes", number, "key", invalidKeyReason);
}

export function value(number: number): Field<"bytes"> {
  return field("bytes", number, "value", invalidValueReason);
}

export function ttl(number: number): Field<"count"> {
  return field("count", number, "time to live", invalidTtlReason);
}

export function leaseId(number: number): Field<"count"> {
  return field("count", number, "lease id", invalidLeaseIdReason);
}

/** A condition on a key. Uses three field numbers. */
export function condition(number: number): Field<"condition"> {
  return field("condition", number, "revision", (condition) =>
    condition.kind === "value" ? invalidValueReason(condition.value) : undefined,
  );
}

/** A key's lifetime. Uses two field numbers. */
export function lifetime(number: number): Field<"lifetime"> {
  return field("lifetime", number, "lifetime", invalidLifetimeReason);
}

/** A lock that must be held for the write to apply. Uses two field numbers, and is checked before all other fields. */
export function fence(number: number): Field<"fence"> {
  return field("fence", number, "fencing token");
}

/** Restricts the operation to this principal's leases. Set only for principals with limited key access. */
export function owner(number: number): Field<"owner"> {
  return field("owner", number, "owner");
}

/** The record that a change replaced, if it was requested. */
export function previous(number: number): Field<"record"> {
  return field("record", number, "record");
}
