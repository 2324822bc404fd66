import { hasRule } from "../../../core/base/cluster-version.ts";
import type { Ballot } from "../../../core/base/ids.ts";
import type { Clock } from "../../../core/base/seams.ts";
import type { Request } from "../../../core/wire/request-messages.ts";
import type { AnswerObserver } from "../base/node-recorder.ts";
import type { ClusterClock } from "../replica/cluster-clock.ts";
import type { Group } from "./group.ts";

/** The bound loosens with its age, because the leader's clock may run 1 % slow. */
const RENEWAL_MS = 5_000;
/** A slower round trip, as across a pause, gives a loose bound, and is repeated sooner. */
const ROUND_TRIP_MS = 500;
const RETRY_MS = 20;

type Root = Pick<Group, "consensus" | "state">;

/**
 * The latest time that the root group's clock can show. A heartbeat gives only the earliest, because it may have been delayed, and a
 * TTL that counted from there would end early. The leader's answer to a request was read after that request was sent, so it bounds
 * the time from above.
 */
export class RootTimeBound {
  readonly #time: ClusterClock;
  readonly #root: Root;
  readonly #clock: Clock;
  #sample: { readonly ballot: Ballot; readonly timeMs: number; readonly askedMs: number } | undefined;
  #dueMs = Number.NEGATIVE_INFINITY;
  #askedBallot: Ballot | undefined;

  constructor(time: ClusterClock, root: Root, clock: Clock) {
    this.#time = time;
    this.#root = root;
    this.#clock = clock;
  }

  /** How far this node's time may be behind the root group's. Undefined until the leader whose clock it follows has answered. */
  get lagMs(): number | undefined {
    if (!this.#isNeeded()) return 0;
    if (this.#sample?.ballot !== this.#time.ballot) return undefined;
    const { timeMs, askedMs } = this.#sample;
    return Math.max(0, Math.ceil(timeMs + this.#clock.nowMs() - askedMs) - this.#time.timeMs);
  }

  #isNeeded(): boolean {
    return !this.#time.isLeading && hasRule(this.#root.state.machine.clusterVersion, "bounded-ttl-start");
  }

  /** Call at each tick while there are other groups. */
  renew(router: { askLeader(request: Request, onAnswer: AnswerObserver): void }): void {
    const askedMs = this.#clock.nowMs();
    const { ballot } = this.#root.consensus.view;
    if (!this.#isNeeded() || (askedMs < this.#dueMs && ballot === this.#askedBallot)) return;
    [this.#dueMs, this.#askedBallot] = [askedMs + ROUND_TRIP_MS, ballot];
    router.askLeader({ kind: "ping", id: 0 }, (body) => {
      const nowMs = this.#clock.nowMs();
      if (ballot !== this.#askedBallot || askedMs < (this.#sample?.askedMs ?? askedMs)) return;
      if (body.kind !== "pong" || body.timeMs === undefined) this.#dueMs = nowMs + RETRY_MS;
      else {
        this.#sample = { ballot, timeMs: body.timeMs, askedMs };
        if (nowMs - askedMs < ROUND_TRIP_MS) this.#dueMs = askedMs + RENEWAL_MS;
      }
    });
  }
}
