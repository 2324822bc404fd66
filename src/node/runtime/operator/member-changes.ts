import { unreachable } from "../../../core/base/assert.ts";
import { type ErrorCode, type Failure, failure } from "../../../core/base/errors.ts";
import type { NodeId } from "../../../core/base/ids.ts";
import { NOBODY } from "../../../core/base/ids.ts";
import { judgeHealth } from "../../../core/health/verdict.ts";
import type { ShardMap } from "../../../core/kv/shards/map.ts";
import { groupWithoutMajority } from "../../../core/kv/shards/placement.ts";
import type { ChangeRefusal } from "../../../core/paxos/membership/change-refusal.ts";
import type { Membership } from "../../../core/paxos/membership/membership.ts";
import type { ChangeMembersRequest, MemberStep } from "../../../core/wire/member-messages.ts";
import type { ReplyBody } from "../../../core/wire/reply-messages.ts";
import type { LinkRights } from "../access/link-rights.ts";
import type { LinkSources } from "../access/link-sources.ts";
import { additionRefusal } from "../access/user-seal.ts";
import type { Group } from "../groups/group.ts";
import type { HealthChecks } from "../health/health-checks.ts";
import type { NodeKeyring } from "../keys/node-keyring.ts";
import { isAsWanted, nextMembership } from "../members/next-membership.ts";
import type { PeerDisks } from "../members/peer-disks.ts";
import type { PeerLinks } from "../members/peer-links.ts";
import type { AuditNotes } from "../replica/audit-notes.ts";
import type { GroupBase } from "../replica/context.ts";
import type { Origin, Replies } from "../replies/replies.ts";

/** The maximum number of pending requests. Further ones fail with `overloaded`. */
const WAITING_MAX = 64;
/** How long a change waits for a temporary obstacle, such as another change or a stalled voter. */
const OBSTACLE_MS_MAX = 2_000;

interface WaitingChange {
  readonly origin: Origin;
  readonly request: ChangeMembersRequest;
  /** For the audit trail. The link may have closed by the time the change starts. */
  readonly sender: { readonly who: string; readonly source: string };
  readonly deadlineMs: number;
  /** Transient obstacles do not fail the request before this time. */
  readonly obstaclesUntilMs: number;
  /** Whether the change has started. After that, only the membership shows its outcome. */
  isBegun: boolean;
  /** For a removal: what the last health check found, under the membership of that epoch. */
  checked?: { readonly epoch: number; readonly risk: string | undefined };
  isChecking?: boolean;
  audit?: "adding" | "added";
}

interface Context extends Pick<GroupBase, "clock" | "consensus" | "identity" | "roster" | "userSeal"> {
  readonly auditNotes: AuditNotes;
  readonly disks: Pick<PeerDisks, "incarnationOf">;
  readonly keyring: NodeKeyring | undefined;
  readonly peers: Pick<PeerLinks, "hasLastingKey">;
  readonly replies: Replies;
  readonly rights: LinkRights;
  readonly sources: LinkSources;
}

/**
 * Membership changes that operators have requested from this leader. Each waits until it can start, and is answered once it
 * is settled. A request carries the epoch it applies to, so retrying it on another leader is idempotent.
 */
export class MemberChanges {
  readonly #context: Context;
  readonly #group: Pick<Group, "step" | "placement">;
  readonly #groups: { readonly map: ShardMap; readonly answering: readonly NodeId[] };
  readonly #health: Pick<HealthChecks, "collect">;
  #waiting: WaitingChange[] = [];

  constructor(
    context: Context,
    group: Pick<Group, "step" | "placement">,
    groups: { readonly map: ShardMap; readonly answering: readonly NodeId[] },
    health: Pick<HealthChecks, "collect">,
  ) {
    this.#context = context;
    this.#group = group;
    this.#groups = groups;
    this.#health = health;
  }

  /** Replies with the member list, if this node is the leader. */
  tell(origin: Origin): void {
    const refusal = this.#notLeading();
    if (refusal !== undefined) return this.#refuse(origin, refusal);
    this.#context.replies.answer(origin, this.#viewOf(this.#context.roster.membership));
  }

