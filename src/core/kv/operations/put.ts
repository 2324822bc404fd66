import { writeAccess } from "../access/key-access.ts";
import { condition, fence, field, flag, key, lifetime, owner, previous, value } from "../arguments/fields.ts";
import { conditionalCost, conditionFailure } from "./condition.ts";
import { expiringKeysOf, expiryOf, leaseIdsIn, lifetimeFailure } from "./lifetime.ts";
import { operation } from "./operation.ts";

/** Stores a value, if the condition holds. */
export const put = operation({
  kind: "put",
  type: 1,
  admission: "queued",
  // `previous`: whether to return the previous record.
  fields: { key: key(1), value: value(2), previous: flag(3) },
  options: { condition: condition(4), lifetime: lifetime(7), owner: owner(9), fence: fence(10) },
  result: {
    createRevision: field("positive", 8, "create revision"),
    version: field("positive", 9, "version"),
    previous: previous(11),
  },
  access: (operation) => [writeAccess(operation)],
  leaseIds: ({ lifetime }) => leaseIdsIn(lifetime),
  changedKeysMax: () => 1,
  expiringKeys: expiringKeysOf,
  needsSpace: () => true,
  valueCost: conditionalCost,
  apply(operation, draft) {
    const { key, condition, lifetime, owner } = operation;
    const unmet = condition === undefined ? undefined : conditionFailure(condition, key, draft);
    const failed = unmet ?? lifetimeFailure(key, lifetime, owner, draft);
    if (failed !== undefined) return { kind: "failure", failure: failed };
    const previous = operation.previous ? draft.get(key) : undefined;
    const record = draft.put(key, operation.value, expiryOf(lifetime, key, draft));
    const { createRevision, modRevision, version } = record;
    return {
      kind: "result",
      result: { kind: "put", revision: modRevision, createRevision, version, previous },
    };
  },
});
