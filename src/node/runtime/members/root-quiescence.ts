import type { NodeId } from "../../../core/base/ids.ts";
import { HEARTBEAT_MS, HEARTBEAT_MS_MAX } from "../../../core/base/limits.ts";
import type { HeartbeatMessage, Message } from "../../../core/paxos/messages.ts";
import type { Received } from "../../../core/wire/members/received.ts";
import type { Log } from "../base/log.ts";
import type { Roster } from "../base/roster.ts";
import type { PausingClock } from "../replica/pausing-clock.ts";

/** The heartbeat interval of a quiescent cluster. */
export const QUIESCENT_HEARTBEAT_MS = 1_000;
/** A member agrees to quiesce after being idle for this long. */
const QUIET_MS = 3_000;

/**
 * Reduces the root group's heartbeat rate while all members are idle. Followers signal agreement in their
 * acknowledgments. The leader then offers quiescence with each heartbeat, and all pause the protocol's clock until the
 * next one is due. The leader pauses last, when all have answered the offer, so a lost heartbeat starts no election.
 */
export class RootQuiescence {
  readonly #clock: PausingClock;
  readonly #roster: Pick<Roster, "members">;
  readonly #log: Log;
  #quietSinceMs: number | undefined;
  #agrees = false;
  /** The leader's last heartbeat, and the followers that agreed to quiesce in response. */
  #beat:
    | { readonly message: HeartbeatMessage; readonly isOffer: boolean; readonly agreed: Set<NodeId> }
    | undefined;

  constructor(clock: PausingClock, roster: Pick<Roster, "members">, log: Log) {
    this.#log = log;
    this.#clock = clock;
    this.#roster = roster;
  }

  /** The extra delay before the next heartbeat, or 0 if this node is active. */
  get leftMs(): number {
    return this.#clock.leftMs;
  }

  /** Call on any activity. Returns true if this ends quiescence, in which case the other members must be woken. */
  end(): boolean {
    this.#quietSinceMs = undefined;
    if (!this.#agrees) return false;
    const { isPaused } = this.#clock;
    this.#agrees = false;
    this.#beat = undefined;
    this.#clock.resume();
    return isPaused;
  }

  /** Call on each idle tick. */
  onQuiet(): void {
    const nowMs = this.#clock.nowMs();
    this.#quietSinceMs ??= nowMs;
    this.#agrees = nowMs - this.#quietSinceMs >= QUIET_MS;
    if (this.#agrees && this.#roster.members.length === 1 && !this.#clock.isPaused)
      this.#pause(HEARTBEAT_MS_MAX);
  }

  /** Call for each outgoing message. Returns true if it offers or accepts quiescence. */
  onSent(message: Message): boolean {
    if (!this.#agrees || message.kind !== "heartbeat") return this.#agrees;
    this.#beat = { message, isOffer: this.#isUnanimous(), agreed: new Set() };
    return this.#beat.isOffer;
  }

  onReceived(from: NodeId, { message, rests }: Received): void {
    if (!this.#agrees) return;
    if (message.kind === "heartbeat") return rests ? this.#pause(message.periodMs) : this.#clock.resume();
    if (message.kind !== "heartbeat-ack" || !rests || message.round !== this.#beat?.message.round) return;
    if (message.ballot !== this.#beat.message.ballot || this.#beat.agreed.has(from)) return;
    this.#beat.agreed.add(from);
    if (!this.#beat.isOffer || !this.#isUnanimous()) return;
    // The debugger would otherwise mistake the leader's silence for a pause of its process.
    this.#log("debug", "rests", {});
    this.#pause(this.#beat.message.periodMs);
  }

  #isUnanimous(): boolean {
    return this.#beat?.agreed.size === this.#roster.members.length - 1;
  }

  #pause(periodMs = HEARTBEAT_MS): void {
    this.#clock.pause(QUIESCENT_HEARTBEAT_MS - periodMs);
  }
}
