import { unreachable } from "../../core/base/assert.ts";
import type { GroupId, Slot } from "../../core/base/ids.ts";
import { ROOT_GROUP } from "../../core/base/ids.ts";
import type { Address } from "../../core/base/seams.ts";
import { decodeShape } from "../../core/base/shape.ts";
import { formatEndpoint, isUrl } from "../../core/base/text/endpoint-text.ts";
import { EMPTY_MAP, groupOf } from "../../core/kv/shards/map.ts";
import type { LinkId } from "../../core/transport/service.ts";
import type { ShardView } from "../../core/wire/clients/shard-codec.ts";
import { SHARD_VIEW } from "../../core/wire/clients/shard-codec.ts";
import type { Reply } from "../../core/wire/reply-messages.ts";
import type { LeaderHint } from "../../core/wire/status-messages.ts";
import { NodeTimeouts } from "./node-timeouts.ts";
import type { Target } from "./target.ts";

/** Maximum time that a handshake may delay requests that another node could serve. */
const OPENING_TIMEOUT_MS = 150;
/** How long a request with no link waits for an overloaded node. Connecting to the others would slow them too. */
const OVERLOADED_OPENING_MS = 2_000;

const REFUSALS_MIN = 2;
const WITHOUT_UDP =
  "where UDP is blocked, the endpoint can be the URL of the HTTP port, as in https://HOST:7480";

/** Times in ms on the client's monotonic clock. */
export type NodePhase =
  | { readonly kind: "closed"; readonly notBeforeMs: number }
  | {
      readonly kind: "opening";
      readonly link: LinkId;
      readonly sinceMs: number;
      readonly isOverloaded?: true;
    }
  | { readonly kind: "up"; readonly link: LinkId };

/** A node known to this client. */
export interface KnownNode {
  readonly endpoint: string;
  readonly address: Address;
  /** From the node's last welcome message. */
  name: string | undefined;
  phase: NodePhase;
  /** The last root group applied slot that the node reported, and the latest attempt ID at that time. */
  applied: Slot;
  repliedAfterId: number;
  /** Whether its last reply named no leader of the root group. It would hold a long poll without learning of any change. */
  isLeaderless: boolean;
  /** Attempts in flight to this node. `longPolls` counts those that the node may hold open. */
  outstanding: number;
  longPolls: number;
  /** The start of the silence timer: the node's last message or the start of the oldest wait, whichever is later. */
  quietSinceMs: number;
  probedMs: number;
  /** The last probe response: its arrival time, and the oldest attempt still pending on the node. */
  held: { readonly atMs: number; readonly from: number | undefined };
  timeouts: NodeTimeouts;
  /** Number of consecutive key or handshake rejections. */
  refusals: number;
  /** Why the node is unavailable to this client, if known. Printed after its address. */
  obstacle: { readonly kind: "refusal" | "network"; readonly text: string } | undefined;
  /** The link's queue was full, so nothing is sent before this time. */
  fullUntilMs: number;
}

/** `isGiven` is set for configured endpoints. */
export type Contact = Pick<KnownNode, "address" | "endpoint" | "obstacle"> & { readonly isGiven: boolean };

export type Choice =
  | { readonly kind: "send"; readonly node: KnownNode; readonly link: LinkId }
  | { readonly kind: "open"; readonly node: KnownNode }
  | { readonly kind: "wait" };

const WAIT: Choice = { kind: "wait" };
const NO_SHARDS: ShardView = { map: EMPTY_MAP, nodes: [] };

/** Tracks the nodes and the leader, and selects a node for each request. */
export class Directory {
  readonly #nodes = new Map<string, KnownNode>();
  #rotation = 0;
  leader: KnownNode | undefined;
  /** The members listed in the last welcome message; initially empty. */
  members: readonly LeaderHint[] = [];

  /** The configured endpoints. */
  readonly seeds: readonly KnownNode[];
  #onlySeeds = false;
  /** The cached shard map. Fetched on the first `moved` response. */
  shards = NO_SHARDS;
  /** How many times a restored cluster has replaced the known one. */
  restores = 0;
  readonly #groupLeaders = new Map<GroupId, KnownNode | undefined>();

  /** With `onlySeeds`, discovered nodes are never contacted. */
  constructor(seeds: readonly Address[], onlySeeds = false) {
    this.seeds = [...new Set(seeds.map((seed) => this.add(seed)))];
    this.#onlySeeds = onlySeeds;
  }

