import { unreachable } from "../../../base/assert.ts";
import { compareBytes } from "../../../base/bytes.ts";
import type { RecordTest, Relation } from "../../arguments/operation-parts.ts";
import type { KeyHead, KeyRecord } from "../../key-record.ts";
import { etcdLeaseId } from "../../lease-id.ts";

/** Evaluates a compare against a key. Only value and lease compares read the full record. */
export function holds(
  compare: RecordTest,
  present: KeyHead | undefined,
  read: () => KeyRecord | undefined,
): boolean {
  switch (compare.target) {
    case "exists":
      return compare.exists === (present !== undefined);
    case "value": {
      const record = read();
      return record === undefined
        ? compare.relation === "!="
        : related(compareBytes(record.value, compare.value), compare.relation);
    }
    case "version":
      return related((present?.version ?? 0) - compare.number, compare.relation);
    case "create-revision":
      return related((present?.createRevision ?? 0) - compare.number, compare.relation);
    case "mod-revision":
      return related((present?.modRevision ?? 0) - compare.number, compare.relation);
    case "lease": {
      const { number: leaseId, wideLeaseId, relation } = compare;
      const record = read();
      if (leaseId === record?.leaseId) return related(0, relation);
      // Leases are ordered by their etcd IDs.
      const own = record === undefined ? 0n : etcdLeaseId(record);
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
