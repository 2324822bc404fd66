import { assert } from "../../../core/base/assert.ts";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { type Failure, failure } from "../../../core/base/errors.ts";
import type { GroupId, NodeId, Slot } from "../../../core/base/ids.ts";
import { NOBODY, ROOT_GROUP, slot } from "../../../core/base/ids.ts";
import { ELECTION_TIMEOUT_MS, WATCH_WAIT_MS_MAX } from "../../../core/base/limits.ts";
import { groupOf } from "../../../core/kv/shards/map.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import { encodeRequest } from "../../../core/wire/client-codec.ts";
import type { ForwardedWrite } from "../../../core/wire/members/received.ts";
import type { Reply } from "../../../core/wire/reply-messages.ts";
import type { Request, Routing } from "../../../core/wire/request-messages.ts";
import type { LinkRights } from "../access/link-rights.ts";
import type { Refusals } from "../access/refusals.ts";
import type { Group } from "../groups/group.ts";
import { type Groups, ROOT_GROUP_UNAVAILABLE } from "../groups/groups.ts";
import type { Survey } from "../leading/survey.ts";
import type { Bootstrapper } from "../members/bootstrapper.ts";
import type { PeerLinks } from "../members/peer-links.ts";
import type { NodeBase } from "../replica/context.ts";
import type { Origin } from "../replies/replies.ts";
import { Replies } from "../replies/replies.ts";
import { answers, type WriteIdentity } from "../writes/awaited-slots.ts";

/** The maximum number of forwarded requests in flight. Further ones fail with `overloaded`. */
const RELAYED_MAX = 65_536;
/** A member that does not respond within this time is no longer preferred. */
const SILENCE_MS = 400;
/** A distant node cannot write in its shard groups until one of its pings to the root group's leader is answered. */
const PING_MS = 60_000;
/** A liveness probe. Its id is never used for a relayed request. */
const PROBE = encodeRequest({ kind: "ping", id: 0 });

interface Relayed {
  readonly origin: Origin;
  readonly request: Request;
  /** Set for a write that this node may answer from its own state machine. */
  readonly write: WriteIdentity | undefined;
  readonly group: GroupId;
  readonly to: NodeId;
  readonly link: LinkId;
  /** The earliest time at which a reply is expected. Watches are answered late by design. */
  readonly dueMs: number;
  readonly deadlineMs: number;
}

interface Context
  extends Pick<NodeBase, "clock" | "counters" | "measures" | "name" | "roster" | "self" | "transport"> {
  readonly bootstrapper: Pick<Bootstrapper, "reason">;
  readonly peers: Pick<PeerLinks, "linkTo">;
  readonly refusals: Refusals;
  readonly rights: LinkRights;
  readonly survey: Survey;
}

/**
 * Forwards a write or a read at a recent time to its group's leader, and any request for a group that is not here to a
 * member of that group. This lets any node serve any key. The sender has already been authorized here.
 */
export class Relay {
  /** Sends replies for groups that this node does not host. */
  readonly replies: Replies;
  readonly #context: Context;
  readonly #groups: Pick<Groups, "home" | "all" | "map" | "isCurrent">;
  readonly #byId = new Map<number, Relayed>();
  /** Relayed watch ids, keyed by origin. */
  readonly #watches = new Map<string, number>();
  /** Each group's leader, according to its last reply. */
  readonly #leaders = new Map<GroupId, NodeId>();
  readonly #heardMs = new Map<NodeId, number>();
  readonly #probedMs = new Map<NodeId, number>();
  /** When each node was last found unresponsive or unavailable. */
  readonly #failedMs = new Map<NodeId, number>();
  #nextId = 1;

  constructor(context: Context, groups: Pick<Groups, "home" | "all" | "map" | "isCurrent">) {
    this.#groups = groups;
    this.#context = context;
    this.replies = new Replies(context, { applied: slot(0), revision: 0, leader: undefined });
  }

  /** `leader` is provided when this node is a member of the group. */
  send(origin: Origin, request: Request, leader?: NodeId, write?: WriteIdentity): void {
    const { clock, peers, transport } = this.#context;
    const { group = ROOT_GROUP } = request;
    const to = leader ?? this.#memberOf(group);
    const link = peers.linkTo(to);
    if (link === undefined) {
      const message = `no ${leaderText(group)} is known at this node; try again`;
      return this.refuse(origin, request, failure("no_leader", "not_applied", message));
    }
    const id = this.#nextId++;
    if (this.#byId.size >= RELAYED_MAX || !transport.sendMessage(link, encodeRequest({ ...request, id }))) {
      const message = `too many requests are waiting for the ${leaderText(group)}; try again later`;
      return this.refuse(origin, request, failure("overloaded", "not_applied", message));
    }
    const nowMs = clock.nowMs();
    const dueMs = nowMs + (request.kind === "watch" ? request.waitMs : 0);
    const defaultMs = request.kind === "ping" ? PING_MS : SILENCE_MS;
    const deadlineMs =
      nowMs + Math.min("timeoutMs" in request ? request.timeoutMs : defaultMs, 2 * WATCH_WAIT_MS_MAX);
    // Only reads are retained, so that their permissions can be rechecked.
    const kept: Request = request.kind === "mutate" ? { ...request, command: EMPTY_BYTES } : request;
    this.#byId.set(id, { origin, request: kept, write, group, to, link, dueMs, deadlineMs });
    if (request.kind === "watch") this.#watches.set(originText(origin), id);
  }

