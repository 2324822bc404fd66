import { assert } from "../../../core/base/assert.ts";
import { type Failure, failure, STILL_DELETING } from "../../../core/base/errors.ts";
import { NOBODY, ROOT_GROUP, type Slot } from "../../../core/base/ids.ts";
import { CANDIDATE_LAG_SLOTS_MAX } from "../../../core/base/limits.ts";
import { SuspensionClock } from "../../../core/base/suspension-clock.ts";
import { QueueIndex } from "../../../core/kv/history/queue-index.ts";
import { WorkBudget } from "../../../core/kv/history/work-budget.ts";
import { withoutValues } from "../../../core/kv/keys-only.ts";
import type { Freshness } from "../../../core/wire/reply-messages.ts";
import type { AuditNotes } from "../replica/audit-notes.ts";
import type { GroupBase } from "../replica/context.ts";
import type { Origin, Replies } from "../replies/replies.ts";
import { awaitsSteps } from "./hidden-steps.ts";
import { leasesAnswer } from "./leases-answer.ts";
import { isPast, type PastRequest, pastAnswer } from "./past-answer.ts";
import { ITERATION_MS, type PastReads } from "./past-reads.ts";
import { invalidReadReason, readAnswer } from "./read-answer.ts";
import { changesSinceArrival, readRefusal } from "./shard-reads.ts";
import { Staleness } from "./staleness.ts";
import { revisionAt, uncertaintyReason } from "./time-reads.ts";
import { type Floor, isReached, type ReadRequest, type WaitingRead, WaitingReads } from "./waiting-reads.ts";

const NO_LEADER = failure(
  "no_leader",
  "not_applied",
  "no leader is available to confirm the read; try again",
);
const BEHIND = failure(
  "behind",
  "not_applied",
  "this replica is too far behind to serve the read; try again, or try another node",
);
const LINEARIZABLE: Freshness = { level: "linearizable" };
/** After `ITERATION_MS`, key reads pause for this many iterations, since each iteration receives only a few dozen datagrams. */
const PAUSE_ITERATIONS = 8;
/**
 * A revision may never come, and its reader may be gone. A read therefore waits for it only for this share of its timeout,
 * so that `behind` arrives in time, for at most `msMax`, and while fewer than `readsMax` reads wait. Its client then retries.
 */
const REVISION_WAIT = { share: 0.8, msMax: 60_000, readsMax: 4_096 };

interface Context extends Pick<GroupBase, "bounds" | "clock" | "consensus" | "group" | "state" | "time"> {
  readonly auditNotes: AuditNotes;
  readonly replies: Replies;
}

/**
 * Pending reads. A linearizable read obtains a confirmed read index and waits until it is applied. A sequential read waits
 * for the state its session has seen. A stale read uses the local state, unless that is too old or of unknown age, in which
 * case it also obtains a read index.
 */
export class Reads {
  readonly #context: Context;
  /** Serves historical reads over several iterations. */
  readonly #pastReads: Pick<PastReads, "add">;
  readonly #waiting = new WaitingReads();
  readonly #staleness = new Staleness();
  readonly #queues = new QueueIndex();
  /** The state keeps aging while the machine is suspended. */
  readonly #ageClock: SuspensionClock;
  /** The time spent serving reads in this iteration. */
  #spentMs = 0;
  #pausedIterations = 0;

  constructor(context: Context, pastReads: Pick<PastReads, "add">) {
    this.#context = context;
    this.#pastReads = pastReads;
    this.#ageClock = new SuspensionClock(context.clock);
  }

