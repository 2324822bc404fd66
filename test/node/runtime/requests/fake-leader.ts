import { nodeId } from "../../../../src/core/base/ids.ts";
import type { Input, ReplicaView } from "../../../../src/core/paxos/effects.ts";
import type { ChangeRefusal } from "../../../../src/core/paxos/membership/change-refusal.ts";
import type { Membership } from "../../../../src/core/paxos/membership/membership.ts";
import { type MovedMember, Roster } from "../../../../src/node/runtime/base/roster.ts";
import type { LeaderPlacement } from "../../../../src/node/runtime/leading/leader-placement.ts";

/** A group whose membership changes when the test says so. */
export class FakeLeader {
  readonly roster: Roster;
  readonly node = nodeId(1);
  nowMs = 0;
  role: ReplicaView["role"] = "leader";
  serving = true;
  isBootstrapped = true;
  refusal: ChangeRefusal | undefined;
  handedOver = 0;
  begun: Membership | undefined;

  constructor(membership: Membership, moved: readonly MovedMember[] = []) {
    this.roster = new Roster({}, membership, moved);
    this.roster.update(membership, true);
  }

  get consensus(): this {
    return this;
  }

  get view(): ReplicaView {
    return { role: this.role, serving: this.serving } as ReplicaView;
  }

  changeRefusal(): ChangeRefusal | undefined {
    return this.begun === undefined ? this.refusal : "busy";
  }

  step(input: Input): void {
    if (input.kind === "change") this.begun = input.membership;
  }

  readonly placement = {
    handOver: () => {
      this.handedOver++;
    },
  } as LeaderPlacement;

  /** Chooses the pending change, and optionally settles it. */
  choose(isSettled: boolean): void {
    if (this.begun !== undefined) this.roster.update(this.begun, isSettled);
    if (isSettled) this.begun = undefined;
  }
}