  ask(origin: Origin, request: ChangeMembersRequest): void {
    if (this.#waiting.length >= WAITING_MAX) {
      const message = "too many membership changes are pending; try again later";
      return this.#refuse(origin, failure("overloaded", "not_applied", message));
    }
    const nowMs = this.#context.clock.nowMs();
    const deadlineMs = nowMs + request.timeoutMs;
    const obstaclesUntilMs = nowMs + Math.min(OBSTACLE_MS_MAX, request.timeoutMs / 2);
    const sender = this.#context.sources.senderAt(origin.link);
    const waiting: WaitingChange = { origin, request, sender, deadlineMs, obstaclesUntilMs, isBegun: false };
    if (!this.#settle(waiting, nowMs)) this.#waiting.push(waiting);
  }

  settle(): void {
    if (this.#waiting.length === 0) return;
    const nowMs = this.#context.clock.nowMs();
    this.#waiting = this.#waiting.filter((waiting) => !this.#settle(waiting, nowMs));
  }

  /** Returns true if the request was answered. */
  #settle(waiting: WaitingChange, nowMs: number): boolean {
    const body = this.#progress(waiting, nowMs) ?? this.#late(waiting, nowMs);
    if (body === undefined) return false;
    this.#context.replies.answer(waiting.origin, body);
    return true;
  }

  /** Returns undefined if the change has to wait. */
  #progress(waiting: WaitingChange, nowMs: number): ReplyBody | undefined {
    const { origin, request, isBegun } = waiting;
    const { roster, rights } = this.#context;
    const refused = isBegun ? undefined : rights.refusal(origin.link, request);
    if (refused !== undefined) return asBody(refused, false);
    const { step, epoch } = request;
    const notLeading = this.#notLeading();
    // The current leader can report the outcome when the request is retried there.
    if (notLeading !== undefined) return asBody(notLeading, isBegun);
    const current = roster.membership;
    if (isAsWanted(current, step) && this.#isMeant(current, request)) {
      // A lagging voter can delay settling for a long time. A non-voting member need not wait for that.
      const isDone = roster.isSettled || (step.kind === "add" && nowMs >= waiting.obstaclesUntilMs);
      return isDone ? this.#viewFor(step, current) : undefined;
    }
    if (epoch !== 0 && current.epoch !== epoch) return asBody(changedSince(epoch, current.epoch), false);
    const next = nextMembership(current, step);
    if ("code" in next) return asBody(next, false);
    return step.kind === "remove" && !isBegun
      ? this.#remove(waiting, next, nowMs)
      : this.#begin(waiting, next, nowMs);
  }

