import type { NodeId } from "../../../core/base/ids.ts";
import type { Membership } from "../../../core/paxos/membership/membership.ts";
import { withVote } from "../../../core/paxos/membership/membership-step.ts";
import { isSameAddress } from "../base/roster.ts";
import type { Consensus } from "../replica/consensus.ts";
import type { NodeBase } from "../replica/context.ts";
import { nextMembership } from "./next-membership.ts";
import type { PeerLinks } from "./peer-links.ts";

/** How long a member must keep up before it counts as caught up. */
const KEPT_UP_MS = 1_000;

interface Context extends Pick<NodeBase, "clock" | "roster"> {
  readonly peers: Pick<PeerLinks, "hasLastingKey">;
}

/**
 * Membership changes that a leader makes automatically, one at a time: it promotes joining members once they have caught up,
 * and records addresses that changed while the cluster was down.
 */
export class MembershipUpkeep {
  readonly #context: Context;
  readonly #consensus: Pick<Consensus, "changeRefusal"> & { readonly view: Pick<Consensus["view"], "role"> };
  /** For each joining member, the time since which it has been eligible for a vote. */
  readonly #caughtUpMs = new Map<NodeId, number>();

  constructor(
    context: Context,
    consensus: Pick<Consensus, "changeRefusal"> & { readonly view: Pick<Consensus["view"], "role"> },
  ) {
    this.#context = context;
    this.#consensus = consensus;
  }

  /** The membership that this leader should propose now, if any. */
  tick(): Membership | undefined {
    return this.#promoted() ?? this.#relocated();
  }

  #promoted(): Membership | undefined {
    const { roster, clock, peers } = this.#context;
    const joining = roster.members.filter(({ role }) => role === "joining");
    if (joining.length === 0 || this.#consensus.view.role !== "leader") {
      this.#caughtUpMs.clear();
      return undefined;
    }
    const nowMs = clock.nowMs();
    for (const { id } of joining) {
      const next = withVote(roster.membership, id);
      const sinceMs = this.#caughtUpMs.get(id) ?? nowMs;
      if (this.#consensus.changeRefusal(next) !== undefined || !peers.hasLastingKey(id))
        this.#caughtUpMs.delete(id);
      else if (nowMs - sinceMs < KEPT_UP_MS) this.#caughtUpMs.set(id, sinceMs);
      else {
        this.#caughtUpMs.clear();
        return next;
      }
    }
    return undefined;
  }

  #relocated(): Membership | undefined {
    const { roster } = this.#context;
    if (!roster.hasMoved || this.#consensus.view.role !== "leader") return undefined;
    for (const { id, name, address } of roster.members) {
      const known = roster.membership.members.find((member) => member.id === id);
      if (known === undefined || isSameAddress(known.address, address)) continue;
      const next = nextMembership(roster.membership, { kind: "update", name, address });
      if (!("code" in next) && this.#consensus.changeRefusal(next) === undefined) return next;
    }
    return undefined;
  }
}
