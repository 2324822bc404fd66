import { unreachable } from "../../../base/assert.ts";
import { compareBytes } from "../../../base/bytes.ts";
import { parseDecimal } from "../../arguments/decimal.ts";
import type { RecordTest, Relation } from "../../arguments/operation-parts.ts";
import type { KeyHead, KeyRecord } from "../../key-record.ts";
import { etcdLeaseId } from "../../lease-id.ts";

/**
 * Evaluates a compare against a key. Only compares of the value or the lease read the full record. Undefined if the
 * compare needs an integer, and the value is not one.
 */
export function holds(
  compare: RecordTest,
  present: KeyHead | undefined,
  read: () => KeyRecord | undefined,
): boolean | undefined {
  switch (compare.target) {
    case "exists":
      return compare.exists === (present !== undefined);
    case "value": {
      const record = read();
      return record === undefined
        ? compare.relation === "!="
        : related(compareBytes(record.value, compare.value), compare.relation);
    }
    case "integer": {
      const record = read();
      if (record === undefined) return compare.relation === "!=";
      const [stored, given] = [parseDecimal(record.value), parseDecimal(compare.value)];
      if (stored === undefined || given === undefined) return undefined;
      return related(Number(stored - given), compare.relation);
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
