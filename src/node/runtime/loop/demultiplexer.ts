import { copyBytes } from "../../../core/base/bytes.ts";
import { type NodeId, ROOT_GROUP } from "../../../core/base/ids.ts";
import { UNLEARNED_ENTRIES_MAX, WINDOW_SLOTS } from "../../../core/base/limits.ts";
import type { AcceptMessage, ChosenMessage, Message } from "../../../core/paxos/messages.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import { decodeAlarms } from "../../../core/wire/members/alarm-codec.ts";
import { decodeAnnouncement } from "../../../core/wire/members/announcement-codec.ts";
import { decodeDefragment } from "../../../core/wire/members/defragment-codec.ts";
import { decodeHealth } from "../../../core/wire/members/health-codec.ts";
import { decodeLeadMove, decodeSurvey } from "../../../core/wire/members/leading-codec.ts";
import { decodePeer } from "../../../core/wire/members/peer-codec.ts";
import { decodeQuiescence } from "../../../core/wire/members/quiescence-codec.ts";
import { decodeSnapshotMessage } from "../../../core/wire/members/snapshot-codec.ts";
import { payloadKind } from "../../../core/wire/payload.ts";
import type { Group } from "../groups/group.ts";
import type { Groups } from "../groups/groups.ts";
import type { HealthChecks } from "../health/health-checks.ts";
import type { Survey } from "../leading/survey.ts";
import type { Members } from "../members/members.ts";
import type { RootQuiescence } from "../members/root-quiescence.ts";
import type { NodeBase } from "../replica/context.ts";
import type { Arrival, Router } from "../requests/router.ts";
import type { Space } from "../space/space.ts";

/**
 * A `quick` payload is handled immediately, because it gains nothing from batching. A `heartbeat` is quick too, and is
 * the only kind that lets a quiescent node stay quiescent. All other payloads are batched.
 */
export type Haste = "quick" | "heartbeat" | undefined;

/** Handles root group messages. */
const HASTES: Partial<Record<Message["kind"], Haste>> = {
  heartbeat: "heartbeat",
  "heartbeat-ack": "heartbeat",
  accepted: "quick",
  "read-index": "quick",
  "read-index-reply": "quick",
};

interface Receivers {
  readonly groups: Groups;
  readonly router: Router;
  readonly members: Members;
  readonly health: HealthChecks;
}

interface Context extends Pick<NodeBase, "clock" | "counters" | "storage"> {
  readonly quiescence: RootQuiescence;
  readonly space: Space;
  readonly survey: Survey;
}

/** Routes incoming payloads: requests and replies to the router, and member messages to their group. */
export class Demultiplexer {
  readonly #groups: Groups;
  readonly #router: Router;
  readonly #members: Members;
  readonly #health: HealthChecks;
  readonly #context: Context;
  /** Valid for consecutive requests in one datagram. Any other payload may change the permissions. */
  #arrival: Arrival | undefined;

  constructor(context: Context, { groups, router, members, health }: Receivers) {
    this.#health = health;
    this.#groups = groups;
    this.#router = router;
    this.#members = members;
    this.#context = context;
  }

  take(link: LinkId, payload: Uint8Array): Haste {
    const kind = payloadKind(payload);
    if (kind === "request" && this.#arrival?.link === link)
      return void this.#router.onRequest(this.#arrival, payload);
    const { peers } = this.#members;
    // The previous payload may have removed this one's sender.
    this.#members.followRoster();
    this.#arrival = kind === "request" ? this.#router.arrivalAt(link) : undefined;
    if (this.#arrival !== undefined) return void this.#router.onRequest(this.#arrival, payload);
    if (kind === "reply") {
      this.#router.onReply(link, payload);
      return "quick";
    }
    if (kind === undefined) return this.#drop("payload_unknown");
    if (kind === "membership") return this.#onAnnouncement(link, payload);
    const from = peers.memberOf(link);
    if (from === undefined) return this.#drop("peer_message_from_stranger");
    this.#context.counters.trafficWith(from).receivedBytes += payload.length;
    if (kind === "peer") return this.#onPeerMessage(from, payload);
    if (kind === "alarms") return this.#onAlarms(from, link, payload);
    if (kind === "health") return this.#onHealth(from, link, payload);
    if (kind === "survey") return this.#onSurvey(from, link, payload);
    if (kind === "lead-moved") return this.#onLeadMoved(payload);
    if (kind === "shrinking") return this.#onDefragmenting(from, payload);
    const decoded = kind === "rest" ? decodeQuiescence(payload) : decodeSnapshotMessage(payload);
    if (typeof decoded === "string") return this.#drop("peer_message_malformed");
    if ("message" in decoded)
      this.#groups
        .wake(decoded.group)
        ?.snapshots.onMessage(from, decoded.message, this.#context.clock.nowMs());
    else this.#groups.touch(decoded.group)?.onQuiescence(decoded);
    return undefined;
  }

  /** Returns whether the datagram ended with a request. */
  endDatagram(): boolean {
    const hasRequest = this.#arrival !== undefined;
    this.#arrival = undefined;
    return hasRequest;
  }

  #onAnnouncement(link: LinkId, payload: Uint8Array): undefined {
    const from = this.#members.peers.provenMemberOf(link);
    if (from === undefined) return this.#drop("peer_message_from_stranger");
    const decoded = decodeAnnouncement(copyBytes(payload));
    if (typeof decoded === "string") return this.#drop("peer_message_malformed");
    this.#members.trust?.onAnnouncement(from, link, decoded);
  }

  #onAlarms(from: NodeId, link: LinkId, payload: Uint8Array): undefined {
    const decoded = decodeAlarms(payload);
    if (typeof decoded === "string") return this.#drop("peer_message_malformed");
    this.#members.alarms.onHeard(from, link, decoded);
  }

  #onSurvey(from: NodeId, link: LinkId, payload: Uint8Array): Haste {
    const decoded = decodeSurvey(payload);
    if (typeof decoded === "string") return this.#drop("peer_message_malformed");
    this.#context.survey.onMessage(from, link, decoded);
    return decoded.isHurried ? "quick" : "heartbeat";
  }