  /** A check that does not end in time is no obstacle, because a removal may be urgent. */
  #remove(waiting: WaitingChange, next: Membership, nowMs: number): ReplyBody | undefined {
    const { name } = waiting.request.step;
    const { roster, consensus } = this.#context;
    const checked = waiting.checked?.epoch === roster.membership.epoch ? waiting.checked : undefined;
    // Paxos refuses a root group without a quorum by itself, with a message that scripts know.
    const risk = consensus.changeRefusal(next) === "no-quorum" ? undefined : checked?.risk;
    const obstacle = this.#lostMajority(name) ?? risk;
    const needsCheck =
      checked === undefined && this.#groups.answering.includes(roster.idNamed(name) ?? NOBODY);
    if (nowMs < waiting.obstaclesUntilMs && (needsCheck || obstacle !== undefined))
      return this.#check(waiting);
    if (obstacle === undefined) return this.#begin(waiting, next, nowMs);
    return asBody(failure("unsafe", "not_applied", obstacle), false);
  }

  #check(waiting: WaitingChange): undefined {
    if (waiting.isChecking) return;
    const { name } = waiting.request.step;
    const { epoch } = this.#context.roster.membership;
    waiting.isChecking = true;
    this.#health.collect((facts) => {
      const risk = facts && judgeHealth(facts).riskOfRemoving(name);
      const advice = "kvadm doctor shows what to fix first";
      waiting.checked = { epoch, risk: risk && `without ${name}, writes would stop: ${risk}; ${advice}` };
      waiting.isChecking = false;
    });
  }

  /**
   * The health verdict decides whether service continues. This guards the data of a group that is already down, where the verdict
   * allows any repair: without a majority, only `kvadm group recover` could move its shards, and that may lose writes.
   */
  #lostMajority(name: string): string | undefined {
    const { roster } = this.#context;
    const { map, answering } = this.#groups;
    const leaving = roster.idNamed(name) ?? NOBODY;
    const staying = roster.members
      .map(({ id }) => id)
      .filter((id) => id !== leaving && answering.includes(id));
    const group = groupWithoutMajority(
      { ...map, groups: map.groups.filter(({ members }) => members.includes(leaving)) },
      staying,
    );
    return (
      group &&
      `without ${name}, no majority of group ${group.id} is reachable: start its other members, or wait until its shards have moved ` +
        `(kvadm shard ls); if its members are permanently lost, run kvadm group recover ${group.id} first`
    );
  }

  /** Whether the current membership results from this request rather than conflicting with it. */
  #isMeant(current: Membership, { epoch, step }: ChangeMembersRequest): boolean {
    return step.kind !== "remove" || (epoch !== 0 && current.epoch !== epoch);
  }

  #begin(waiting: WaitingChange, next: Membership, nowMs: number): ReplyBody | undefined {
    const { request, isBegun, obstaclesUntilMs } = waiting;
    const { consensus } = this.#context;
    const refusal = consensus.changeRefusal(next);
    if (refusal === "removes-leader") return this.#handOver(request, next);
    if (refusal !== undefined) {
      const isUnderWay = isBegun && (refusal === "busy" || refusal === "unsettled");
      if (isUnderWay || (passes(refusal) && nowMs < obstaclesUntilMs)) return undefined;
      return asBody(refusalOf(refusal, next, request), false);
    }
    const { kind, name } = request.step;
    if (kind === "promote" && this.#isShutOut(name)) return asBody(endingKeyRefusal(name), isBegun);
    const sealed = kind === "add" && this.#context.userSeal && additionRefusal(this.#context.userSeal);
    if (sealed) return asBody(sealed, isBegun);
    if (request.dryRun) return this.#viewOf(next);
    if (waiting.audit !== "added") return this.#audit(waiting, next);
    this.#group.step({ kind: "change", membership: next });
    waiting.isBegun = true;
    return undefined;
  }

  /** The change may still be dropped, or be completed by another leader that does not know the sender. */
  #audit(waiting: WaitingChange, next: Membership): undefined {
    if (waiting.audit !== undefined) return;
    waiting.audit = "adding";
    const { step } = waiting.request;
    const detail = `began to ${stepText(step)} (epoch ${next.epoch})`;
    const fact = step.kind === "remove" ? ({ kind: "member-removal", name: step.name } as const) : undefined;
    this.#context.auditNotes.addBefore({ ...waiting.sender, what: "member", detail, fact }, () => {
      waiting.audit = "added";
    });
  }

  /** A leader that is being removed transfers leadership first, and its successor makes the change. */
  #handOver({ dryRun, step }: ChangeMembersRequest, next: Membership): ReplyBody {
    if (dryRun) return this.#viewOf(next);
    this.#group.placement.handOver(undefined, "failover");
    const message = `${step.name} is the leader, and must transfer leadership before it is removed`;
    return asBody(failure("not_leader", "not_applied", message), false);
  }

  #late({ request, deadlineMs, isBegun }: WaitingChange, nowMs: number): ReplyBody | undefined {
    if (nowMs < deadlineMs) return undefined;
    const message = isBegun
      ? `the change to ${request.step.name} is still in progress: kvadm member ls shows its progress`
      : "the membership change timed out; try again";
    return asBody(failure("timeout", "not_applied", message), isBegun);
  }

  #notLeading(): Failure | undefined {
    const { role, serving } = this.#context.consensus.view;
    if (role !== "leader") {
      return failure("not_leader", "not_applied", "this node is not the leader; ask the leader");
    }
    return serving
      ? undefined
      : failure("no_leader", "not_applied", "the new leader is not ready yet; try again");
  }

  /** The reply to a step. After `add` or `update` it includes the keys for making the node's data directory. */
  #viewFor(step: MemberStep, membership: Membership): ReplyBody {
    const { keyring: keys, disks } = this.#context;
    const view = this.#viewOf(membership);
    if (keys === undefined || (step.kind !== "add" && step.kind !== "update")) return view;
    const members = membership.members.map((member) => {
      const key = member.key ?? keys.memberKeys?.get(member.id);
      // The disk id shows that the node has already run, so a repeated `add` must keep its key.
      const incarnation = step.kind === "add" && member.name === step.name && disks.incarnationOf(member.id);
      return { ...member, ...(key && { key }), ...(incarnation && { incarnation }) };
    });
    const { clusterKeys } = keys;
    const shutOut = step.kind === "add" && this.#isShutOut(step.name);
    return {
      ...view,
      view: {
        ...view.view,
        membership: { ...membership, members },
        clusterKeys,
        ...(shutOut && { shutOut }),
      },
    };
  }

  #isShutOut(name: string): boolean {
    const { peers, roster } = this.#context;
    return !peers.hasLastingKey(roster.idNamed(name) ?? NOBODY);
  }

  #viewOf(membership: Membership): Extract<ReplyBody, { kind: "members" }> {
    const { identity, roster } = this.#context;
    const { clusterId, genesis } = identity;
    const settled = roster.isSettled && membership === roster.membership;
    return { kind: "members", view: { clusterId, genesis, membership, settled } };
  }

  #refuse(origin: Origin, reason: Failure): void {
    this.#context.replies.refuse(origin, reason);
  }
}

