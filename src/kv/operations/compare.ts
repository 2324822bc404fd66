import { unreachable } from "../../base/assert.ts";
import { compareBytes } from "../../base/bytes.ts";
import type { RecordTest, Relation } from "../arguments/operation-parts.ts";
import type { KeyRecord } from "../key-record.ts";
import { etcdLeaseId } from "../lease-id.ts";

/** Whether a transaction's comparison is true of a key. */
export function holds(compare: RecordTest, present: KeyRecord | undefined): boolean {
  switch (compare.target) {
    case "exists":
      return compare.exists === (present !== undefined);
    case "value":
      return present === undefined
        ? compare.relation === "!="
        : related(compareBytes(present.value, compare.value), compare.relation);
    case "version":
      return related((present?.version ?? 0) - compare.number, compare.relation);
    case "create-revision":
      return related((present?.createRevision ?? 0) - compare.number, compare.relation);
    case "mod-revision":
      return related((present?.modRevision ?? 0) - compare.number, compare.relation);
    case "lease": {
      const { number: leaseId, wideLeaseId, relation } = compare;
      if (leaseId === present?.leaseId) return related(0, relation);
      // Leases are in the order of the ids that etcd's clients see.
      const own = present === undefined ? 0n : etcdLeaseId(present);
      return related(Number(own - etcdLeaseId({ leaseId, wideLeaseId })), relation);
    }
    default:
      return unreachable(compare);
  }
}

/** Evaluates a relation, given left minus right. */
export function related(difference: number, relation: Relation): boolean {
  switch (relation) {
    case "=":
      return difference === 0;
    case "!=":
      return difference !== 0;
    case "<":
      return difference < 0;
    case ">":
      return difference > 0;
    default:
      return unreachable(relation);
  }
}
