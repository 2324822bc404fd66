import { CLUSTER_FLOOR, type ClusterVersion } from "../../base/cluster-version.ts";
import type { Failure } from "../../base/errors.ts";
import type { Access } from "../access/key-access.ts";
import type { Fields, StoredFields, ValuesOf } from "../arguments/fields.ts";
import type { Act } from "../audit/entry.ts";
import type { Draft } from "../draft.ts";
import type { Pausable } from "../pausable.ts";
import type { SizeOf } from "./value-cost.ts";

/** The result of a request, or the reason it was not applied. */
export type OutcomeOf<Answer> =
  | {
      readonly kind: "result";
      readonly result: Answer;
      /** Whether this is the stored result of an earlier execution. */
      readonly repeated?: true;
    }
  | { readonly kind: "failure"; readonly failure: Failure };

/** The full definition of an operation. Clients send `Asked` and receive `Answer`. */
export interface Declaration<Asked, Answer> extends Traits<Asked> {
  readonly kind: string;
  /** The operation's wire type. Must never change. */
  readonly type: number;
  /** The result's wire type, which must never change. The on-disk value is one less. New operations use `type`. */
  readonly resultType: number;
  /**
   * The admission control class. Bulk application traffic is `queued`. `urgent` operations are also queued, but a few
   * per connection get priority. `exempt` is for operators and maintenance, which must never wait.
   */
  readonly admission: "queued" | "urgent" | "exempt";
  readonly fields: Fields;
  /** Optional fields. */
  readonly options: Fields;
  /** Response fields other than the revision. They are numbered within ResultReply, and stored in this order. */
  readonly result: StoredFields;
  /** The required permissions. */
  access(operation: Asked): Access;
  /** The most bytes that it reads or returns of stored values, counting their `COPIES`. What it writes is added to this. */
  valueCost(operation: Asked, sizeOf: SizeOf): number;
  /** Executes the operation on the draft. Failures have no effect. Long-running operations are generators. */
  apply(operation: Asked, draft: Draft): OutcomeOf<Answer> | Pausable<OutcomeOf<Answer>>;
  /** The audit entries to record on success. Most operations have none. */
  acts?(operation: Asked, result: Answer): readonly Act[];
}

/** A write whose new value contains the stored one. A request of a few bytes may then store more than a megabyte. */
export interface Rewrite {
  readonly key: Uint8Array;
  /** How much the value can grow. */
  readonly addedBytes: number;
}

/** Properties that have a default in `DEFAULT_TRAITS`. */
interface Traits<Asked> {
  /** Validates the operation regardless of the store's state, in addition to the per-field checks. */
  invalidReason(operation: Asked): Failure | undefined;
  /** Maximum number of keys changed. */
  changedKeysMax(operation: Asked): number;
  /** Maximum number of keys read in ranges, or the equivalent amount of work. */
  readKeysMax(operation: Asked): number;
  /** The stored values that the operation may write again. */
  rewrites(operation: Asked): readonly Rewrite[];
  /** The leases that the operation refers to. A principal with limited key access sees only its own leases. */
  leaseIds(operation: Asked): readonly number[];
  /** The keys that the operation can give a TTL or a lease. An empty one stands for a new lease. */
  expiringKeys(operation: Asked): readonly Uint8Array[];
  /** Whether it can increase storage usage. Such operations are rejected while the disk is nearly full. */
  needsSpace(operation: Asked): boolean;
  /** The minimum cluster version. The leader rejects the operation until then. */
  versionNeeded(operation: Asked): ClusterVersion;
  /** Whether it may be audited, so that its batch must record the source address. Defaults to true if it declares `acts`. */
  isAudited(operation: Asked): boolean;
}

const DEFAULT_TRAITS: Omit<Traits<unknown>, "isAudited"> = {
  invalidReason: () => undefined,
  changedKeysMax: () => 0,
  readKeysMax: () => 0,
  rewrites: () => [],
  leaseIds: () => [],
  expiringKeys: () => [],
  needsSpace: () => false,
  versionNeeded: () => CLUSTER_FLOOR,
};

type OperationWith<Kind, Required extends Fields, Optional extends Fields> = {
  readonly kind: Kind;
} & ValuesOf<Required> &
  Partial<ValuesOf<Optional>>;

type Answer<Kind, Result extends StoredFields> = {
  readonly kind: Kind;
  readonly revision: number;
} & ValuesOf<Result>;

/** An operation declaration, whose types are inferred from its fields. */
interface Declared<Kind, Required extends Fields, Optional extends Fields, Result extends StoredFields>
  extends Partial<Traits<OperationWith<Kind, Required, Optional>>>,
    Pick<
      Declaration<OperationWith<Kind, Required, Optional>, Answer<Kind, Result>>,
      "type" | "admission" | "access" | "valueCost" | "apply" | "acts"
    > {
  readonly kind: Kind;
  readonly resultType?: number;
  readonly fields: Required;
  readonly options?: Optional;
  readonly result: Result;
}

type Check = (value: unknown) => Failure | undefined;

/** Declares an operation. */
export function operation<
  Kind extends string,
  Required extends Fields,
  Result extends StoredFields,
  Optional extends Fields = Record<never, never>,
>(
  declared: Declared<Kind, Required, Optional, Result>,
): Declaration<OperationWith<Kind, Required, Optional>, Answer<Kind, Result>> {
  const { fields, options = {}, type, resultType = type } = declared;
  const checks = Object.entries({ ...fields, ...options }).flatMap(([name, { invalidReason }]) =>
    invalidReason === undefined ? [] : [{ name, invalidReason: invalidReason as Check }],
  );
  return {
    ...DEFAULT_TRAITS,
    isAudited: () => declared.acts !== undefined,
    ...declared,
    options,
    resultType,
    invalidReason: (operation) => {
      const values: Readonly<Record<string, unknown>> = operation;
      for (const { name, invalidReason } of checks) {
        const value = values[name];
        const reason = value === undefined ? undefined : invalidReason(value);
        if (reason !== undefined) return reason;
      }
      return declared.invalidReason?.(operation);
    },
  };
}
