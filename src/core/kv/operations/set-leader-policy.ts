import type { Failure } from "../../base/errors.ts";
import { type LeaderPolicyChange, policySettings } from "../../base/leader-policy.ts";
import { MEMBERS_MAX } from "../../base/limits.ts";
import { field } from "../arguments/fields.ts";
import { badRequest } from "../arguments/invalid-reasons.ts";
import { operation } from "./operation.ts";
import { READS_NO_VALUE } from "./value-cost.ts";

const NAME = /^[\w.-]{1,63}$/;

/** Sets the leader placement policy. The state machine does not know the members, so unknown names simply have no effect. */
export const setLeaderPolicy = operation({
  kind: "set-leader-policy",
  type: 25,
  admission: "exempt",
  fields: { change: field("leaderPolicyChange", 1, "policy", invalidChangeReason) },
  result: {},
  access: () => "admin",
  acts: ({ change }) =>
    policySettings(change).map(([name, value]) => ({ what: "setting", detail: `set ${name} to ${value}` })),
  valueCost: READS_NO_VALUE,
  apply({ change }, draft) {
    const { preferred = draft.leaderPolicy.preferred, movesForSpeed = draft.leaderPolicy.movesForSpeed } =
      change;
    draft.leaderPolicy = { preferred, movesForSpeed };
    return { kind: "result", result: { kind: "set-leader-policy", revision: draft.revision } };
  },
});

function invalidChangeReason({ preferred = [] }: LeaderPolicyChange): Failure | undefined {
  if (preferred.length <= MEMBERS_MAX && preferred.every((name) => NAME.test(name))) return undefined;
  return badRequest(`the preferred leaders must be a list of at most ${MEMBERS_MAX} member names`);
}
