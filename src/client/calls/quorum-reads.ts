import type { Slot } from "../../base/ids.ts";
import type { Clock } from "../../base/seams.ts";
import type { ReadVote } from "../../wire/reply-messages.ts";
import type { CallOptions } from "./call.ts";
import type { Directory } from "./directory.ts";
import type { Target } from "./target.ts";

/** A link to a follower pays for a client that makes this many gets within `OFTEN_MS`. */
export const GETS_MIN = 16;
const OFTEN_MS = 2_000;
/** After a failed round or trial, gets are left to the leader for this long. Each further failed trial doubles it. */
export const PAUSE_MS = 1_000;
export const PAUSE_MS_MAX = 16_000;
/** With more requests under way, the leader's rounds overlap with the client's work, while a question waits for the turn's end. */
export const UNDER_WAY_MAX = 96;
/** About the time after which a silent leader's reads go elsewhere. */
const PING_MS = 400;
const LEADER: Target = { kind: "leader" };

export interface QuorumReadsDeps {
  readonly clock: Pick<Clock, "nowMs">;
  readonly directory: Pick<Directory, "leader" | "others" | "shards">;
  readonly start: (call: CallOptions) => void;
}

/** One question to the leader and a follower, for the gets that began before it. */
export class Round {
  readonly openedMs: number;
  /** When it ends without a quorum. */
  giveUpMs = Number.POSITIVE_INFINITY;
  /** Undefined once the round has ended. */
  #waiting: (() => void)[] | undefined = [];
  #index: Slot | undefined;

  constructor(nowMs: number) {
    this.openedMs = nowMs;
  }

  get hasEnded(): boolean {
    return this.#waiting === undefined;
  }

  get hasIndex(): boolean {
    return this.#index !== undefined;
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
 * has reached this index is linearizable. `docs/internals/PROTOCOL.md`, *Reads*, says why.
 */
export class QuorumReads {
  readonly #deps: QuorumReadsDeps;
  /** Undefined while gets are left to the leader. */
  #follower: Target | undefined;
  /** Its question has not left yet. */
  #open: Round | undefined;
  /** The rounds for which a value waits. */
  readonly #awaited = new Set<Round>();
  /** A round that was given up, and whose answers are still due. Gets do not wait for those nodes meanwhile. */
  #late: Round | undefined;
  #gets = 0;
  #countedMs = Number.NEGATIVE_INFINITY;
  #pauseMs = PAUSE_MS;
  #pausedUntilMs = 0;
  #trials = 0;

  constructor(deps: QuorumReadsDeps) {
    this.#deps = deps;
  }

  /** Call when a linearizable get begins. Undefined when it has to ask the leader in the ordinary way. */
  join(): Round | undefined {
    if (++this.#gets === GETS_MIN) this.#review();
    if (this.#follower === undefined || this.#late !== undefined) return undefined;
    this.#open ??= new Round(this.#deps.clock.nowMs());
    return this.#open;
  }

  /** Call when a value has come before the end of its round. `onEnd` runs by `giveUpMs` at the latest. */
  waitFor(round: Round, giveUpMs: number, onEnd: () => void): void {
    // A stalled node must not cost much more than the second round trip that it saves.
    const patientMs = 2 * this.#deps.clock.nowMs() - round.openedMs;
    round.giveUpMs = Math.min(round.giveUpMs, patientMs, giveUpMs);
    round.onEnd(onEnd);
    this.#awaited.add(round);
  }

  /** Leaves gets to the leader for a while. Call when a value was older than the index of its round. */
  pause(): void {
    this.#follower = undefined;
    this.#pausedUntilMs = this.#deps.clock.nowMs() + this.#pauseMs;
  }

  /** Call before the requests of a turn leave. A get that begins later must not share this question. */
  ask(): void {
    const [round, follower] = [this.#open, this.#follower];
    if (round === undefined) return;
    this.#open = undefined;
    if (follower === undefined) return this.#end(round, undefined);
    const answers: { leader?: ReadVote; follower?: ReadVote } = {};
    const note = (role: keyof typeof answers, vote: ReadVote | undefined): void => {
      if (vote === undefined) return this.#end(round, undefined);
      answers[role] = vote;
      if (answers.leader && answers.follower) this.#end(round, indexOf(answers.leader, answers.follower));
    };
    this.#ping(LEADER, (vote) => note("leader", vote));
    this.#ping(follower, (vote) => note("follower", vote));
  }

  tick(nowMs: number): void {
    for (const round of this.#awaited) {
      if (nowMs < round.giveUpMs) continue;
      this.#awaited.delete(round);
      this.#late = round;
      round.end(undefined);
    }
  }

  #end(round: Round, index: Slot | undefined): void {
    this.#awaited.delete(round);
    if (this.#late === round) this.#late = undefined;
    if (index === undefined) this.pause();
    round.end(index);
  }

  /** Begins or ends quorum reads, by how busy the client is. */
  #review(): void {
    const { clock, directory } = this.#deps;
    const nowMs = clock.nowMs();
    const isOften = nowMs - this.#countedMs < OFTEN_MS;
    [this.#gets, this.#countedMs] = [0, nowMs];
    const { leader, shards } = directory;
    if (leader !== undefined && leader.outstanding - leader.longPolls > UNDER_WAY_MAX) this.pause();
    // Only home's replies say how far they have applied.
    else if (!isOften || shards.map.prefixes.length > 0) this.#follower = undefined;
    else if (this.#follower === undefined && nowMs >= this.#pausedUntilMs) this.#try();
  }

  /** No get waits for a trial. The leader comes first, so that a refused client opens no further link. */
  #try(): void {
    const others = this.#deps.directory.others;
    const address = others[this.#trials++ % others.length]?.address;
    if (address === undefined) return;
    this.pause();
    this.#pauseMs = Math.min(2 * this.#pauseMs, PAUSE_MS_MAX);
    this.#ping(LEADER, (leader) => {
      if (leader?.index === undefined) return;
      const target: Target = { kind: "node", address };
      this.#ping(target, (follower) => {
        if (follower === undefined || indexOf(leader, follower) === undefined) return;
        [this.#follower, this.#pauseMs] = [target, PAUSE_MS];
      });
    });
  }

  #ping(target: Target, done: (vote: ReadVote | undefined) => void): void {
    this.#deps.start({
      target,
      changes: false,
      timeoutMs: PING_MS,
      giveUpMs: this.#deps.clock.nowMs() + PING_MS,
      request: (id) => ({ kind: "ping", id, wantsVote: true }),
      settle: ({ body }) => done(body.kind === "pong" ? body.vote : undefined),
      fail: () => done(undefined),
    });
  }
}

/** The leader's index, if the other one follows it in the same membership (I28). */
function indexOf(leader: ReadVote, follower: ReadVote): Slot | undefined {
  const isQuorum =
    follower.index === undefined && follower.ballot === leader.ballot && follower.epoch === leader.epoch;
  return isQuorum ? leader.index : undefined;
}