  /** Omit the leader hint for other groups: the client would mistake the root group's leader for that group's. */
  refuse(origin: Origin, { group = ROOT_GROUP }: Routing, reason: Failure): void {
    (group === ROOT_GROUP ? this.#groups.home : this).replies.refuse(origin, reason);
  }

  /** Cancels the watch with this origin. */
  cancel(origin: Origin): void {
    const id = this.#watches.get(originText(origin)) ?? 0;
    const relayed = this.#byId.get(id);
    if (relayed === undefined) return;
    this.#forget(id, relayed);
    this.#context.transport.sendMessage(
      relayed.link,
      encodeRequest({ kind: "cancel", id, group: relayed.group }),
    );
  }

  /** Relays a reply. Late replies and those from an unexpected sender are ignored. */
  onReply(link: LinkId, reply: Reply): void {
    const { clock, roster, rights, peers } = this.#context;
    const probed = reply.id === 0 ? roster.idNamed(reply.servedBy) : undefined;
    if (probed !== undefined && peers.linkTo(probed) === link) this.#heardMs.set(probed, clock.nowMs());
    const relayed = this.#byId.get(reply.id);
    if (relayed?.link !== link) return;
    const { origin, request, group, to } = relayed;
    const nowMs = clock.nowMs();
    const leader = reply.leader && roster.idNamed(reply.leader.name);
    this.#forget(reply.id, relayed);
    this.#heardMs.set(to, nowMs);
    if (leader === undefined) this.#suspect(relayed, nowMs);
    else this.#leaders.set(group, leader);
    const refusal =
      request.kind === "mutate"
        ? undefined
        : group === ROOT_GROUP || this.#groups.isCurrent
          ? rights.refusal(origin.link, request)
          : ROOT_GROUP_UNAVAILABLE;
    if (refusal === undefined) this.replies.passOn(origin, reply);
    else this.replies.refuse(origin, refusal);
  }

  /** Answers this node's writes in a batch once it has applied that batch, unless the leader's reply comes first. */
  onProposed(group: Group, at: Slot, writes: readonly ForwardedWrite[]): void {
    const { self, clock, counters } = this.#context;
    const own = writes.filter(({ member }) => member === self);
    if (own.length === 0) return;
    group.awaitedSlots.add(at, group.state.applied, (appliedWrites) => {
      for (const { id, index } of own) {
        const [relayed, applied] = [this.#byId.get(id), appliedWrites[index]];
        if (!relayed?.write || relayed.group !== group.id || !applied || !answers(applied, relayed.write))
          continue;
        this.#forget(id, relayed);
        this.#heardMs.set(relayed.to, clock.nowMs());
        counters.add("writes_answered_by_follower");
        group.replies.answer(relayed.origin, applied.outcome);
      }
    });
  }

  /** Fails the requests that have timed out, lost their link, or were sent to a former leader. */
  tick(nowMs: number): void {
    for (const [id, relayed] of this.#byId) {
      const { origin, request, group, to, link, dueMs, deadlineMs } = relayed;
      const silentMs = nowMs - Math.max(dueMs, this.#heardMs.get(to) ?? 0);
      const isSilent = silentMs >= SILENCE_MS;
      const isReplaced =
        group === ROOT_GROUP
          ? request.kind !== "load" && this.#groups.home.consensus.view.leader !== to
          : isSilent && (this.#leaderOf(relayed) !== to || this.#isGivenUp(relayed, silentMs, nowMs));
      if (isSilent) this.#suspect(relayed, nowMs);
      if (nowMs < deadlineMs && !isReplaced && this.#context.peers.linkTo(to) === link) continue;
      this.#forget(id, relayed);
      const message = `the request was forwarded to the ${leaderText(group)}, which has not responded`;
      this.refuse(origin, request, failure("timeout", "unknown", message));
    }
  }

  /** Group members track the leader directly. Other nodes rely on the last reply. */
  #leaderOf({ group, request, to }: Relayed): NodeId {
    const hosted = request.kind === "copy-page" ? undefined : this.#groups.all.find(({ id }) => id === group);
    return hosted?.consensus.view.leader ?? this.#leaders.get(group) ?? to;
  }

  /** Clients detect unresponsive nodes themselves. For the gateway, this node does so by probing the member. */
  #isGivenUp({ origin, to, link }: Relayed, silentMs: number, nowMs: number): boolean {
    if (origin.call === undefined) return false;
    if (nowMs - (this.#probedMs.get(to) ?? 0) >= SILENCE_MS) {
      this.#probedMs.set(to, nowMs);
      this.#context.transport.sendMessage(link, PROBE);
    }
    return silentMs >= SILENCE_MS + ELECTION_TIMEOUT_MS;
  }

  #forget(id: number, { origin, request }: Relayed): void {
    this.#byId.delete(id);
    if (request.kind === "watch") this.#watches.delete(originText(origin));
    assert(this.#watches.size <= this.#byId.size, "a watch is known only while it is relayed");
  }

  #suspect({ group, to }: Relayed, nowMs: number): void {
    this.#failedMs.set(to, nowMs);
    if (this.#leaders.get(group) === to) this.#leaders.delete(group);
  }

  /** Returns NOBODY if none is reachable. A member that has not opened the group yet does not forward, which prevents loops. */
  #memberOf(group: GroupId): NodeId {
    const { self, peers } = this.#context;
    const all = groupOf(this.#groups.map, group)?.members ?? [];
    if (all.includes(self)) return NOBODY;
    const linked = all.filter((id) => peers.linkTo(id) !== undefined);
    const failedMs = (id: NodeId): number => this.#failedMs.get(id) ?? 0;
    return (
      linked.find((id) => id === this.#leaders.get(group)) ??
      linked.sort((left, right) => failedMs(left) - failedMs(right))[0] ??
      NOBODY
    );
  }
}

function leaderText(group: GroupId): string {
  return group === ROOT_GROUP ? "leader" : `leader of group ${group}`;
}

function originText({ link, id }: Origin): string {
  return `${link}:${id}`;
}
