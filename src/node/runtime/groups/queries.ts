import type { Failure } from "../../../core/base/errors.ts";
import type { Slot } from "../../../core/base/ids.ts";
import { movedAway, type OwnedShards } from "../../../core/kv/shards/owned-shards.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import type { Request, WatchRequest } from "../../../core/wire/request-messages.ts";
import type { LinkRights } from "../access/link-rights.ts";
import { PastReads } from "../reads/past-reads.ts";
import { invalidReadReason } from "../reads/read-answer.ts";
import { Reads } from "../reads/reads.ts";
import { readRefusal, watchEnd } from "../reads/shard-reads.ts";
import type { ReadRequest } from "../reads/waiting-reads.ts";
import type { AuditNotes } from "../replica/audit-notes.ts";
import type { GroupBase } from "../replica/context.ts";
import type { Origin, Replies } from "../replies/replies.ts";
import { Watches } from "../watches/watches.ts";

interface Context
  extends Pick<GroupBase, "bounds" | "clock" | "consensus" | "gatewayStream" | "group" | "state" | "time"> {
  readonly auditNotes: AuditNotes;
  readonly replies: Replies;
  readonly rights: LinkRights;
}

/** A group's pending reads and watches. */
export class Queries {
  readonly #context: Context;
  readonly #reads: Reads;
  readonly #pastReads: PastReads;
  readonly #watches: Watches;
  /** The permissions epoch when the pending requests were last checked. */
  #rightsEpoch = 0;
  /** The group's shards when the pending requests were last checked. */
  #held: OwnedShards["held"] | undefined;
  #hasWork = false;

  constructor(context: Context) {
    this.#context = context;
    this.#pastReads = new PastReads(context.replies, context.bounds);
    this.#reads = new Reads(context, this.#pastReads);
    this.#watches = new Watches(context);
  }

  /** The state includes every change that any node acknowledged more than this many ms ago. Undefined if unknown. */
  get ageMs(): number | undefined {
    return this.#reads.ageMs;
  }

  /** Whether an input may have made a request ready since the last `run`, or that call has left work. */
  get hasWork(): boolean {
    return this.#hasWork;
  }

  /** Has this iteration check the pending requests. */
  wake(): void {
    this.#hasWork = true;
  }

  get isWaiting(): boolean {
    return this.isReading || this.#watches.count > 0;
  }

  /** Whether any request other than a watch is pending. */
  get isReading(): boolean {
    return this.#reads.isWaiting || this.#pastReads.count > 0;
  }

  /** Whether a read waits for the next call of `askFor`. */
  get needsIndex(): boolean {
    return this.#reads.needsIndex;
  }

  get watchCount(): number {
    return this.#watches.count;
  }

  read(origin: Origin, request: ReadRequest): void {
    this.wake();
    this.#reads.begin(origin, request);
  }

  /** Replies with the changes since a revision once there are any. `from: 0` returns the current revision. */
  watch(origin: Origin, request: WatchRequest): void {
    const { state, replies, clock } = this.#context;
    const invalid = invalidReadReason(request) ?? state.refusal;
    if (invalid !== undefined) return replies.refuse(origin, invalid);
    if (request.from === 0) return this.read(origin, request);
    this.wake();
    const refused = this.#watches.add(origin, request, clock.nowMs());
    if (refused !== undefined) replies.refuse(origin, refused);
  }

  /** Cancels the watch with this origin. */
  cancelWatch(origin: Origin): void {
    this.#watches.cancel(origin);
  }

  /** Drops the pending requests of a closed link. */
  onLinkDown(link: LinkId): void {
    this.#watches.dropLink(link);
    this.#pastReads.dropLink(link);
  }

  /** The id for a new read index request, or undefined if no read needs one. */
  askFor(): number | undefined {
    return this.#reads.askFor();
  }

  /** Handles the reply to read index request `id`. `index` is undefined if no leader confirmed one. */
  onOutcome(id: number, index: Slot | undefined): void {
    this.wake();
    this.#reads.onOutcome(id, index);
  }

  /** Call after each applied slot. Refuses the waiting requests that have lost their permissions or their shard. */
  onApplied(): void {
    const { ownedShards } = this.#context.state.machine;
    this.wake();
    this.refuseForbidden();
    if (ownedShards.held !== this.#held) this.#refuseMoved(ownedShards);
  }

  /** Call after a snapshot has replaced the state. */
  onInstalled(): void {
    this.wake();
    this.#watches.fallBehind();
    this.#pastReads.refuseAll();
    this.refuseForbidden();
    this.#refuseMoved(this.#context.state.machine.ownedShards);
  }

  /** Call at the end of an iteration. Answers the requests that are ready, and returns true if work remains. */
  run(): boolean {
    if (this.#context.state.isMidSlot) return false;
    this.refuseForbidden();
    const isReading = this.#reads.answerReached();
    const isBehind = this.#watches.run(this.#context.clock.nowMs());
    const isSearching = this.#pastReads.run(this.#context.clock);
    const hasMore = isReading || isBehind || isSearching;
    this.#hasWork = hasMore || this.needsIndex || this.#watches.isCatchingUp;
    return hasMore;
  }

  /** Refuses the requests that have timed out. */
  expire(): void {
    const nowMs = this.#context.clock.nowMs();
    this.#reads.expire();
    this.#watches.expire(nowMs);
    this.#pastReads.expire(nowMs);
  }

  refuseAll(reason: Failure): void {
    this.#refuseWhere(() => reason);
  }

  /** Refuses the pending requests whose principal is no longer authorized. */
  refuseForbidden(): void {
    const { rights } = this.#context;
    const epoch = this.isWaiting ? rights.epoch : this.#rightsEpoch;
    if (epoch === this.#rightsEpoch) return;
    this.#rightsEpoch = epoch;
    this.#refuseWhere(({ origin, request }) => rights.refusal(origin.link, request));
  }

  #refuseMoved(ownedShards: OwnedShards): void {
    this.#held = ownedShards.held;
    // A read may wait for a revision that only the next owner reaches.
    this.#reads.refuseWhere(({ request }) => readRefusal(ownedShards, request));
    this.#pastReads.refuseWhere(({ request }) => readRefusal(ownedShards, request));
    // The client retries from its last position, and then receives the changes up to the shard's release.
    this.#watches.refuseWhere(({ request, until }) =>
      watchEnd(ownedShards, request) === until ? undefined : movedAway(ownedShards),
    );
  }

  #refuseWhere(
    refusal: (asked: { readonly origin: Origin; readonly request: Request }) => Failure | undefined,
  ): void {
    this.#reads.refuseWhere(refusal);
    this.#pastReads.refuseWhere(refusal);
    this.#watches.refuseWhere(refusal);
  }
}
