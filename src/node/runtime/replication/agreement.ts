import type { NodeId } from "../../../core/base/ids.ts";
import { formatStateHash } from "../../../core/kv/state-hash.ts";
import type { Notice } from "../../../core/paxos/effects.ts";
import type { Message } from "../../../core/paxos/messages.ts";
import type { StatePoint } from "../../../core/wire/members/received.ts";
import type { GroupBase } from "../replica/context.ts";

/**
 * The minimum time between leadership transfers by a leader whose state differs from most voters'. Without it,
 * leadership would rotate endlessly when all states differ.
 */
const HAND_OVER_MS = 60_000;

type Context = Pick<
  GroupBase,
  "alarms" | "group" | "groupRoster" | "log" | "marks" | "quarantine" | "self" | "state"
>;

/**
 * Verifies that all members derive the same state from the same slots. Followers send their state hash in heartbeat
 * acknowledgments, and the leader's heartbeats report the last slot at which a majority matches its own hash. A member with a
 * different hash at that slot takes itself out of service, since it would serve clients and snapshots from a corrupt state.
 * It keeps voting, because votes depend only on the log, which is intact.
 *
 * If the logs themselves differ, a majority proves nothing: the one member that differs may hold the only copy of an
 * acknowledged write. That member is set aside. It preserves its log and state, and takes no part in the group.
 */
export class Agreement {
  readonly #context: Context;
  /** Per member, the last watermarks at which its hash matched and differed from this node's. */
  readonly #equal = new Map<NodeId, number>();
  readonly #differing = new Map<NodeId, number>();
  /** The members whose logs have diverged from this leader's. */
  readonly #disagreeing = new Set<NodeId>();
  #isSetAside = false;
  #handedOverMs = Number.NEGATIVE_INFINITY;

  constructor(context: Context) {
    this.#context = context;
    const reason = context.marks?.disagreementOf(context.group);
    if (reason !== undefined) this.#setAside(reason);
  }

  get isSetAside(): boolean {
    return this.#isSetAside;
  }

  onDisagreement({ member, below, isLeader }: Extract<Notice, { kind: "disagreement" }>): void {
    const { self, group, marks, log, groupRoster, alarms } = this.#context;
    const names = `${groupRoster.nameOf(self)} and ${groupRoster.nameOf(member)}`;
    const reason = `${names} hold different values in a chosen slot below ${below}`;
    if (isLeader) {
      marks?.markDisagreement(group, reason);
      log("error", "set_aside", { group, reason });
      return this.#setAside(reason);
    }
    if (this.#disagreeing.has(member)) return;
    this.#disagreeing.add(member);
    alarms.raise("disagreement", disagreementText(reason), `log of ${member}`);
  }

  /** Clears the alarms about removed members. */
  onMembership(members: readonly { readonly id: NodeId }[]): void {
    for (const member of this.#disagreeing) {
      if (members.some(({ id }) => id === member)) continue;
      this.#disagreeing.delete(member);
      this.#context.alarms.clear("disagreement", `log of ${member}`);
    }
  }

  /** The hash to attach to a message of this kind, if any. */
  toTell(kind: Message["kind"]): StatePoint | undefined {
    if (kind === "heartbeat") return this.agreed;
    return kind === "heartbeat-ack" ? this.own : undefined;
  }

  /** Handles a received hash. Returns true if most voters differ from this leader, which must then transfer leadership. */
  onHeard(from: NodeId, kind: Message["kind"], point: StatePoint, nowMs: number): boolean {
    if (kind !== "heartbeat") return this.onTold(from, point, nowMs);
    this.onAgreed(point);
    return false;
  }

  /** The hash that a follower reports to the leader. Undefined if nothing has been applied or there is no state. */
  get own(): StatePoint | undefined {
    const { watermark, last } = this.#context.state.hashes;
    return watermark > 1 ? { at: watermark, hash: last } : undefined;
  }

  /** The latest point at which a majority of voters is known to match the leader's state. */
  get agreed(): StatePoint | undefined {
    const { self, state } = this.#context;
    const { hashes } = state;
    const reached: number[] = [];
    for (const { id, role } of this.#context.groupRoster.members) {
      if (role === "voter") reached.push(id === self ? hashes.watermark : (this.#equal.get(id) ?? 0));
    }
    const at = reached.sort((left, right) => right - left)[Math.floor(reached.length / 2)] ?? 0;
    const point = at > 1 ? hashes.at(at as StatePoint["at"]) : undefined;
    return point && { at: at as StatePoint["at"], hash: point.hash };
  }

  /** Handles a follower's hash. Returns true if this leader must transfer leadership. */
  onTold(from: NodeId, { at, hash }: StatePoint, nowMs: number): boolean {
    const own = this.#context.state.hashes.at(at);
    if (own === undefined || this.#disagreeing.has(from)) return false;
    const subject = `state of ${this.#context.groupRoster.nameOf(from)}`;
    if (own.hash === hash) {
      this.#equal.set(from, at);
      if (this.#differing.delete(from)) this.#context.alarms.clear("state_differs", subject);
      return false;
    }
    this.#differing.set(from, at);
    const text = `the ${subject} differs from this leader's, which has applied the same slots: kvadm check`;
    this.#context.alarms.raise("state_differs", text, subject);
    if (!this.#isOutvoted() || nowMs - this.#handedOverMs < HAND_OVER_MS) return false;
    this.#handedOverMs = nowMs;
    return true;
  }

  /** Handles the majority's hash, as reported by the leader. */
  onAgreed({ at, hash }: StatePoint): void {
    const own = this.#context.state.hashes.at(at);
    if (own === undefined || own.hash === hash) return;
    const hashes = `${formatStateHash(own.hash)} instead of ${formatStateHash(hash)}`;
    this.#context.quarantine(
      `the state differs from the majority's before slot ${at}: its hash is ${hashes}`,
      this.#context.group,
    );
  }

  #setAside(reason: string): void {
    this.#isSetAside = true;
    this.#context.alarms.raise(
      "disagreement",
      disagreementText(`${reason}, so this node has stopped voting and replicating`),
    );
  }

  #voters(): readonly NodeId[] {
    return this.#context.groupRoster.members.filter(({ role }) => role === "voter").map(({ id }) => id);
  }

  /** Whether the state of most voters differs from this leader's. */
  #isOutvoted(): boolean {
    const voters = this.#voters();
    const differing = voters.filter((voter) => this.#differing.has(voter));
    return 2 * differing.length > voters.length;
  }
}

function disagreementText(reason: string): string {
  return `disagreement: ${reason}; each may have writes that the other lacks, so save both before you change anything: kvadm doctor`;
}