  begin(origin: Origin, request: ReadRequest): void {
    const { clock, state, replies } = this.#context;
    if (this.#waiting.isFull) {
      const message = "too many reads are pending on this node; try again later";
      return replies.refuse(origin, failure("overloaded", "not_applied", message));
    }
    const invalid = invalidReadReason(request) ?? state.refusal;
    if (invalid !== undefined) return replies.refuse(origin, invalid);
    const read = {
      origin,
      request,
      deadlineMs: (origin.timed?.sinceMs ?? clock.nowMs()) + request.timeoutMs,
    };
    const { consistency } = request;
    // A session's token is a slot of the root group, and is meaningless in other groups.
    const needsIndex = consistency.level === "sequential" && state.machine.ownedShards.group !== ROOT_GROUP;
    if (consistency.level === "linearizable" || needsIndex) return this.#waiting.arrive(read);
    const applied = consistency.level === "sequential" ? consistency.token : (0 as Slot);
    this.#await(
      { applied, revision: consistency.minRevision ?? 0, atMs: request.atMs, isConfirmed: false },
      read,
    );
  }

  /** The state includes every change that any node acknowledged more than this many ms ago. Undefined if unknown. */
  get ageMs(): number | undefined {
    this.#staleness.onApplied(this.#context.state.applied);
    return this.#staleness.ageMs(this.#ageClock.nowMs());
  }

  get isWaiting(): boolean {
    return this.#waiting.count > 0;
  }

  get needsIndex(): boolean {
    return this.#waiting.hasArrivals;
  }

  /** The id for a new read index request, or undefined if no read needs one. */
  askFor(): number | undefined {
    return this.#waiting.askFor(this.#ageClock.nowMs(), this.#context.consensus.view.ballot);
  }

  /** Handles the reply to read index request `id`. `index` is undefined if no leader confirmed one. */
  onOutcome(id: number, index: Slot | undefined): void {
    const question = this.#waiting.takeConfirmed(id);
    if (question === undefined) return;
    if (index === undefined || this.#isOutOfReach(index)) {
      const reason = index === undefined ? NO_LEADER : BEHIND;
      for (const { origin } of question.reads) this.#context.replies.refuse(origin, reason);
      return;
    }
    this.#staleness.confirm(index, question.askedMs);
    this.#context.state.prefetch(() =>
      question.reads.flatMap(({ request }) => (request.kind === "get" ? [request.key] : [])),
    );
    const { ballot } = question;
    for (const read of question.reads) {
      const revision = read.request.consistency.minRevision ?? 0;
      this.#await({ applied: index, revision, atMs: read.request.atMs, isConfirmed: true, ballot }, read);
    }
  }

  /** Serves the reads unblocked since the last call. Returns true if the time budget ran out. */
  answerReached(): boolean {
    this.#pausedIterations = this.isIterationSpent ? (this.#pausedIterations + 1) % PAUSE_ITERATIONS : 0;
    if (this.#pausedIterations === 0) this.#spentMs = 0;
    this.#staleness.onApplied(this.#context.state.applied);
    for (const { read, isConfirmed } of this.#waiting.takeReached(this.#context.state))
      this.#answerInTime(read, isConfirmed);
    return this.isIterationSpent;
  }

  get isIterationSpent(): boolean {
    return this.#spentMs >= ITERATION_MS;
  }

  /** Rejects each read for which `refusal` returns a failure. */
  refuseWhere(refusal: (read: WaitingRead) => Failure | undefined): void {
    for (const read of this.#waiting.takeWhere((read) => refusal(read) !== undefined)) {
      const reason = refusal(read);
      if (reason !== undefined) this.#context.replies.refuse(read.origin, reason);
    }
  }

  /** Fails the reads that have timed out, and repeats those whose index may never be reached. */
  expire(): void {
    const { leader, ballot, chosen } = this.#context.consensus.view;
    // An index may cover slots that only its leader has accepted, and a successor need not fill them.
    this.#waiting.askAgain(
      (floor) =>
        floor.isConfirmed && floor.applied > chosen && (leader === NOBODY || floor.ballot !== ballot),
    );
    const nowMs = this.#context.clock.nowMs();
    if (this.isWaiting)
      this.refuseWhere((read) => (this.#isRevisionOverdue(read, nowMs) ? BEHIND : undefined));
    for (const { read, confirmed } of this.#waiting.takeExpired(nowMs)) {
      const reason = confirmed
        ? BEHIND
        : failure("timeout", "not_applied", "timed out waiting for a read quorum");
      this.#context.replies.refuse(read.origin, reason);
    }
  }

  #isRevisionOverdue({ request, deadlineMs }: WaitingRead, nowMs: number): boolean {
    const { consistency, timeoutMs } = request;
    if ((consistency.minRevision ?? 0) <= this.#context.state.machine.revision) return false;
    return nowMs >= deadlineMs - timeoutMs + Math.min(REVISION_WAIT.share * timeoutMs, REVISION_WAIT.msMax);
  }

  /** A member that is far behind fails fast, so that its clients have time to try another. */
  #isOutOfReach(index: Slot): boolean {
    const { chosen, needed } = this.#context.consensus.view;
    return index > chosen + (needed === undefined ? CANDIDATE_LAG_SLOTS_MAX : 0);
  }

  #await(floor: Floor, read: WaitingRead): void {
    const { applied, machine } = this.#context.state;
    if (floor.revision > machine.revision) return this.#awaitRevision(floor, read);
    if (!isReached(floor, this.#context.state)) return this.#waiting.waitFor(floor, [read]);
    this.#staleness.onApplied(applied);
    this.#answerInTime(read, floor.isConfirmed);
  }

  #awaitRevision(floor: Floor, read: WaitingRead): void {
    const { state, replies } = this.#context;
    const { origin, request } = read;
    const mayWait = this.#waiting.count < REVISION_WAIT.readsMax && !origin.call?.isEnding;
    // A revision from the next owner may never be reached here.
    const refusal = readRefusal(state.machine.ownedShards, request) ?? (mayWait ? undefined : BEHIND);
    if (refusal !== undefined) return replies.refuse(origin, refusal);
    origin.onBlocked?.();
    this.#waiting.waitFor(floor, [read]);
  }

  /**
   * Serves a read, or defers it if a large delete of its keys is in progress or this iteration's time budget is
   * exhausted.
   */
  #answerInTime(read: WaitingRead, isConfirmed: boolean): void {
    const { clock, state, replies } = this.#context;
    const { kind, timeoutMs } = read.request;
    const awaitsDelete = this.#awaitsDelete(read.request);
    // An error sent at the deadline would arrive too late. The client retries with the remaining time.
    if (awaitsDelete && clock.nowMs() >= read.deadlineMs - timeoutMs / 2)
      return replies.refuse(read.origin, STILL_DELETING);
    read.origin.isAnswerable = !awaitsDelete;
    if (awaitsDelete || (this.isIterationSpent && (kind === "get" || kind === "range" || kind === "leases")))
      return this.#waiting.waitFor({ applied: state.applied, revision: 0, isConfirmed }, [read]);
    const startMs = clock.nowMs();
    this.#answer(read, isConfirmed);
    this.#spentMs += clock.nowMs() - startMs;
  }

  /** Whether a large delete blocks the read: it is unfinished, or a page would have to skip too many keys. */
  #awaitsDelete(request: ReadRequest): boolean {
    const { state, clock } = this.#context;
    if (awaitsSteps(request, state, clock)) return true;
    return (
      request.kind === "range" &&
      request.atMs === undefined &&
      !isPast(request) &&
      state.isSlowToWalk(request)
    );
  }

  /** Checks the age here, right before the state is read: the read may have waited, or the whole node paused. */
  #answer(read: WaitingRead, isConfirmed: boolean): void {
    const { consistency } = read.request;
    assert(isConfirmed || consistency.level !== "linearizable", "I21: a linearizable read has had its index");
    if (consistency.level === "linearizable") return this.#tell(read, LINEARIZABLE);
    const ageMs = this.#staleness.ageMs(this.#ageClock.nowMs());
    if (consistency.level === "stale" && !isConfirmed && consistency.maxStalenessMs !== undefined) {
      read.origin.isAnswerable = ageMs !== undefined && ageMs <= consistency.maxStalenessMs;
      if (!read.origin.isAnswerable) return this.#waiting.arrive(read);
    }
    const level = isConfirmed ? "linearizable" : consistency.level;
    this.#tell(read, ageMs === undefined ? { level } : { level, ageMs: Math.ceil(ageMs) });
  }

  /** Serves the read from the current state. */
  #tell(read: WaitingRead, freshness: Freshness): void {
    const { state, time, replies, bounds } = this.#context;
    const { origin, request } = read;
    const { reader, machine } = state;
    const refusal = readRefusal(machine.ownedShards, request);
    if (refusal !== undefined) return replies.refuse(origin, refusal);
    if (request.atMs !== undefined) return this.#tellAt(request.atMs, read, freshness);
    if (isPast(request)) return this.#search(request, read, freshness);
    const source = {
      state: reader,
      revision: machine.revision,
      machine,
      time,
      bounds,
      keys: this.#inQueue(request),
    };
    if (request.kind !== "leases") return replies.answer(origin, readAnswer(request, source), freshness);
    // A short list does not queue behind long reads. A long one starts again in its turn, so it holds no copy until then.
    const body = leasesAnswer(request, source).run(new WorkBudget(bounds.workPerRead));
    if (body !== undefined) return replies.answer(origin, body, freshness);
    this.#pastReads.add({ ...read, freshness, past: leasesAnswer(request, source) });
  }

  /** The keys that matter to a contender for a lock. Undefined for other reads. */
  #inQueue(request: ReadRequest): readonly Uint8Array[] | undefined {
    if (request.kind !== "range" || request.queue === undefined || request.scope !== undefined)
      return undefined;
    const { reader, events, machine } = this.#context.state;
    return this.#queues.around({ ...request, ...request.queue }, request.queue.token, {
      state: withoutValues(reader, machine.expiries),
      events: changesSinceArrival(machine.ownedShards, request, events),
    });
  }

  #tellAt(atMs: number, read: WaitingRead, freshness: Freshness): void {
    const { state, clock, replies } = this.#context;
    const { origin, request } = read;
    const found = revisionAt(atMs, request, state, clock.wallMs());
    if ("code" in found) return replies.refuse(origin, found);
    const uncertainty = uncertaintyReason(atMs, this.#context);
    if (uncertainty !== undefined) return replies.refuse(origin, uncertainty);
    const { revision, wallMs } = found;
    if (request.kind === "get" || request.kind === "range")
      return this.#search({ ...request, revision }, read, freshness);
    replies.answer(origin, { kind: "events", events: [], next: revision + 1, skip: 0, wallMs }, freshness);
  }

  /** Starts serving `read`. `asked` is its request, with any timestamp resolved to a revision. */
  #search(asked: PastRequest, read: WaitingRead, freshness: Freshness): void {
    const { reader, events, machine } = this.#context.state;
    const past = pastAnswer(asked, {
      state: reader,
      machine,
      time: this.#context.time,
      clock: this.#context.clock,
      bounds: this.#context.bounds,
      events: changesSinceArrival(machine.ownedShards, asked, events),
    });
    this.#pastReads.add({ ...read, freshness, past });
  }
}
