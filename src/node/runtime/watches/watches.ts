import { assert } from "../../../core/base/assert.ts";
import { compacted, type Failure, failure } from "../../../core/base/errors.ts";
import { NOBODY } from "../../../core/base/ids.ts";
import { WATCH_WAIT_MS_MAX } from "../../../core/base/limits.ts";
import type { ChangeRecord, ChangeRow } from "../../../core/kv/history/change-record.ts";
import { WorkBudget } from "../../../core/kv/history/work-budget.ts";
import { IntervalIndex } from "../../../core/kv/interval-index.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import type { AnswerOf, EventItem } from "../../../core/wire/reply-messages.ts";
import type { WatchRequest } from "../../../core/wire/request-messages.ts";
import { eventItem } from "../reads/event-items.ts";
import { replacedLeftMs } from "../reads/past-answer.ts";
import { watchEnd } from "../reads/shard-reads.ts";
import type { GroupBase } from "../replica/context.ts";
import type { Origin, Replies } from "../replies/replies.ts";
import { isWanted, previousRecord, scanHistory } from "./history-scan.ts";
import { type LateWatch, skipUntouched } from "./missed-events.ts";
import { RowSummaries } from "./row-summaries.ts";
import { WatchPage } from "./watch-page.ts";

/** The maximum number of pending watches. Further ones fail with `overloaded`. Each uses about a kilobyte. */
export const WATCHES_MAX = 65_536;
/** Polls pause while the gateway has this many unread bytes. One large change can trigger thousands of them. */
const UNREAD_BEFORE_POLL_BYTES_MAX = 4 * 2 ** 20;
/** All polls pause once an iteration has answered with this much, so that they cannot block the node for seconds. */
const ITERATION_BYTES_MAX = 8 * 2 ** 20;

interface Watch extends LateWatch {
  readonly origin: Origin;
  /** When the watch is answered even without events. */
  readonly deadlineMs: number;
  /** When its client stops waiting. */
  readonly giveUpMs: number;
}

interface Context extends Pick<GroupBase, "bounds" | "clock" | "consensus" | "gatewayStream" | "state"> {
  readonly replies: Replies;
}

/**
 * Pending watches. Each receives one page of events as soon as any are available, and the client resumes from the end
 * of that page. Up-to-date watches are live: events are dispatched to them by key. The others catch up by scanning past
 * events, a few per iteration.
 *
 * The node remembers nothing about a watch between its requests. A request therefore stays pending, however short its
 * wait, until its page is full or it has passed a whole revision.
 */
export class Watches {
  readonly #context: Context;
  /** The watches that are catching up, in the order in which they will run. */
  readonly #behind = new Set<Watch>();
  /**
   * The watches that need several turns for their next revision. They are served one at a time, because a client that
   * times out must start that revision again, and if all took turns, all might time out.
   */
  readonly #crossing = new Set<Watch>();
  /** The watches that have seen everything up to `#told`. */
  readonly #live = new Set<Watch>();
  /** The live watches that were offered events since their last answer. */
  readonly #reached = new Set<Watch>();
  readonly #index = new IntervalIndex<Watch>();
  /** All watches, by link and then by the id of the request. */
  readonly #byLink = new Map<LinkId, Map<number, Watch>>();
  /** The revision up to which live watches have been notified. */
  #told: number;
  /** The row of the next revision at which notification resumes. */
  #toldPart = 0;
  readonly #summaries: RowSummaries;
  /** The compacted revision at the last `run`. */
  #compacted = 0;
  /** The values that were sent since `run` began. */
  #sentBytes = 0;
  /** No watch times out before this. */
  #nextDeadlineMs = Number.POSITIVE_INFINITY;

  constructor(context: Context) {
    this.#context = context;
    this.#summaries = new RowSummaries(context.bounds);
    this.#told = context.state.events.revision;
  }

  get count(): number {
    return this.#behind.size + this.#crossing.size + this.#live.size;
  }

