// Admission control. Running work delays later requests and cannot be canceled. Work in flight is therefore limited to
// a window (`window.ts`), and other jobs queue here before using any resources. Capacity is shared equally among
// senders, and among each sender's connections (`share.ts`). Load shedding rejects jobs that would miss their deadline
// or overflow the queue. A bounded number of jobs bypass the queue: urgent ones, which renew leases, and small ones
// from light connections. Each admitted job gets a ticket (waiting, started, then ended), which counts against the
// shares or the window until it ends.

import { assert } from "../base/assert.ts";
import { type Failure, failure } from "../base/errors.ts";
import type { Clock } from "../base/seams.ts";
import { REQUEST_COST } from "./cost.ts";
import { Share } from "./share.ts";
import { type Cohort, Window } from "./window.ts";

/** Maximum total cost of queued jobs. One sender may use only half, which leaves room for the others. */
export const WAITING_COST_MAX = 256 * 2 ** 20;
/** The interval over which throughput is measured. */
const PERIOD_MS = 1_000;
/** Check interval for queued requests. The longer interval applies while no deadline is near. */
const SWEEP_MS = 50;
const CALM_SWEEP_MS = 250;
/** Reject a request this long before its deadline, so that the caller learns in time that it was not applied. */
const NOTICE_MS = 2 * SWEEP_MS;
/** Queueing delay that indicates overload. */
export const OVERLOAD_MS = 500;
/**
 * A connection is light if it has fewer requests than this and none is queued. Its small requests start immediately, up
 * to this many per sender.
 */
export const LIGHT = { openMax: 8, costMax: 8 * REQUEST_COST };
/** Urgent requests per connection that start immediately and bypass the window. Any more are treated as a flood. */
export const URGENT_MAX = 64;
/**
 * Byte budget for early rejections, per period and per burst. Many clients retry immediately, and receiving those
 * retries would take time away from requests that can be served.
 */
const EARLY_REFUSALS = { bytes: 256 * REQUEST_COST, bytesMax: 2048 * REQUEST_COST };

const TOO_MUCH = failure(
  "overloaded",
  "not_applied",
  "more requests are queued than the cluster can serve in time; try again later, or reduce concurrency",
);

/** A request in the admission queue. */
export interface Job {
  /** The request's principal, or else its client address. */
  readonly sender: string;
  /** A sender's large reads have one share together, so that any number of them delays its other jobs by only one. */
  readonly isLargeRead?: boolean;
  /** Identifies the connection. `FIRST` has priority over the sender's other connections. */
  readonly connection: unknown;
  /** Urgent jobs have a separate queue within their connection's share. */
  readonly isUrgent: boolean;
  readonly cost: number;
  /** Bytes that the sender must resend if the job is rejected. */
  readonly bytes: number;
  readonly deadlineMs: number;
}

/** Tracks a job through the queue and the window. Only the queue changes it. */
export interface Ticket<Work> {
  readonly job: Work;
  readonly cost: number;
  readonly share: Share<Ticket<Work>>;
  state: "waiting" | "started" | "ended";
  sinceMs: number;
  cohort: Cohort | undefined;
  /** The sender's share, if the job started as a light job. */
  lightOf?: Share<Ticket<Work>>;
}

/** Receives jobs that were queued. Called only from `run` and `tick`. */
export interface JobHandler<Work> {
  start(job: Work): void;
  refuse(job: Work, reason: Failure): void;
}

/** Limits the work in progress and queues the remaining jobs fairly. */
export class FairQueue<Work extends Job> {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #handler: JobHandler<Work>;
  readonly #root = new Share<Ticket<Work>>();
  readonly #window = new Window();
  #waitingBytes = 0;
  #period: Period;
  #sweptMs = Number.NEGATIVE_INFINITY;
  /** The earliest time at which a queued job may need to be rejected. */
  #calmUntilMs = Number.NEGATIVE_INFINITY;
  /** Cost served per ms. Infinite until requests have been queued for a full period. */
  #rate = Number.POSITIVE_INFINITY;
  #refusableBytes = EARLY_REFUSALS.bytesMax;

  constructor(clock: Pick<Clock, "nowMs">, handler: JobHandler<Work>) {
    this.#clock = clock;
    this.#handler = handler;
    this.#period = newPeriod(clock.nowMs());
  }

  /** The size of the queued jobs. */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  /** Whether any new job would start at once. */
  get isFree(): boolean {
    return this.#root.waitingCost === 0 && this.#window.hasCapacity;
  }

