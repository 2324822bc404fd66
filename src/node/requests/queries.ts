import type { Failure } from "../../base/errors.ts";
import type { Slot } from "../../base/ids.ts";
import type { Clock } from "../../base/seams.ts";
import { movedAway, type OwnedShards } from "../../kv/shards/owned-shards.ts";
import type { LinkId } from "../../transport/service.ts";
import type { Request, WatchRequest } from "../../wire/request-messages.ts";
import type { LinkRights } from "../access/link-rights.ts";
import type { ClusterClock } from "../cluster-clock.ts";
import type { Consensus } from "../consensus.ts";
import type { Space } from "../health/space.ts";
import type { Origin, Replies } from "../replies.ts";
import type { State } from "../state/state.ts";
import { PastReads } from "./reads/past-reads.ts";
import { invalidReadReason } from "./reads/read-answer.ts";
import { Reads } from "./reads/reads.ts";
import { readRefusal, watchEnd } from "./reads/shard-reads.ts";
import type { ReadRequest } from "./reads/waiting-reads.ts";
import { Watches } from "./watches/watches.ts";

export interface QueriesDeps {
  readonly clock: Clock;
  readonly consensus: Pick<Consensus, "view">;
  readonly state: State;
  readonly space: Pick<Space, "isExhausted">;
  readonly time: Pick<ClusterClock, "timeMs">;
  readonly replies: Pick<Replies, "answer" | "refuse">;
  readonly rights: Pick<LinkRights, "refusal">;
}

/** The requests that read a group's state or wait for its changes, until they are answered. */
export class Queries {
  readonly #deps: QueriesDeps;
  readonly #reads: Reads;
  readonly #pastReads: PastReads;
  readonly #watches: Watches;
  /** The count of changes of the principals when rights were checked last. */
  #principalChanges = 0;
  /** The shards of the group when the waiting requests were checked last. */
  #held: OwnedShards["held"] | undefined;

  constructor(deps: QueriesDeps) {
    const { clock, consensus, state, time, replies } = deps;
    this.#deps = deps;
    this.#pastReads = new PastReads(replies);
    this.#reads = new Reads({ clock, state, time, replies, pastReads: this.#pastReads });
    const isStalled = (): boolean => {
      const { role, needed } = consensus.view;
      return role === "follower" && (needed !== undefined || deps.space.isExhausted);
    };
    this.#watches = new Watches({ state, replies, consensus, isStalled });
  }

  /** The state includes every change that any node acknowledged more than this many ms ago. Undefined if unknown. */
  get ageMs(): number | undefined {
    return this.#reads.ageMs;
  }

  get isWaiting(): boolean {
    return this.#reads.isWaiting || this.#watches.count + this.#pastReads.count > 0;
  }

  read(origin: Origin, request: ReadRequest): void {
    this.#reads.begin(origin, request);
  }

  /** Answers with changes from a revision on, as soon as there are any. With `from: 0` it tells the current revision. */
  watch(origin: Origin, request: WatchRequest): void {
    const { state, replies, clock } = this.#deps;
    const invalid = invalidReadReason(request) ?? state.refusal;
    if (invalid !== undefined) return replies.refuse(origin, invalid);
    if (request.from === 0) return this.read(origin, request);
    const refused = this.#watches.add(origin, request, clock.nowMs());
    if (refused !== undefined) replies.refuse(origin, refused);
  }

  /** The watch that was asked for under this origin is not wanted any more. */
  cancelWatch(origin: Origin): void {
    this.#watches.cancel(origin);
  }

  /** Nothing can be answered over this link any more. */
  onLinkDown(link: LinkId): void {
    this.#watches.dropLink(link);
    this.#pastReads.dropLink(link);
  }

  /** The id under which to ask for a read index now; undefined when no read needs one. */
  askFor(): number | undefined {
    return this.#reads.askFor();
  }

  /** The question for a read index has an answer; undefined: no leader confirms one. */
  onOutcome(id: number, index: Slot | undefined): void {
    this.#reads.onOutcome(id, index);
  }

  /** Call after each applied slot. Refuses the waiting requests that have lost their rights or their shard. */
  onApplied(): void {
    const { principals, ownedShards } = this.#deps.state.machine;
    if (principals.changes !== this.#principalChanges) this.refuseForbidden();
    if (ownedShards.held !== this.#held) this.#refuseMoved(ownedShards);
  }

  /** A state from a snapshot has taken the place of the one that was read until now. */
  onInstalled(): void {
    this.#watches.fallBehind();
    this.#pastReads.refuseAll();
    this.refuseForbidden();
    this.#refuseMoved(this.#deps.state.machine.ownedShards);
  }

  /** At the end of a turn: answers what can be answered; true when there is more to do. */
  run(): boolean {
    this.#reads.answerReached();
    const isBehind = this.#watches.run(this.#deps.clock.nowMs());
    const isSearching = this.#pastReads.run();
    return isBehind || isSearching;
  }

  /** Refuses the requests whose time is up. */
  expire(): void {
    const nowMs = this.#deps.clock.nowMs();
    this.#reads.expire();
    this.#watches.expire(nowMs);
    this.#pastReads.expire(nowMs);
  }

  refuseAll(reason: Failure): void {
    this.#refuseWhere(() => reason);
  }

  /** Refuses the waiting requests whose principal has lost the right to them. */
  refuseForbidden(): void {
    const { state, rights } = this.#deps;
    this.#principalChanges = state.machine.principals.changes;
    this.#refuseWhere(({ origin, request }) => rights.refusal(origin.link, request));
  }

  #refuseMoved(ownedShards: OwnedShards): void {
    this.#held = ownedShards.held;
    // A read may wait for a revision that only the next owner reaches.
    this.#reads.refuseWhere(({ request }) => readRefusal(ownedShards, request));
    this.#pastReads.refuseWhere(({ request }) => readRefusal(ownedShards, request));
    // The client asks again from where it stood, and is then told the changes up to the release.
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
