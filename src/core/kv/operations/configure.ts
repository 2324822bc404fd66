import type { Failure } from "../../base/errors.ts";
import { LEASE_MS_MAX, LEASE_MS_MIN } from "../../base/limits.ts";
import { count, field } from "../arguments/fields.ts";
import { badRequest } from "../arguments/invalid-reasons.ts";
import { operation } from "./operation.ts";
import { READS_NO_VALUE } from "./value-cost.ts";

/** Changes a cluster setting, effective from the next slot. Does not increment the revision. */
export const configure = operation({
  kind: "configure",
  type: 12,
  resultType: 15,
  admission: "exempt",
  // The leader lease duration in ms; 0 disables it.
  fields: { leaderLeaseMs: field("count", 1, "lease", invalidLeaseReason) },
  result: { leaderLeaseMs: count(25, "lease") },
  access: () => "admin",
  acts: ({ leaderLeaseMs: ms }) => [
    {
      what: "setting",
      detail: `set lease to ${ms === 0 ? "off" : `${ms}ms`}`,
      fact: { kind: "leader-lease", ms },
    },
  ],
  valueCost: READS_NO_VALUE,
  apply({ leaderLeaseMs }, draft) {
    draft.leaderLeaseMs = leaderLeaseMs;
    return { kind: "result", result: { kind: "configure", revision: draft.revision, leaderLeaseMs } };
  },
});

function invalidLeaseReason(leaseMs: number): Failure | undefined {
  if (leaseMs === 0) return undefined;
  if (Number.isInteger(leaseMs) && leaseMs >= LEASE_MS_MIN && leaseMs <= LEASE_MS_MAX) return undefined;
  return badRequest(
    `the leader lease must be off, or ${LEASE_MS_MIN} to ${LEASE_MS_MAX} ms long, not ${leaseMs} ms`,
  );
}