function stepText(step: MemberStep): string {
  const at = "address" in step && step.address ? ` at ${step.address.host}:${step.address.port}` : "";
  switch (step.kind) {
    case "add":
      return `add ${step.name}${at}${step.vote ? "" : " as a learner"}`;
    case "promote":
      return `promote ${step.name}`;
    case "remove":
      return `remove ${step.name}`;
    case "update":
      return `update ${step.name}${at}${step.key === undefined ? "" : " with a new key"}`;
    default:
      return unreachable(step);
  }
}

function asBody(reason: Failure, isBegun: boolean): ReplyBody {
  return { kind: "failure", failure: isBegun ? { ...reason, outcome: "unknown" } : reason };
}

function endingKeyRefusal(name: string): Failure {
  const message =
    `${name} is not connected with its current key, so its peers would soon reject it: ` +
    "restart it with its newest node file; after kvadm member rotate-key, wait 30 seconds";
  return failure("unsafe", "not_applied", message);
}

function changedSince(seen: number, now: number): Failure {
  const message = `the membership was changed concurrently (epoch ${now}, not ${seen}): review it and try again`;
  return failure("condition_failed", "not_applied", message);
}

/** Whether the obstacle may be transient. */
function passes(refusal: ChangeRefusal): boolean {
  switch (refusal) {
    case "not-serving":
    case "busy":
    case "unsettled":
    case "no-quorum":
    case "behind":
      return true;
    case "no-step":
    case "removes-leader":
      return false;
    default:
      return unreachable(refusal);
  }
}

function refusalOf(refusal: ChangeRefusal, next: Membership, { step }: ChangeMembersRequest): Failure {
  const refused = (code: ErrorCode, message: string): Failure => failure(code, "not_applied", message);
  switch (refusal) {
    case "not-serving":
      return refused("no_leader", "the new leader is not ready yet; try again");
    case "busy":
      return refused(
        "unavailable",
        "another membership change or a leadership transfer is in progress; try again",
      );
    case "unsettled":
      return refused(
        "unavailable",
        "another membership change is in progress until a majority of the voters has caught up with it; kvadm status shows their progress",
      );
    case "behind":
      return refused(
        "unsafe",
        `${step.name} has not caught up, or is not responding: as a voter it would slow down the cluster; kvadm status shows its progress`,
      );
    case "no-quorum": {
      const voters = next.members.filter(({ role }) => role === "voter");
      const names = voters.map(({ name }) => name).join(", ");
      return refused(
        "unsafe",
        `no majority of the resulting voters (${names}) is reachable: the change would stop the cluster; a member whose disk is full or stalled does not count`,
      );
    }
    case "no-step":
    case "removes-leader":
      return refused("unavailable", "this membership change is not possible right now; try again");
    default:
      return unreachable(refusal);
  }
}
