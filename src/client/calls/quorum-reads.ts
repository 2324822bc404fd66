import type { Slot } from "../../core/base/ids.ts";
import type { Clock } from "../../core/base/seams.ts";
import type { ReadVote } from "../../core/wire/reply-messages.ts";
import type { CallOptions } from "./call.ts";
import type { Directory } from "./directory.ts";
import type { Shortcuts } from "./shortcuts.ts";
import type { Target } from "./target.ts";

/**
 * Quorum reads need a link to a follower, which is worth opening for a client that makes this many gets within
 * `OFTEN_MS`.
 */
export const GETS_MIN = 16;
const OFTEN_MS = 2_000;
/** How long quorum reads are disabled after a failed round or trial. Doubles with each failed trial. */
export const PAUSE_MS = 1_000;
export const PAUSE_MS_MAX = 16_000;
/**
 * Above this concurrency, leader reads are faster: the leader confirms them while the client is working, whereas quorum
 * read pings are sent only at the end of the event loop iteration.
 */
export const UNDER_WAY_MAX = 96;
/** Roughly how long it takes for reads to fail over from an unresponsive leader. */
const PING_MS = 400;
const LEADER: Target = { kind: "leader" };

export interface QuorumReadsHost {
  readonly clock: Pick<Clock, "nowMs">;
  readonly directory: Pick<Directory, "leader" | "others" | "shards">;
  readonly shortcuts: Pick<Shortcuts, "isInUse">;
  readonly start: (call: CallOptions) => void;
}

/**
 * One pair of pings, to the leader and to a follower. Their votes confirm the gets that began before the pings were
 * sent.
 */
export class Round {
  readonly openedMs: number;
  /** The round's deadline. */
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

  /** Whether the round confirms that a state with this watermark is up to date. */
  confirms(applied: Slot): boolean {
    return this.#index !== undefined && applied >= this.#index;
  }

  /** Must be called before the round ends. */
  onEnd(action: () => void): void {
    this.#waiting?.push(action);
  }

  /** Subsequent calls are ignored. An undefined `index` means that no quorum was reached. */
  end(index: Slot | undefined): void {
    const waiting = this.#waiting;
    if (waiting === undefined) return;
    [this.#waiting, this.#index] = [undefined, index];
    for (const action of waiting) action();
  }
}

/**
 * Gets a read index in the same round trip as the value, by asking the leader and a follower at once. A stale read that
 * has reached this index is linearizable. See `docs/internals/PROTOCOL.md`, *Reads*.
 */
export class QuorumReads {
  readonly #host: QuorumReadsHost;
  /** Undefined while quorum reads are disabled. */
  #follower: Target | undefined;
  /** The round that new gets join. Its pings have not been sent yet. */
  #open: Round | undefined;
  /** Rounds with a value awaiting confirmation. */
  readonly #awaited = new Set<Round>();
  /** An abandoned round with responses still outstanding. Until they arrive, gets do not wait for those nodes. */
  #late: Round | undefined;
  #gets = 0;
  #countedMs = Number.NEGATIVE_INFINITY;
  #pauseMs = PAUSE_MS;
  #pausedUntilMs = 0;
  #trials = 0;

  constructor(host: QuorumReadsHost) {
    this.#host = host;
  }

  /** Call when a linearizable get begins. Returns undefined if it must fall back to a leader read. */
  join(): Round | undefined {
    if (++this.#gets === GETS_MIN) this.#review();
    if (this.#follower === undefined || this.#late !== undefined) return undefined;
    this.#open ??= new Round(this.#host.clock.nowMs());
    return this.#open;
  }

  /** Call when a value arrives before its round completes. `onEnd` runs by `giveUpMs` at the latest. */
  waitFor(round: Round, giveUpMs: number, onEnd: () => void): void {
    // Limit the wait for a stalled node to roughly the round trip that a quorum read saves.
    const limitMs = 2 * this.#host.clock.nowMs() - round.openedMs;
    round.giveUpMs = Math.min(round.giveUpMs, limitMs, giveUpMs);
    round.onEnd(onEnd);
    this.#awaited.add(round);
  }

  /** Temporarily disables quorum reads. Call when a value is older than its round's read index. */
  pause(): void {
    this.#follower = undefined;
    this.#pausedUntilMs = this.#host.clock.nowMs() + this.#pauseMs;
  }

  /** Call before each event loop iteration's requests are sent. Later gets must join a new round. */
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

  /** Whether `tick` may have work. */
  get isWaiting(): boolean {
    return this.#awaited.size > 0;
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

  /** Enables or disables quorum reads based on the client's load. */
  #review(): void {
    const { clock, directory, shortcuts } = this.#host;
    const nowMs = clock.nowMs();
    const isOften = nowMs - this.#countedMs < OFTEN_MS;
    [this.#gets, this.#countedMs] = [0, nowMs];
    const { leader, shards } = directory;
    if (leader !== undefined && leader.outstanding - leader.longPolls > UNDER_WAY_MAX) this.pause();
    // Quorum reads need the applied slot, which only root group replies include. A nearby follower is as fast without them.
    else if (!isOften || shards.map.prefixes.length > 0 || shortcuts.isInUse) this.#follower = undefined;
    else if (this.#follower === undefined && nowMs >= this.#pausedUntilMs) this.#try();
  }

  /**
   * Tests whether both nodes vote, without delaying any get. Pings the leader first, so that a client that is refused
   * opens no second link.
   */
  #try(): void {
    const others = this.#host.directory.others;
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
    this.#host.start({
      target,
      changes: false,
      timeoutMs: PING_MS,
      giveUpMs: this.#host.clock.nowMs() + PING_MS,
      request: (id) => ({ kind: "ping", id, wantsVote: true }),
      settle: ({ body }) => done(body.kind === "pong" ? body.vote : undefined),
      fail: () => done(undefined),
    });
  }
}

/** The leader's index, if the follower has voted for the same ballot in the same membership (I28). */
function indexOf(leader: ReadVote, follower: ReadVote): Slot | undefined {
  const isQuorum =
    follower.index === undefined && follower.ballot === leader.ballot && follower.epoch === leader.epoch;
  return isQuorum ? leader.index : undefined;
}