  /** Whether `run` would start a job. */
  get isReady(): boolean {
    return this.#root.waitingCost > 0 && this.#window.hasCapacity;
  }

  /**
   * Admits a job or returns the rejection reason. If its ticket is `started`, the caller begins the work itself. Each ticket
   * needs an `end`. `usedPart` is the used fraction of a limit that the caller has, and counts like that of
   * `WAITING_COST_MAX`.
   */
  add(job: Work, nowMs: number, usedPart = 0): Ticket<Work> | Failure {
    const { cost } = job;
    const sender = this.#root.child(job.sender);
    const connection = sender.child(job.isLargeRead === true).child(job.connection);
    const share = connection.child(job.isUrgent);
    if (job.isUrgent && share.skipping < URGENT_MAX) {
      share.skipping++;
      return { job, cost, share, state: "started", sinceMs: nowMs, cohort: undefined };
    }
    const ticket: Ticket<Work> = { job, cost, share, state: "waiting", sinceMs: nowMs, cohort: undefined };
    const { isFree } = this;
    const isLight = connection.open < LIGHT.openMax && connection.waitingCost === 0 && cost <= LIGHT.costMax;
    if (isFree || (isLight && sender.light < LIGHT.openMax)) {
      if (!isFree) {
        ticket.lightOf = sender;
        sender.light++;
      }
      share.count(1, 0);
      this.#start(ticket, nowMs);
      return ticket;
    }
    this.#period.wasFull = true;
    const costAhead = share.costUntil(share.waitingCost + cost);
    const { waitingCost } = this.#root;
    // Work ahead of this job counts double, so the heaviest sender is rejected first.
    const fill = Math.max(waitingCost / WAITING_COST_MAX, usedPart) * (1 + costAhead / (waitingCost || 1));
    if (fill > 1 || this.#refusesEarly(job, costAhead, nowMs)) return TOO_MUCH;
    share.count(1, cost);
    this.#waitingBytes += job.bytes;
    share.push(ticket);
    this.#noteDeadline(job, costAhead);
    return ticket;
  }

  /** Estimated wait for the newest job in a queue. */
  waitOf({ share }: Ticket<Work>): number {
    const cost = share.costUntil(share.waitingCost);
    return Math.max(this.#window.timeFor(cost), cost / this.#rate);
  }

  /** Releases a ticket; idempotent. `answerBytes` is undefined if its job was not served. */
  end(ticket: Ticket<Work>, answerBytes?: number): void {
    const { state, cost, share, cohort } = ticket;
    if (state === "ended") return;
    ticket.state = "ended";
    if (state === "waiting") {
      this.#waitingBytes -= ticket.job.bytes;
      return share.count(-1, -cost);
    }
    if (cohort === undefined) return assert(share.skipping-- > 0, "an urgent job counts until it ends");
    if (ticket.lightOf !== undefined) assert(ticket.lightOf.light-- > 0, "a light job counts until it ends");
    share.count(-1, 0);
    this.#window.leave(cohort, cost);
    if (answerBytes === undefined) return;
    const isWanted = this.#root.waitingCost > 0;
    if (isWanted) share.charge(answerBytes);
    this.#window.adapt(cost, answerBytes, this.#clock.nowMs() - ticket.sinceMs, isWanted);
  }

  /** Starts the jobs that fit into the window now. */
  run(): void {
    while (this.isReady) {
      const ticket = this.#root.shift();
      if (ticket?.state !== "waiting") continue;
      const nowMs = this.#clock.nowMs();
      // In a long queue every job would begin just before its deadline, and all work would be wasted.
      const neededMs = Math.min(2 * this.#window.latencyMs, nowMs - ticket.sinceMs);
      if (nowMs + neededMs >= ticket.job.deadlineMs) {
        this.#refuse(ticket);
        continue;
      }
      ticket.share.count(0, -ticket.cost);
      this.#waitingBytes -= ticket.job.bytes;
      this.#start(ticket, nowMs);
      this.#handler.start(ticket.job);
    }
  }

  /** Upstream queueing also counts as overload. That queue is fair too, so only a heavy sender waits long. */
  noteWait(sender: string, waitedMs: number): void {
    if (waitedMs >= OVERLOAD_MS) this.#period.lateSender = sender;
  }

  /** Call frequently. Once per second of overload, returns the most backlogged sender, or else the delayed one. */
  tick(nowMs: number): string | undefined {
    const period = this.#period;
    if (this.#root.waitingCost === 0) period.wasEmpty = true;
    else if (nowMs - this.#sweptMs >= SWEEP_MS && nowMs >= this.#calmUntilMs) this.#sweep(nowMs);
    if (nowMs - period.sinceMs < PERIOD_MS) return undefined;
    this.#beginPeriod(nowMs);
    return (period.wasSlow ? this.#heaviestSender() : undefined) ?? period.lateSender;
  }

  #start(ticket: Ticket<Work>, nowMs: number): void {
    assert(ticket.state === "waiting", "a job starts once");
    ticket.state = "started";
    ticket.sinceMs = nowMs;
    ticket.cohort = this.#window.enter(ticket.cost);
    this.#period.startedCost += ticket.cost;
  }

  #refuse(ticket: Ticket<Work>): void {
    if (ticket.state !== "waiting") return;
    this.end(ticket);
    this.#handler.refuse(ticket.job, TOO_MUCH);
  }

  /** Whether to reject a job early because it would start too late. Records the rejection. */
  #refusesEarly({ deadlineMs, bytes }: Work, costAhead: number, nowMs: number): boolean {
    if (nowMs + costAhead / this.#rate <= deadlineMs || this.#refusableBytes <= 0) return false;
    this.#refusableBytes -= REQUEST_COST + bytes;
    this.#period.wasSlow = true;
    return true;
  }

  #noteDeadline({ deadlineMs }: Work, costAhead: number): void {
    this.#calmUntilMs = Math.min(this.#calmUntilMs, deadlineMs - NOTICE_MS - costAhead / this.#rate);
  }

  #sweep(nowMs: number): void {
    this.#sweptMs = nowMs;
    this.#calmUntilMs = nowMs + CALM_SWEEP_MS;
    this.#period.wasFull = true;
    const late: Ticket<Work>[] = [];
    for (const items of this.#root.lines()) {
      let costAhead = 0;
      items.filter((ticket) => {
        if (ticket.state !== "waiting") return false;
        const waitedMs = nowMs - ticket.sinceMs;
        if (waitedMs >= OVERLOAD_MS) this.#period.wasSlow = true;
        const isOver = nowMs + Math.min(NOTICE_MS, waitedMs) >= ticket.job.deadlineMs;
        // The rate is only an estimate, so a waiting job is refused only if it would be late even at twice that rate.
        const isLate = isOver || this.#refusesEarly(ticket.job, costAhead / 2, nowMs);
        if (isLate) late.push(ticket);
        else {
          this.#noteDeadline(ticket.job, costAhead);
          costAhead += ticket.cost;
        }
        return !isLate;
      });
    }
    for (const ticket of late) this.#refuse(ticket);
  }

  #beginPeriod(nowMs: number): void {
    const { sinceMs, startedCost, wasEmpty, wasFull } = this.#period;
    // A single slow second, such as during an election, is a poor predictor of throughput.
    const rateMin = Number.isFinite(this.#rate) ? 0.75 * this.#rate : 0;
    const isMeasured = !wasEmpty && startedCost > 0;
    this.#rate = isMeasured ? Math.max(rateMin, startedCost / (nowMs - sinceMs)) : Number.POSITIVE_INFINITY;
    this.#refusableBytes = Math.min(EARLY_REFUSALS.bytesMax, this.#refusableBytes + EARLY_REFUSALS.bytes);
    this.#window.beginPeriod(wasFull);
    this.#root.prune();
    this.#period = newPeriod(nowMs);
  }

  #heaviestSender(): string | undefined {
    const waiting = [...this.#root.children].filter(([, { waitingCost }]) => waitingCost > 0);
    const [heaviest] = waiting.sort(([, left], [, right]) => right.waitingCost - left.waitingCost);
    return heaviest && String(heaviest[0]);
  }
}

/** Statistics since the last rate measurement. */
interface Period {
  readonly sinceMs: number;
  startedCost: number;
  /** Whether the queue was ever empty, whether any job waited, and whether any waited too long. */
  wasEmpty: boolean;
  wasFull: boolean;
  wasSlow: boolean;
  /** The last sender with excessive upstream queueing delay. */
  lateSender: string | undefined;
}

function newPeriod(sinceMs: number): Period {
  return { sinceMs, startedCost: 0, wasEmpty: false, wasFull: false, wasSlow: false, lateSender: undefined };
}
