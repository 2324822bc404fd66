import { EMPTY_BYTES } from "../../base/bytes.ts";
import { LEADER_POLICY_CHANGE } from "../../base/leader-policy.ts";
import { SLOT_KEYS_MAX, TXN_OPERATIONS_MAX } from "../../base/limits.ts";
import { decodeShape, encodeShape, type Shape } from "../../base/shape.ts";
import { ACCESS_CHANGE } from "../../kv/access/access-change.ts";
import { ROLES } from "../../kv/access/principal.ts";
import type { FieldTypes } from "../../kv/arguments/fields.ts";
import type { Condition, Extent } from "../../kv/arguments/operation-parts.ts";
import { recordField } from "../clients/key-fields.ts";
import { lifetimeBody, lifetimeField, ownerField, wideIdField } from "../clients/lease-fields.ts";
import { principalIdField } from "../clients/principal-fields.ts";
import { bytesField, countField, malformed, positiveField, wordField, wordNumber } from "../fields.ts";
import {
  BOOL,
  BYTES,
  DOUBLE,
  DOUBLES,
  MANY_BYTES,
  message,
  messages,
  type Scalar,
  TEXT,
  UINT32,
} from "../scalars.ts";
import { kvd } from "../schema.generated.js";
import { changeBody, changeField } from "./change-fields.ts";
import { answerBody, answerField, compareBody, compareField, stepBodies, stepsField } from "./txn-fields.ts";

/** Sends a field as one or more scalars with consecutive numbers. */
export interface Codec<Value> {
  readonly scalars: readonly Scalar[];
  /** Maximum field count, checked before decoding to bound memory. */
  readonly fieldsMax?: number;
  toScalars(value: Value): readonly unknown[];
  /** Returns undefined if the field is absent. Throws MalformedError with the field's title. */
  fromScalars(scalars: readonly unknown[], title: string): Value | undefined;
}

type ScalarsOf<Values extends readonly unknown[]> = {
  readonly [Index in keyof Values]: Scalar<Values[Index]>;
};

/** Infers the parameter types of a codec's functions from its scalars. */
function codec<Value, const Values extends readonly unknown[]>(
  scalars: ScalarsOf<Values>,
  toScalars: (value: Value) => NoInfer<Values>,
  fromScalars: (scalars: Values, title: string) => Value | undefined,
): Codec<Value> {
  return { scalars, toScalars, fromScalars };
}

function shaped<Value extends object>(shape: Shape<Value>): Codec<Value> {
  return codec(
    [BYTES],
    (value: Value) => [encodeShape(shape, value)],
    ([bytes], title) => {
      const value = decodeShape(shape, bytesField(bytes));
      return typeof value === "string" ? malformed(`${title}: ${value}`) : value;
    },
  );
}

const CONDITIONS: readonly Condition["kind"][] = ["revision", "value"];
const EXTENTS: readonly Extent["kind"][] = ["up-to", "exactly"];

// Lists are read one item past their limit, so that validation can name the limit in its response.