  nodes(): IterableIterator<KnownNode> {
    return this.#nodes.values();
  }

  /** The nodes besides the root group's leader that this client may contact. */
  get others(): readonly KnownNode[] {
    return [...this.#nodes.values()].filter((node) => node !== this.leader && !isBarred(node));
  }

  /** Returns the node with this address, adding it if necessary. */
  add(address: Address): KnownNode {
    const endpoint = formatEndpoint(address);
    const known = this.#nodes.get(endpoint);
    if (known !== undefined) return known;
    const node: KnownNode = {
      endpoint,
      address: { host: address.host, port: address.port },
      name: undefined,
      phase: { kind: "closed", notBeforeMs: this.#onlySeeds ? Number.POSITIVE_INFINITY : 0 },
      applied: 0 as Slot,
      repliedAfterId: 0,
      isLeaderless: false,
      outstanding: 0,
      longPolls: 0,
      quietSinceMs: 0,
      probedMs: 0,
      held: { atMs: 0, from: undefined },
      timeouts: new NodeTimeouts(),
      refusals: 0,
      obstacle: undefined,
      fullUntilMs: 0,
    };
    this.#nodes.set(endpoint, node);
    return node;
  }

  /**
   * Resolves a leader hint to a node. Prefers a linked node of that name to the hint's address, which this client may
   * be unable to reach.
   */
  named(hint: LeaderHint): KnownNode {
    for (const node of this.#nodes.values())
      if (node.name === hint.name && node.phase.kind === "up") return node;
    return this.add(hint);
  }

  /**
   * Whether all nodes have rejected this client. Two rejections per node are required, because a lagging node may not
   * have a new key yet.
   */
  get isClosed(): boolean {
    return this.#nodes.values().every(({ refusals }) => refusals >= REFUSALS_MIN);
  }

  /** Stores the shard map from the reply to a map request. */
  learnMap(content: Uint8Array): void {
    const view = decodeShape(SHARD_VIEW, content);
    if (typeof view === "string" || view.map.epoch < this.shards.map.epoch) return;
    this.shards = view;
    for (const id of this.#groupLeaders.keys())
      if (groupOf(view.map, id) === undefined) this.#groupLeaders.delete(id);
  }

  /** Keeps only the addresses. */
  forgetCluster(): void {
    this.restores++;
    this.shards = NO_SHARDS;
    this.#groupLeaders.clear();
    for (const node of this.#nodes.values()) node.applied = 0 as Slot;
  }

  leaderOf(group: GroupId): KnownNode | undefined {
    return group === ROOT_GROUP ? this.leader : this.#groupLeaders.get(group);
  }

  setLeader(group: GroupId, node: KnownNode | undefined): void {
    if (group === ROOT_GROUP) this.leader = node;
    else this.#groupLeaders.set(group, node);
  }

  /** Updates the group's leader from a reply sent by `node`. */
  learnLeader(group: GroupId, { leader, servedBy }: Reply, node: KnownNode): void {
    const known = this.leaderOf(group);
    if (group === ROOT_GROUP) node.isLeaderless = leader === undefined;
    if (leader === undefined) {
      if (known === node) this.setLeader(group, undefined);
    } else if (leader.name === servedBy) {
      // Prefer the address that the leader responded from to the one in the membership.
      this.setLeader(group, node);
    } else if (known?.address.port !== leader.port || known.address.host !== leader.host) {
      this.setLeader(group, this.named(leader));
    }
  }

  /** Clears all cached leader entries that point to the node. */
  depose(node: KnownNode): void {
    for (const group of [ROOT_GROUP, ...this.#groupLeaders.keys()])
      if (this.leaderOf(group) === node) this.setLeader(group, undefined);
  }

  /** Chooses a node for `target`. Falls back to `avoid` only if no other node is available. */
  choose(target: Target, avoid: KnownNode | undefined, nowMs: number, group = ROOT_GROUP): Choice {
    // In a large cluster most nodes would only forward a shard group read, so send it to the group's leader.
    if (target.kind === "replica" && group !== ROOT_GROUP && this.leaderOf(group) !== avoid)
      return this.choose({ kind: "leader" }, avoid, nowMs, group);
    switch (target.kind) {
      case "node":
        return chooseNode(this.add(target.address), nowMs);
      case "leader": {
        const leader = this.leaderOf(group);
        if (leader === undefined) return this.#chooseReplica(avoid, nowMs);
        return isReachable(leader, nowMs) ? chooseNode(leader, nowMs) : this.#chooseReplica(leader, nowMs);
      }
      case "replica":
        return this.#chooseReplica(avoid, nowMs);
      default:
        return unreachable(target);
    }
  }

  /** Like `choose`, but prefers a node that knows a leader. */
  chooseForLongPoll(target: Target, avoid: KnownNode | undefined, nowMs: number, group = ROOT_GROUP): Choice {
    let choice = this.choose(target, avoid, nowMs, group);
    for (let left = this.#nodes.size; left > 0 && choice.kind === "send" && choice.node.isLeaderless; left--)
      choice = this.choose(target, avoid, nowMs, group);
    return choice;
  }

  /**
   * Returns the next node to connect to, if any. Former members come last, newest first. A long-lived client knows so
   * many that the first would be due again before it had tried them all.
   */
  nextToOpen(nowMs: number): KnownNode | undefined {
    let former: KnownNode | undefined;
    for (const node of this.#nodes.values()) {
      if (node.phase.kind !== "closed" || node.phase.notBeforeMs > nowMs) continue;
      if (this.#isListed(node)) return node;
      former = node;
    }
    return former;
  }

  /** Returns the detail for a timeout message. `refusal` is the most recent rejection from any node. */
  silenceReason(target: Target, refusal: string | undefined): string {
    const asked = target.kind === "node" ? [this.add(target.address)] : [...this.nodes()];
    if (refusal !== undefined && target.kind !== "node") return `: ${refusal}`;
    const known = asked.flatMap(({ endpoint, obstacle }) =>
      obstacle ? [`${endpoint} ${obstacle.text}`] : [],
    );
    const isUdp = this.seeds.every(({ address }) => !isUrl(address.host));
    const advice = isUdp && refusal === undefined && this.members.length === 0 ? ` (${WITHOUT_UDP})` : "";
    if (known.length > 0) return `: ${known.join("; ")}${advice}`;
    if (refusal !== undefined) return `: ${refusal}`;
    if (this.members.length > 0) return "";
    const silent = ` from ${asked.map(({ endpoint }) => endpoint).join(", ")}: is kvd running there?`;
    return isUdp ? `${silent} The network must allow UDP packets of 1,200 bytes${advice}` : silent;
  }

  /** Whether the node is a configured endpoint or a member. */
  #isListed(node: KnownNode): boolean {
    const { host, port } = node.address;
    return this.seeds.includes(node) || this.members.some((one) => one.host === host && one.port === port);
  }

  #chooseReplica(avoid: KnownNode | undefined, nowMs: number): Choice {
    const nodes = [...this.#nodes.values()];
    this.#rotation = (this.#rotation + 1) % Math.max(1, nodes.length);
    let isOpening = false;
    for (let index = 0; index < nodes.length; index++) {
      const node = nodes[(index + this.#rotation) % nodes.length] as KnownNode;
      if (node.phase.kind === "up" && node !== avoid) return { kind: "send", node, link: node.phase.link };
      isOpening ||= isWorthWaiting(node, nowMs);
    }
    if (isOpening) return WAIT;
    const closed = this.nextToOpen(nowMs);
    if (closed !== undefined) return { kind: "open", node: closed };
    return avoid === undefined ? WAIT : chooseNode(avoid, nowMs);
  }
}

/** Whether the client's options forbid contacting this node. */
export function isBarred({ phase }: KnownNode): boolean {
  return phase.kind === "closed" && phase.notBeforeMs === Number.POSITIVE_INFINITY;
}

function chooseNode(node: KnownNode, nowMs: number): Choice {
  switch (node.phase.kind) {
    case "up":
      return { kind: "send", node, link: node.phase.link };
    case "opening":
      return WAIT;
    case "closed":
      return node.phase.notBeforeMs <= nowMs ? { kind: "open", node } : WAIT;
    default:
      return unreachable(node.phase);
  }
}

function isWorthWaiting({ phase }: KnownNode, nowMs: number): boolean {
  return (
    phase.kind === "opening" &&
    nowMs - phase.sinceMs < (phase.isOverloaded ? OVERLOADED_OPENING_MS : OPENING_TIMEOUT_MS)
  );
}

function isReachable(node: KnownNode, nowMs: number): boolean {
  switch (node.phase.kind) {
    case "up":
      return true;
    case "opening":
      return nowMs - node.phase.sinceMs < OPENING_TIMEOUT_MS;
    case "closed":
      return node.phase.notBeforeMs <= nowMs;
    default:
      return unreachable(node.phase);
  }
}