  #onHealth(from: NodeId, link: LinkId, payload: Uint8Array): undefined {
    const decoded = decodeHealth(payload);
    if (typeof decoded === "string") return this.#drop("peer_message_malformed");
    this.#health.onMessage(from, link, decoded);
  }

  #onLeadMoved(payload: Uint8Array): undefined {
    const decoded = decodeLeadMove(payload);
    if (typeof decoded === "string") return this.#drop("peer_message_malformed");
    this.#groups.get(decoded.group)?.placement.onMoved(decoded);
  }

  #onDefragmenting(from: NodeId, payload: Uint8Array): undefined {
    const decoded = decodeDefragment(payload);
    if (typeof decoded === "string") return this.#drop("peer_message_malformed");
    this.#groups.defragmenter.turns.onHeard(from, decoded.phase);
  }

  #onPeerMessage(from: NodeId, payload: Uint8Array): Haste {
    const decoded = decodePeer(payload);
    if (typeof decoded === "string") return this.#drop("peer_message_malformed");
    const { bootstrapper, disks } = this.#members;
    const { message } = decoded;
    const isHome = decoded.group === ROOT_GROUP;
    const hosted = this.#groups.touch(decoded.group);
    const group = isHome ? this.#groups.home : hosted?.group;
    // Members learn at different times that a group was added or dropped.
    if (group === undefined) return this.#drop("peer_message_of_unknown_group");
    if (group.isSetAside) return this.#drop("peer_message_while_set_aside");
    hosted?.onMessage(from, message);
    if (message.kind === "accept") {
      // It is always safe for an acceptor not to reply. Promises and heartbeats need almost no space.
      if (!this.#hasSpaceFor(group, message)) return this.#drop("accept_without_space");
      if (!bootstrapper.allows(message.value)) return this.#drop("accept_of_foreign_disks");
      if (decoded.forwarded) this.#router.relay.onProposed(group, message.slot, decoded.forwarded);
    }
    if (message.kind === "chosen" && !this.#hasSpaceForPage(group, message))
      return this.#drop("page_without_space");
    disks.witness(from, decoded);
    if (isHome) this.#context.quiescence.onReceived(from, decoded);
    group.receive(from, decoded);
    return isHome ? HASTES[message.kind] : undefined;
  }

  /** A member voting far beyond a gap must conserve memory, and disk space for the snapshot that fills the gap. */
  #hasSpaceFor({ id, consensus, disk, electionEntries }: Group, accept: AcceptMessage): boolean {
    const { space, storage } = this.#context;
    const { slot, value } = accept;
    // Removing this member may be what makes the group writable again, and may need its vote.
    if (disk.fitness === "exhausted")
      return (
        (electionEntries.includes(accept) || value.kind === "membership") &&
        storage.unlearnedEntries(id) < UNLEARNED_ENTRIES_MAX &&
        space.admitForElection(value.bytes.length)
      );
    if (!disk.storesEntries || !space.admitEntries(value.bytes.length)) return false;
    if (slot < consensus.view.chosen + WINDOW_SLOTS) return true;
    return !space.callsFor("limit-votes", id) && storage.unlearnedEntries(id) < UNLEARNED_ENTRIES_MAX;
  }

  #hasSpaceForPage({ fetchesElection, electionEntries }: Group, { values }: ChosenMessage): boolean {
    const { space } = this.#context;
    const bytes = values.reduce((sum, value) => sum + value.bytes.length, 0);
    if (!fetchesElection) return space.admitEntries(bytes);
    const fits = space.admitForElection(bytes);
    if (!fits) electionEntries.onLackOfSpace();
    return fits;
  }

  #drop(counter: string): undefined {
    this.#context.counters.add(counter);
  }
}