  /** Adds a watch, which the next `run` may answer. Returns the reason if it is refused. */
  add(origin: Origin, request: WatchRequest, nowMs: number): Failure | undefined {
    if (this.count >= WATCHES_MAX)
      return failure(
        "overloaded",
        "not_applied",
        "too many watches are pending on this node; try another node",
      );
    const { events, machine } = this.#context.state;
    const until = watchEnd(machine.ownedShards, request);
    const isCompacted = request.from <= events.compacted;
    // A group forgets the moves in its compacted history, so only the client's map can tell whose revision this is.
    if (typeof until !== "number")
      return isCompacted && until.code === "moved" ? { ...until, oldest: events.compacted + 1 } : until;
    if (isCompacted) return compacted(request.from, events.compacted + 1);
    const { start, end } = request;
    const { bounds } = this.#context;
    const deadlineMs = nowMs + Math.min(request.waitMs, WATCH_WAIT_MS_MAX);
    const interval = { start: keyText(start), end: end === undefined ? undefined : keyText(end) };
    // A request with the same id as a pending watch replaces it.
    this.cancel(origin);
    const key = request.scope === undefined && interval.end === `${interval.start}\0` ? start : undefined;
    const watch = {
      origin,
      request,
      interval,
      key,
      isTouched: false,
      page: new WatchPage(request, bounds, (change, previous) => this.#itemOf(request, change, previous)),
      until,
      deadlineMs,
      giveUpMs: nowMs + request.timeoutMs,
    };
    this.#behind.add(watch);
    this.#remember(watch);
    this.#nextDeadlineMs = Math.min(this.#nextDeadlineMs, deadlineMs);
    return undefined;
  }

  /** Call at the end of an iteration. Notifies live watches and advances the others. Returns true if some are still behind. */
  run(nowMs: number): boolean {
    this.#sentBytes = 0;
    this.#tellLive();
    this.#answerOvertaken();
    const waiting = this.isCatchingUp ? this.#catchUp(nowMs) : 0;
    const blocked = this.#sentBytes > ITERATION_BYTES_MAX ? 0 : waiting;
    return this.#behind.size + this.#crossing.size > blocked || this.#toldPart > 0;
  }

  /** Whether a watch still has old events to receive, possibly once the gateway has read its earlier ones. */
  get isCatchingUp(): boolean {
    return this.#behind.size + this.#crossing.size > 0;
  }

  /** Answers timed-out watches with the revision to resume from. */
  expire(nowMs: number): void {
    if (nowMs < this.#nextDeadlineMs) return;
    this.#nextDeadlineMs = Number.POSITIVE_INFINITY;
    for (const watch of this.#live) {
      if (this.#isDue(watch, nowMs)) this.#answerLive(watch, this.#told);
    }
    for (const watch of [...this.#behind, ...this.#crossing]) {
      // A non-blocking poll expires immediately. Replying before it has run would wrongly report no changes.
      if (watch.request.waitMs === 0 || !this.#isDue(watch, nowMs)) continue;
      if (hasAdvanced(watch) || this.#mustWait(watch)) this.#answer(watch);
    }
  }

  /** Drops a watch. Does nothing when it was answered already, or never arrived. */
  cancel({ link, id }: Origin): void {
    const watch = this.#byLink.get(link)?.get(id);
    if (watch !== undefined) this.#takeOut(watch);
  }

  /** Refuses each watch for which `refusal` returns a failure. */
  refuseWhere(refusal: (watch: Pick<Watch, "origin" | "request" | "until">) => Failure | undefined): void {
    for (const watch of [...this.#live, ...this.#behind, ...this.#crossing]) {
      const reason = refusal(watch);
      if (reason === undefined) continue;
      this.#takeOut(watch);
      this.#context.replies.refuse(watch.origin, reason);
    }
  }

  /** Makes live watches catch up, because there are more changes than one iteration can deliver. */
  fallBehind(): void {
    for (const watch of this.#live) {
      this.#index.remove(watch.interval, watch);
      watch.page.passed(this.#told);
      watch.page.rewind();
      this.#behind.add(watch);
    }
    this.#live.clear();
    this.#reached.clear();
    this.#toldPart = 0;
  }

  /** Drops the pending requests of a closed link. */
  dropLink(link: LinkId): void {
    for (const watch of this.#byLink.get(link)?.values() ?? []) this.#takeOut(watch);
  }

  #itemOf({ previousTtl }: WatchRequest, change: ChangeRecord, previous: KeyRecord | undefined): EventItem {
    const {
      state: { events, machine },
      clock,
    } = this.#context;
    const item = eventItem(change, previous, (one) => events.authorOf(one));
    const previousLeftMs =
      previousTtl && previous && replacedLeftMs(previous, change, { events, machine, clock });
    return previousLeftMs === undefined ? item : { ...item, previousLeftMs };
  }

  #isDue({ deadlineMs }: Watch, nowMs: number): boolean {
    if (deadlineMs <= nowMs) return true;
    this.#nextDeadlineMs = Math.min(this.#nextDeadlineMs, deadlineMs);
    return false;
  }

  #tellLive(): void {
    const { events } = this.#context.state;
    const { revision } = events;
    if (revision === this.#told) return;
    this.#refuseCompacted();
    const from = Math.max(this.#told, events.compacted) + 1;
    const part = from === this.#told + 1 ? this.#toldPart : 0;
    const stop = this.#live.size > 0 ? this.#offerToLive(events.rows(from, part)) : undefined;
    this.#told = stop === undefined ? revision : stop.revision - 1;
    this.#toldPart = stop?.part ?? 0;
    for (const watch of this.#reached) {
      // A partial reply must end at a revision boundary.
      if (watch.page.revision > this.#told && stop !== undefined) continue;
      this.#reached.delete(watch);
      if (!watch.page.isEmpty) this.#push(watch, this.#told);
    }
  }

  /** Returns the row at which it has stopped, if a revision has more events than a slot usually changes. */
  #offerToLive(rows: Iterable<ChangeRow>): ChangeRow["within"] {
    const full = new Set<Watch>();
    let stop: ChangeRow["within"];
    let inRevision = 0;
    for (const { events, within } of rows) {
      if (within === undefined) inRevision = 0;
      else if (this.#context.bounds.liveEvents.isReachedBy(inRevision)) {
        stop = within;
        break;
      }
      inRevision += events.length;
      for (const event of events) this.#offerEvent(event, full);
    }
    for (const watch of full) this.#answer(watch);
    return stop;
  }

  #offerEvent(event: ChangeRecord, full: Set<Watch>): void {
    let found: { readonly previous: KeyRecord | undefined } | undefined;
    const previousOf = (): KeyRecord | undefined => {
      found ??= { previous: previousRecord(this.#context.state.events, event) };
      return found.previous;
    };
    this.#index.visit(keyText(event.key), (watch) => {
      if (full.has(watch) || !isWanted(watch.request, event)) return;
      this.#reached.add(watch);
      if (!watch.page.offer(event, watch.request.previous ? previousOf : undefined)) full.add(watch);
    });
  }

  /** Sends a live watch's events. A watch that accepts partial replies stays live without a new request. */
  #push(watch: Watch, upTo: number): void {
    const { origin, request, page } = watch;
    page.passed(upTo);
    // Only the gateway's port keeps the parts in order.
    if (request.inParts && origin.call?.head.forEtcd) this.#context.replies.answer(origin, page.takePart());
    else this.#answer(watch);
  }

  /** Fails watches whose events were compacted in the same iteration in which they occurred. */
  #refuseCompacted(): void {
    if (this.#context.state.events.compacted <= this.#told) return;
    for (const watch of this.#live) {
      if (watch.page.revision <= this.#context.state.events.compacted) this.#answerLive(watch, 0);
    }
  }

  /**
   * Sends progress to idle watches when a compaction passes their last reported revision. Otherwise a client that
   * resumed from that revision would be rejected, although it has missed nothing.
   */
  #answerOvertaken(): void {
    const forgotten = this.#context.state.events.compacted;
    if (forgotten === this.#compacted) return;
    this.#compacted = forgotten;
    for (const watch of this.#live) if (watch.request.from <= forgotten) this.#answerLive(watch, this.#told);
  }

  /** Returns how many watches must wait. */
  #catchUp(nowMs: number): number {
    const { state, bounds } = this.#context;
    const waiting = this.#serve(this.#crossing, new WorkBudget(bounds.workPerWatch), nowMs);
    const budget = new WorkBudget(bounds.watchWorkPerIteration);
    if (this.#behind.size > 1) budget.spend(skipUntouched(this.#behind, state.events, bounds));
    return waiting + this.#serve(this.#behind, budget, nowMs);
  }

  /** Advances the first watches of a queue, until the budget is spent. Returns how many must wait. */
  #serve(queue: ReadonlySet<Watch>, budget: WorkBudget, nowMs: number): number {
    let waiting = 0;
    for (const watch of queue) {
      if (budget.isSpent) break;
      if (this.#mustWait(watch)) waiting++;
      else budget.spend(this.#leadOn(watch, nowMs));
    }
    return waiting;
  }

  /** The gateway has only a few streaming watches. Admission control does not know the size of a poll's answer. */
  #mustWait({ origin, request }: Watch): boolean {
    if (request.inParts) return false;
    if (this.#sentBytes > ITERATION_BYTES_MAX) return true;
    if (origin.call === undefined) return false;
    return (this.#context.gatewayStream?.unsentBytes ?? 0) > UNREAD_BEFORE_POLL_BYTES_MAX;
  }

  /** Advances one watch through the old events. Returns the cost, in events. */
  #leadOn(watch: Watch, nowMs: number): number {
    const { page } = watch;
    const { state, replies, bounds } = this.#context;
    if (page.revision <= state.events.compacted) {
      this.#answer(watch);
      return 1;
    }
    if (this.#crossing.has(watch) && watch.giveUpMs <= nowMs) {
      this.#takeOut(watch);
      const message = "too many watches are reading large revisions on this node; try again";
      replies.refuse(watch.origin, failure("overloaded", "not_applied", message));
      return 1;
    }
    const before = page.revision;
    const budget = new WorkBudget(bounds.workPerWatch);
    const end = scanHistory(watch, this.#context, this.#summaries, budget);
    const isDue = watch.deadlineMs <= nowMs && (end === "all-seen" || hasAdvanced(watch));
    if (end === "full" || page.hasWholeRevision || page.revision >= watch.until || isDue) this.#answer(watch);
    else if (end === "all-seen") this.#goLive(watch);
    else if (page.revision > before || !this.#crossing.has(watch)) this.#requeue(watch);
    return 1 + budget.spent;
  }

  #requeue(watch: Watch): void {
    this.#dequeue(watch);
    const queue = watch.page.part > 0 ? this.#crossing : this.#behind;
    // Events are not kept while waiting, which saves memory when there are many watches.
    if (queue.size > 0 && !watch.page.isEmpty) watch.page.rewind();
    queue.add(watch);
  }

  /** Returns whether the watch was catching up. */
  #dequeue(watch: Watch): boolean {
    return this.#behind.delete(watch) || this.#crossing.delete(watch);
  }

  #sendPage({ origin, request }: Watch, body: AnswerOf<"events">): void {
    const { state, replies } = this.#context;
    for (const { record, previous } of body.events)
      this.#sentBytes += (record?.value.length ?? 0) + (previous?.value.length ?? 0);
    replies.answer(
      origin,
      state.machine.mayHaveClearedSince(request.from) ? { ...body, midDelete: true } : body,
    );
  }

  /** Whether this node is in contact with the leader but temporarily cannot store its entries. */
  #awaitsSnapshot(): boolean {
    const { role, needed } = this.#context.consensus.view;
    return role === "follower" && needed !== undefined;
  }

  #goLive(watch: Watch): void {
    const wasBehind = this.#dequeue(watch);
    assert(wasBehind && !this.#live.has(watch), "a watch is either behind or live");
    this.#live.add(watch);
    this.#index.add(watch.interval, watch);
  }

  /** `upTo` is the last revision offered to the watch. */
  #answerLive(watch: Watch, upTo: number): void {
    watch.page.passed(upTo);
    this.#answer(watch);
  }

  #remember(watch: Watch): void {
    const { link, id } = watch.origin;
    const ofLink = this.#byLink.get(link);
    if (ofLink === undefined) this.#byLink.set(link, new Map([[id, watch]]));
    else ofLink.set(id, watch);
  }

  #takeOut(watch: Watch): void {
    if (!this.#dequeue(watch) && this.#live.delete(watch)) this.#index.remove(watch.interval, watch);
    this.#reached.delete(watch);
    const { link, id } = watch.origin;
    const ofLink = this.#byLink.get(link);
    ofLink?.delete(id);
    if (ofLink?.size === 0) this.#byLink.delete(link);
  }

  #answer(watch: Watch): void {
    this.#takeOut(watch);
    const { origin, page, request } = watch;
    const { state, replies, consensus } = this.#context;
    const { compacted: forgotten } = state.events;
    const body = page.answer();
    if (body.events.length > 0) {
      // The watch restarts instead of keeping its page, which saves memory when there are many.
      const isPutOff = this.#mustWait(watch) && !this.add(origin, request, watch.deadlineMs - request.waitMs);
      return isPutOff ? undefined : this.#sendPage(watch, body);
    }
    if (page.revision <= forgotten) return replies.refuse(origin, compacted(page.revision, forgotten + 1));
    // Any node can correctly answer a poll that only reads history.
    if (request.waitMs === 0 && hasAdvanced(watch)) return this.#sendPage(watch, body);
    // A stalled or partitioned node would report no changes indefinitely.
    if (this.#awaitsSnapshot()) {
      const stalled = "this node is waiting for a snapshot, and may miss changes; try another node";
      return replies.refuse(origin, failure("behind", "not_applied", stalled));
    }
    if (consensus.view.leader !== NOBODY) return this.#sendPage(watch, body);
    const message = "no leader is known at this node, which may miss changes; try another node";
    replies.refuse(origin, failure("no_leader", "not_applied", message));
  }
}

function hasAdvanced({ page, request }: Watch): boolean {
  return page.revision > request.from;
}
