import { prefixGrant } from "../../../src/core/kv/access/grants.ts";
import { ROLES } from "../../../src/core/kv/access/principal.ts";
import type { Fields, FieldTypes } from "../../../src/core/kv/arguments/fields.ts";
import type {
  Change,
  Compare,
  Condition,
  Lifetime,
  RecordTest,
  TxnStep,
} from "../../../src/core/kv/arguments/operation-parts.ts";
import type { Operation } from "../../../src/core/kv/command.ts";
import { OPERATIONS } from "../../../src/core/kv/operations/all.ts";
import { fc } from "../../framework/fast-check.ts";
import {
  bytes,
  count,
  interval,
  name,
  positive,
  STORED,
  shape,
  shortBytes,
} from "../../framework/fixtures/arbitraries.ts";

const condition: fc.Arbitrary<Condition> = fc.oneof(
  shape({ kind: fc.constant("revision" as const), revision: count }),
  shape({ kind: fc.constant("value" as const), value: shortBytes }),
);
const relation = fc.constantFrom("=" as const, "!=" as const, "<" as const, ">" as const);

const test: fc.Arbitrary<RecordTest> = fc.oneof(
  shape({ target: fc.constant("exists" as const), exists: fc.boolean() }),
  shape({ target: fc.constantFrom("value" as const, "integer" as const), relation, value: shortBytes }),
  shape({
    target: fc.constantFrom(
      "version" as const,
      "create-revision" as const,
      "mod-revision" as const,
      "lease" as const,
    ),
    relation,
    number: count,
  }),
);
const compare = fc
  .tuple(fc.oneof(shape({ key: shortBytes }), shape({ range: interval })), test)
  .map(([subject, made]): Compare => ({ ...subject, ...made }));
const lifetime: fc.Arbitrary<Lifetime> = fc.oneof(
  positive.map((ttlMs) => ({ kind: "ttl" as const, ttlMs })),
  positive.map((leaseId) => ({ kind: "lease" as const, leaseId })),
  fc.nat().map((newTtlMs) => ({ kind: "kept" as const, newTtlMs })),
);
const lived = fc.option(lifetime, { nil: undefined }).map((made) => (made ? { lifetime: made } : {}));
const change: fc.Arbitrary<Change> = fc.oneof(
  shape({
    kind: fc.constantFrom(
      "incr" as const,
      "max" as const,
      "min" as const,
      "append" as const,
      "prepend" as const,
      "set-if-absent" as const,
      "json-merge" as const,
    ),
    argument: shortBytes,
  }),
  shape({ kind: fc.constant("cas" as const), expected: shortBytes, argument: shortBytes }),
);
const plainStep: fc.Arbitrary<TxnStep> = fc.oneof(
  fc
    .tuple(shortBytes, shortBytes, fc.boolean(), lived)
    .map(([key, value, previous, rest]): TxnStep => ({ kind: "put", key, value, previous, ...rest })),
  shape({
    kind: fc.constant("modify" as const),
    key: shortBytes,
    change,
    previous: fc.boolean(),
    newTtlMs: count,
  }),
  shape({ kind: fc.constant("delete" as const), key: shortBytes, previous: fc.boolean() }),
  shape({ kind: fc.constant("get" as const), key: shortBytes }),
  interval.map((within): TxnStep => ({ kind: "delete-range", ...within })),
  fc
    .tuple(shortBytes, fc.option(shortBytes, { nil: undefined }), fc.boolean(), lived)
    .map(([key, value, previous, rest]): TxnStep => ({ kind: "update", key, value, previous, ...rest })),
  fc
    .tuple(interval, count, fc.boolean(), fc.boolean())
    .map(
      ([within, limit, keysOnly, counts]): TxnStep => ({ kind: "range", ...within, limit, keysOnly, counts }),
    ),
);

function orNested(inner: fc.Arbitrary<TxnStep>): fc.Arbitrary<TxnStep> {
  const steps = fc.array(inner, { maxLength: 2 });
  const compares = fc.array(compare, { maxLength: 2 });
  const nested = shape({ kind: fc.constant("txn" as const), compares, steps, otherwise: steps });
  return fc.oneof({ weight: 5, arbitrary: plainStep }, nested);
}

const step = orNested(orNested(plainStep));

/** An arbitrary for each type of operation field. */
const FIELDS: { readonly [Type in keyof FieldTypes]: fc.Arbitrary<FieldTypes[Type]> } = {
  ...STORED,
  mark: fc.constant(true),
  bytes: fc.oneof(shortBytes, bytes({ maxLength: 1300 })),
  positiveIfAny: fc.integer({ min: 1 }),
  backupName: fc.constantFrom("n1:/var/backups/kvd", "büro"),
  wideLeaseId: fc.constantFrom("-1", `${2n ** 62n}`),
  principalId: name,
  owner: fc.constantFrom("ada", "zoe"),
  role: fc.constantFrom(...ROLES),
  leaderPolicyChange: fc
    .tuple(fc.constantFrom(undefined, [], ["n1", "n2"]), fc.constantFrom(undefined, true, false))
    .map(([preferred, movesForSpeed]) => ({ preferred, movesForSpeed })),
  accessChange: fc.oneof(
    fc.tuple(name, name).map(([id, name]) => ({ kind: "give-role", id, name }) as const),
    fc
      .tuple(name, shortBytes)
      .map(([name, start]) => ({ kind: "add-grant", name, grant: prefixGrant("write", start) }) as const),
  ),
  condition,
  lifetime,
  fence: shape({ key: shortBytes, token: positive }),
  extent: shape({ kind: fc.constantFrom("up-to" as const, "exactly" as const), keys: fc.nat(2 ** 31) }),
  entries: fc.array(
    fc.tuple(shortBytes, shortBytes, lived).map(([key, value, rest]) => ({ key, value, ...rest })),
    { maxLength: 5 },
  ),
  change,
  compares: fc.array(compare, { maxLength: 4 }),
  steps: fc.array(step, { maxLength: 4 }),
};

const drawn = (fields: Fields) =>
  Object.fromEntries(Object.entries(fields).map(([name, { type }]) => [name, FIELDS[type]]));

/** Any operation, as it is declared, with some of its options. */
export const operation = fc.oneof(
  ...OPERATIONS.map(({ kind, fields, options }) =>
    fc
      .tuple(
        shape<object>({ kind: fc.constant(kind), ...drawn(fields) }),
        fc.record(drawn(options), { requiredKeys: [] }),
      )
      .map(([made, chosen]) => ({ ...made, ...chosen })),
  ),
) as fc.Arbitrary<Operation>;
