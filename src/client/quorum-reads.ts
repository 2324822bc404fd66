import type { Slot } from "../base/ids.ts";
import { TICK_MS } from "../base/limits.ts";
import type { Address, Clock } from "../base/seams.ts";
import type { Standing } from "../wire/reply-messages.ts";
import type { CallOptions } from "./call.ts";
import type { Directory } from "./directory.ts";
import type { Target } from "./target.ts";

/** A link to a follower pays for a client that makes this many gets within `OFTEN_MS`. */
export const GETS_MIN = 16;
const OFTEN_MS = 2_000;
/** After a refusal or a failed round, gets are left to the leader for this long. */
export const PAUSE_MS = 1_000;
/** About the time after which a silent leader's reads go elsewhere. */
const PING_MS = 400;
const LEADER: Target = { kind: "leader" };

export interface QuorumReadsDeps {
  readonly clock: Pick<Clock, "nowMs">;
  readonly directory: Pick<Directory, "leader" | "nodes" | "shards">;
  readonly start: (call: CallOptions) => void;
}

/** One question to the leader and a follower, for the gets that began before it. */
export class Round {
  /** Undefined once the round has ended. */
  #waiting: (() => void)[] | undefined = [];
  #index: Slot | undefined;

  get hasEnded(): boolean {
    return this.#waiting === undefined;
  }

  /** Whether the round has shown that a state with this watermark is fresh. */
  confirms(applied: Slot): boolean {
    return this.#index !== undefined && applied >= this.#index;
  }

  /** Call only before the end. */
  onEnd(action: () => void): void {
    this.#waiting?.push(action);
  }

  /** Only the first call counts. `index` undefined: there is no quorum. */
  end(index: Slot | undefined): void {
    const waiting = this.#waiting;
    if (waiting === undefined) return;
    [this.#waiting, this.#index] = [undefined, index];
    for (const action of waiting) action();
  }
}

/**
 * Gets a read index in the same round trip as the value, by asking the leader and a follower at once. A stale read that
 * has reached this index is linearizable. `docs/PROTOCOL.md`, *Reads*, says why.
 */
export class QuorumReads {
  readonly #deps: QuorumReadsDeps;
  /** Undefined while gets are left to the leader. */
  #follower: Target | undefined;
  /** Its question has not left yet. */
  #open: Round | undefined;
  /** When to give up on the follower, for each round that the leader has answered. */
  readonly #deadlines = new Map<Round, number>();
  #gets = 0;
  #countedMs = Number.NEGATIVE_INFINITY;
  #pausedUntilMs = 0;
  #trials = 0;

  constructor(deps: QuorumReadsDeps) {
    this.#deps = deps;
  }

  /** Call when a linearizable get begins. Undefined when it has to ask the leader in the ordinary way. */
  join(): Round | undefined {
    if (this.#follower === undefined) return void this.#count();
    this.#open ??= new Round();
    return this.#open;
  }

  /** Call when the index did not come, or the value was older. */
  pause(): void {
    this.#follower = undefined;
    this.#pausedUntilMs = this.#deps.clock.nowMs() + PAUSE_MS;
  }

  /** Call before the requests of a turn leave. A get that begins later must not share this question. */
  ask(): void {
    const [round, follower] = [this.#open, this.#follower];
    if (round === undefined) return;
    this.#open = undefined;
    if (follower === undefined) return round.end(undefined);
    const { clock } = this.#deps;
    const askedMs = clock.nowMs();
    const answers: { leader?: Standing; follower?: Standing } = {};
    const note = (role: keyof typeof answers, standing: Standing | undefined): void => {
      if (standing === undefined) return this.#end(round, undefined);
      answers[role] = standing;
      if (answers.leader === undefined || round.hasEnded) return;
      if (answers.follower !== undefined) return this.#end(round, indexOf(answers.leader, answers.follower));
      // A stalled follower must not cost much more than the second round trip that it saves.
      this.#deadlines.set(round, 2 * clock.nowMs() - askedMs + TICK_MS);
    };
    this.#ping(LEADER, (standing) => note("leader", standing));
    this.#ping(follower, (standing) => note("follower", standing));
  }

  tick(nowMs: number): void {
    for (const [round, deadlineMs] of this.#deadlines) if (nowMs >= deadlineMs) this.#end(round, undefined);
  }

  #end(round: Round, index: Slot | undefined): void {
    this.#deadlines.delete(round);
    round.end(index);
  }

  #count(): void {
    if (++this.#gets < GETS_MIN) return;
    const nowMs = this.#deps.clock.nowMs();
    const isOften = nowMs - this.#countedMs < OFTEN_MS;
    [this.#gets, this.#countedMs] = [0, nowMs];
    // Only home's replies say how far they have applied.
    const isSharded = this.#deps.directory.shards.map.prefixes.length > 0;
    if (isOften && !isSharded && nowMs >= this.#pausedUntilMs) this.#try();
  }

  /** No get waits for a trial. The leader comes first, so that a refused client opens no further link. */
  #try(): void {
    this.pause();
    this.#ping(LEADER, (leader) => {
      const address = this.#nextFollower();
      if (leader?.index === undefined || address === undefined) return;
      const target: Target = { kind: "node", address };
      this.#ping(target, (follower) => {
        if (follower !== undefined && indexOf(leader, follower) !== undefined) this.#follower = target;
      });
    });
  }

  #nextFollower(): Address | undefined {
    const { directory } = this.#deps;
    const others = [...directory.nodes()].filter((node) => node !== directory.leader);
    return others[this.#trials++ % others.length]?.address;
  }

  #ping(target: Target, done: (standing: Standing | undefined) => void): void {
    this.#deps.start({
      target,
      changes: false,
      timeoutMs: PING_MS,
      giveUpMs: this.#deps.clock.nowMs() + PING_MS,
      request: (id) => ({ kind: "ping", id, wantsStanding: true }),
      settle: ({ body }) => done(body.kind === "pong" ? body.standing : undefined),
      fail: () => done(undefined),
    });
  }
}

/** The leader's index, if the other one follows it in the same membership (I28). */
function indexOf(leader: Standing, follower: Standing): Slot | undefined {
  const isQuorum =
    follower.index === undefined && follower.ballot === leader.ballot && follower.epoch === leader.epoch;
  return isQuorum ? leader.index : undefined;
}
