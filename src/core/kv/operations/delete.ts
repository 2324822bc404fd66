import { writeAccess } from "../access/key-access.ts";
import { condition, fence, flag, key, previous } from "../arguments/fields.ts";
import { conditionalCost, conditionFailure } from "./condition.ts";
import { operation } from "./operation.ts";

/** Deletes a key if the condition holds. Deleting a missing key does not increment the revision. */
export const deleteKey = operation({
  kind: "delete",
  type: 2,
  admission: "queued",
  fields: { key: key(1), previous: flag(2) },
  options: { condition: condition(3), fence: fence(6) },
  result: { deleted: flag(10), previous: previous(11) },
  access: (operation) => [writeAccess(operation)],
  changedKeysMax: () => 1,
  valueCost: conditionalCost,
  apply(operation, draft) {
    const { key, condition } = operation;
    const failed = condition === undefined ? undefined : conditionFailure(condition, key, draft);
    if (failed !== undefined) return { kind: "failure", failure: failed };
    const previous = operation.previous ? draft.get(key) : undefined;
    const deleted = draft.delete(key) !== undefined;
    return {
      kind: "result",
      result: { kind: "delete", revision: draft.revision, deleted, previous },
    };
  },
});
