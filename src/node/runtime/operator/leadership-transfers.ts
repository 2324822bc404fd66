import { failure } from "../../../core/base/errors.ts";
import { type Ballot, NOBODY, ROOT_GROUP } from "../../../core/base/ids.ts";
import type { Request } from "../../../core/wire/request-messages.ts";
import type { Group } from "../groups/group.ts";
import type { GroupBase } from "../replica/context.ts";
import type { Origin, Replies } from "../replies/replies.ts";

/** An operator request that is waiting for a new leader. */
interface WaitingOperator {
  readonly origin: Origin;
  readonly deadlineMs: number;
  /** The outgoing leader's ballot. */
  readonly ballot: Ballot;
  /** Whether the next leader may be this node. */
  readonly mayBeSelf: boolean;
}

interface Context extends Pick<GroupBase, "clock" | "name" | "roster"> {
  readonly replies: Replies;
}

/** Leadership transfer requests, which are answered once there is a new leader. */
export class LeadershipTransfers {
  readonly #context: Context;
  readonly #group: Pick<Group, "id" | "voters" | "consensus" | "step" | "placement">;
  #waiting: WaitingOperator[] = [];

  constructor(context: Context, group: Pick<Group, "id" | "voters" | "consensus" | "step" | "placement">) {
    this.#context = context;
    this.#group = group;
  }

  get isWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  /** Transfers leadership to the given member, or to the best follower. */
  begin(origin: Origin, { to, timeoutMs }: Extract<Request, { kind: "hand-over" }>): void {
    const { name, roster, replies } = this.#context;
    const group = this.#group;
    if (group.consensus.view.role !== "leader") {
      const message = "this node is not the leader; ask the leader";
      return replies.refuse(origin, failure("not_leader", "not_applied", message));
    }
    const target = to === "" ? undefined : roster.idNamed(to);
    if (to !== "" && target === undefined) return this.#refuse(origin, `no member is named ${to}`);
    if (target !== undefined && !group.voters.includes(to)) {
      const why = group.id === ROOT_GROUP ? "is a learner" : `is not a member of group ${group.id}`;
      return this.#refuse(origin, `${to} ${why}: only a voter can become the leader`);
    }
    if (to === name) {
      group.placement.onNamed();
      return replies.answer(origin, { kind: "handed-over", to });
    }
    if (target !== undefined && group.consensus.mustStepAside(target))
      return this.#refuse(
        origin,
        `${to} cannot become the leader while its disk is nearly full or stalled; see kvadm status, or choose another member`,
      );
    this.#await(origin, timeoutMs, false);
    group.placement.handOver(target, target === undefined ? "failover" : "named");
  }

  /** Makes this node campaign for leadership when no leader responds. */
  stand(origin: Origin, timeoutMs: number): void {
    const { name, replies } = this.#context;
    if (this.#group.consensus.view.serving) return replies.answer(origin, { kind: "handed-over", to: name });
    if (!this.#group.voters.includes(name))
      return this.#refuse(origin, `${name} is not a voter, so it cannot become the leader`);
    this.#await(origin, timeoutMs, true);
    this.#group.step({ kind: "stand" });
  }

  /** Answers the requests that have completed or timed out. */
  settle(): void {
    if (this.#waiting.length === 0) return;
    const { clock, roster, replies } = this.#context;
    const nowMs = clock.nowMs();
    const { view } = this.#group.consensus;
    const leadsSelf = view.role === "leader";
    const isLed = leadsSelf ? view.serving : view.leader !== NOBODY;
    this.#waiting = this.#waiting.filter(({ origin, deadlineMs, ballot, mayBeSelf }) => {
      if (isLed && view.ballot > ballot && (mayBeSelf || !leadsSelf)) {
        replies.answer(origin, { kind: "handed-over", to: roster.nameOf(view.leader) });
      } else if (nowMs >= deadlineMs) {
        const message = "the leadership transfer timed out";
        replies.refuse(origin, failure("timeout", "unknown", message));
      } else return true;
      return false;
    });
  }

  #await(origin: Origin, timeoutMs: number, mayBeSelf: boolean): void {
    const { clock } = this.#context;
    const { ballot } = this.#group.consensus.view;
    this.#waiting.push({ origin, deadlineMs: clock.nowMs() + timeoutMs, ballot, mayBeSelf });
  }

  #refuse(origin: Origin, message: string): void {
    this.#context.replies.refuse(origin, failure("bad_request", "not_applied", message));
  }
}
