import { ROOT_GROUP } from "../../../core/base/ids.ts";
import type { Clock } from "../../../core/base/seams.ts";
import { SuspensionClock } from "../../../core/base/suspension-clock.ts";
import { covers, sortedGrants } from "../../../core/kv/access/grants.ts";
import {
  ownGrants,
  type Principal,
  type PrincipalTable,
  unlessExpired,
} from "../../../core/kv/access/principal.ts";
import { Principals, type ReadonlyPrincipals } from "../../../core/kv/access/principals.ts";
import { ownAlarmsOf } from "../../../core/wire/alarm.ts";
import type { NodeStatus } from "../../../core/wire/status-messages.ts";
import { type NodeView, PULSE_MS } from "../../../node/daemon/gateway-messages.ts";
import type { ResponseHeader } from "../../../system/etcd-protocol/messages.generated.ts";
import { LEADERLESS_MS, SILENT_MS } from "./limits.ts";

/** The gateway's view of its parent node. The node reports changes, and otherwise sends only heartbeats. */
export class LocalNode {
  /** Callbacks invoked for each new view. */
  readonly listeners = new Set<(view: NodeView) => void>();
  readonly #ask: () => Promise<NodeView>;
  readonly #clock: Clock;
  #view: NodeView | undefined;
  /** When the view was requested, which gives an upper bound on its age. */
  #askedMs = 0;
  #asking: Promise<NodeView> | undefined;
  #catchingUp: Promise<void> | undefined;
  #table = new Principals([]);
  /** When each principal last lost access to a key. For those of the first view, that may have been just before it. */
  #lostAccessMs: ReadonlyMap<string, number> = new Map();
  /** Both count ticks, so that a stall of the gateway itself is not attributed to the node. */
  #leaderlessMs = 0;
  #silentMs = 0;
  #hasHadLeader = false;
  #identity = { clusterId: 0n, memberId: 0n, raftTerm: 0 };

  constructor(ask: () => Promise<NodeView>, clock: Clock) {
    this.#ask = ask;
    this.#clock = new SuspensionClock(clock);
  }

  /** The latest view; undefined before the first. */
  get view(): NodeView | undefined {
    return this.#view;
  }

  /** Requests a new view from the node, or joins the pending request. There is no timeout. */
  look(): Promise<NodeView> {
    const askedMs = this.#clock.nowMs();
    this.#asking ??= this.#ask().then((view) => {
      this.#asking = undefined;
      this.#take(view, askedMs);
      return view;
    });
    return this.#asking;
  }

  tick(periodMs: number): void {
    this.#silentMs += periodMs;
    if (this.#view !== undefined && !hasLeader(this.#view.status)) this.#leaderlessMs += periodMs;
  }

  onPulse(): void {
    this.#silentMs = 0;
  }

  /** Returns a view fetched after this call. */
  async lookAgain(): Promise<NodeView> {
    await this.#asking;
    return this.look();
  }

  /** Call at startup and whenever the node reports a change. */
  catchUp(): void {
    const catchingUp = this.lookAgain().then(() => {
      if (this.#catchingUp === catchingUp) this.#catchingUp = undefined;
    });
    this.#catchingUp = catchingUp;
  }

  /** Resolves once the table reflects all reported changes. Undefined if it is already up to date. */
  get catchingUp(): Promise<void> | undefined {
    return this.#catchingUp;
  }

  /** Whether the node is unresponsive because it is frozen or still opening its storage. */
  get isSilent(): boolean {
    return this.#silentMs > PULSE_MS + SILENT_MS;
  }

  /** Whether the node's disk is full or stalled, and the others have advanced without it. */
  get isLeftBehind(): boolean {
    return this.#view?.isLeftBehind ?? false;
  }

  /** Whether a leader can confirm this node's reads. */
  get hasLeader(): boolean {
    return this.#view !== undefined && !this.isLeftBehind && hasLeader(this.#view.status);
  }

  /** Whether the node has had a leader at any time since the gateway started. */
  get hasHadLeader(): boolean {
    return this.#hasHadLeader;
  }

  /** Whether the node has reported having no leader for some time. */
  get isLeaderless(): boolean {
    return this.#leaderlessMs > LEADERLESS_MS;
  }

  /** The principals and named roles of the latest view. The object is replaced on every change. */
  get table(): ReadonlyPrincipals {
    return this.#table;
  }

  principals(): PrincipalTable {
    const sinceMs = this.#clock.nowMs() - this.#askedMs;
    const ageMs = this.#view?.principalsAgeMs;
    const timeMs = (this.#view?.status.timeMs ?? 0) + sinceMs;
    return {
      get: (id) => unlessExpired(this.#table.resolved(id), timeMs, this.#clock),
      timeMs,
      ageMs: ageMs === undefined ? undefined : ageMs + sinceMs,
      keptAccessMs: (id) => this.#clock.nowMs() - (this.#lostAccessMs.get(id) ?? Number.NEGATIVE_INFINITY),
    };
  }

  header(revision: number): ResponseHeader {
    const { clusterId, memberId, raftTerm } = this.#identity;
    return { clusterId, memberId, revision, raftTerm };
  }

  #takeTable(table: Principals): void {
    const losses = new Map<string, number>();
    for (const [id] of table.entries()) {
      const hasLost = this.#view === undefined || hasLostAccess(this.#table.resolved(id), table.resolved(id));
      const lostMs = hasLost ? this.#clock.nowMs() : this.#lostAccessMs.get(id);
      if (lostMs !== undefined) losses.set(id, lostMs);
    }
    this.#lostAccessMs = losses;
    this.#table = table;
  }

  #take(view: NodeView, askedMs: number): void {
    const { status } = view;
    if (view.principals !== undefined) this.#takeTable(new Principals(view.principals));
    this.#view = view;
    this.#askedMs = askedMs;
    this.#silentMs = 0;
    this.#hasHadLeader ||= hasLeader(status);
    if (hasLeader(status)) this.#leaderlessMs = 0;
    this.#identity = {
      clusterId: Buffer.from(status.clusterId).readBigUInt64BE(),
      memberId: BigInt(status.id),
      raftTerm: Number.parseInt(status.ballot, 10),
    };
    for (const listener of this.listeners) listener(view);
  }
}

export function hasLeader({ role, serving, leader }: NodeStatus): boolean {
  return role === "leader" ? serving : leader !== undefined;
}

export function isLearner({ status, members }: NodeView): boolean {
  return members.some((member) => member.id === status.id && member.isLearner);
}

/** Whether the node has detected that its state is corrupt. */
export function isQuarantined(status: NodeStatus): boolean {
  return ownAlarmsOf(status).some(({ kind, group }) => kind === "quarantined" && group === ROOT_GROUP);
}

function hasLostAccess(before: Principal | undefined, after: Principal | undefined): boolean {
  if (before === undefined || after === undefined) return false;
  const [had, has] = [sortedGrants(ownGrants(before)), sortedGrants(ownGrants(after))];
  // A principal may have thousands of grants, and most changes of the table leave them alone.
  return had.some((grant, index) => !covers(has.slice(index, index + 1), grant) && !covers(has, grant));
}