export const CODECS: { readonly [Type in keyof FieldTypes]: Codec<FieldTypes[Type]> } = {
  bytes: codec(
    [BYTES],
    (value) => [value],
    ([value]) => bytesField(value),
  ),
  bytesIfAny: codec(
    [BOOL, BYTES],
    (value) => [value !== undefined, value ?? EMPTY_BYTES],
    ([isPresent, value]) => (isPresent ? bytesField(value) : undefined),
  ),
  flag: codec(
    [BOOL],
    (value) => [value],
    ([value]) => value,
  ),
  mark: codec(
    [BOOL],
    (value) => [value],
    ([value]) => value || undefined,
  ),
  count: codec(
    [DOUBLE],
    (value) => [value],
    ([value], title) => countField(value, title),
  ),
  positive: codec(
    [DOUBLE],
    (value) => [value],
    ([value], title) => positiveField(value, title),
  ),
  positiveIfAny: codec(
    [DOUBLE],
    (value) => [value],
    ([value], title) => countField(value, title) || undefined,
  ),
  principalId: codec(
    [TEXT],
    (value) => [value],
    ([value]) => principalIdField(value),
  ),
  owner: codec(
    [TEXT],
    (value) => [value],
    ([value]) => ownerField(value).owner,
  ),
  backupName: codec(
    [TEXT],
    (value) => [value],
    ([value]) => value || undefined,
  ),
  wideLeaseId: codec(
    [TEXT],
    (value) => [value],
    ([value]) => wideIdField(value)?.wideLeaseId,
  ),
  role: codec(
    [UINT32],
    (role) => [wordNumber(ROLES, role)],
    ([role], title) => wordField(ROLES, role, title),
  ),
  accessChange: shaped(ACCESS_CHANGE),
  leaderPolicyChange: shaped(LEADER_POLICY_CHANGE),
  condition: codec(
    [UINT32, DOUBLE, BYTES],
    (condition) => {
      const kind = wordNumber(CONDITIONS, condition.kind);
      return condition.kind === "revision"
        ? [kind, condition.revision, EMPTY_BYTES]
        : [kind, 0, condition.value];
    },
    ([number, revision, value]) => {
      if (number === 0) return undefined;
      const kind = wordField(CONDITIONS, number, "condition");
      return kind === "revision"
        ? { kind, revision: countField(revision, "revision") }
        : { kind, value: bytesField(value) };
    },
  ),
  lifetime: codec(
    [DOUBLE, DOUBLE],
    (lifetime) => {
      const { ttlMs, leaseId } = lifetimeBody(lifetime);
      return [ttlMs, leaseId];
    },
    ([ttlMs, leaseId]) => lifetimeField(ttlMs, leaseId).lifetime,
  ),
  fence: codec(
    [BYTES, DOUBLE],
    ({ key, token }) => [key, token],
    ([key, token], title) => (countField(token, title) === 0 ? undefined : { key: bytesField(key), token }),
  ),
  extent: codec(
    [UINT32, UINT32],
    ({ kind, keys }) => [wordNumber(EXTENTS, kind), keys],
    ([kind, keys], title) => ({ kind: wordField(EXTENTS, kind, title), keys }),
  ),
  change: codec(
    [UINT32, BYTES, BYTES],
    (change) => {
      const { change: kind, argument, expected } = changeBody(change);
      return [kind, argument, expected];
    },
    ([change, argument, expected]) => changeField({ change, argument, expected }),
  ),
  // Each key has a value. Either all keys have a lifetime, or none does.
  entries: {
    ...codec(
      [MANY_BYTES, MANY_BYTES, DOUBLES, DOUBLES],
      (entries) => {
        const lifetimes = entries.some(({ lifetime }) => lifetime !== undefined)
          ? entries.map(({ lifetime }) => lifetimeBody(lifetime))
          : [];
        return [
          entries.map(({ key }) => key),
          entries.map(({ value }) => value),
          lifetimes.map(({ ttlMs }) => ttlMs),
          lifetimes.map(({ leaseId }) => leaseId),
        ];
      },
      ([keys, values, ttlsMs, leaseIds]) => {
        if (keys.length !== values.length) malformed(`${keys.length} keys with ${values.length} values`);
        for (const { length } of [ttlsMs, leaseIds])
          if (length !== 0 && length !== keys.length)
            malformed(`${keys.length} keys with ${length} lifetimes`);
        return keys.map((key, index) => ({
          key: bytesField(key),
          value: bytesField(values[index]),
          ...lifetimeField(ttlsMs[index], leaseIds[index]),
        }));
      },
    ),
    fieldsMax: 4 * (SLOT_KEYS_MAX + 1),
  },
  compares: {
    ...codec(
      [messages(kvd.Compare)],
      (compares) => [compares.map(compareBody)],
      ([compares]) => compares.map(compareField),
    ),
    fieldsMax: TXN_OPERATIONS_MAX + 1,
  },
  steps: codec(
    [messages(kvd.TxnStep)],
    (steps) => [stepBodies(steps)],
    ([steps]) => stepsField(steps),
  ),
  record: codec(
    [message(kvd.Record)],
    (record) => [record],
    ([record]) => recordField(record),
  ),
  answers: codec(
    [messages(kvd.StepAnswer)],
    (answers) => [answers.map(answerBody)],
    ([answers]) => answers.map(answerField),
  ),
};
