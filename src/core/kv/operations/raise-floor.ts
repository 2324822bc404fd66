import { count } from "../arguments/fields.ts";
import { operation } from "./operation.ts";
import { READS_NO_VALUE } from "./value-cost.ts";

/**
 * Raises the floor: the revision below which etcd API clients may not read. It does not increment the revision. Older
 * history is retained, but is compacted first when space runs low.
 */
export const raiseFloor = operation({
  kind: "raise-floor",
  type: 20,
  admission: "exempt",
  // A future revision has no effect.
  fields: { revision: count(1, "revision") },
  result: { floor: count(26, "floor"), previousFloor: count(27, "floor") },
  access: () => "all-keys",
  acts: (_, { floor, previousFloor }) =>
    floor > previousFloor
      ? [{ what: "compact", detail: `hid the history below revision ${floor} from etcd's clients` }]
      : [],
  valueCost: READS_NO_VALUE,
  apply(operation, draft) {
    const { revision, floor: previousFloor } = draft;
    if (operation.revision <= revision) draft.floor = Math.max(previousFloor, operation.revision);
    return { kind: "result", result: { kind: "raise-floor", revision, floor: draft.floor, previousFloor } };
  },
});
