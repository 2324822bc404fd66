// With up to three voters, a follower serves a write or a linearizable read in one round trip to the leader. A client next
// to a follower then needs two by going to the leader itself: one to get there, and one for the leader's quorum.
//
// Whether a member really is faster depends on more than its distance: on the number of voters, the leader lease, and its
// own health. The client therefore times a linearizable read at each member, which takes the same hops as a write.

import { type GroupId, ROOT_GROUP } from "../../core/base/ids.ts";
import type { Clock } from "../../core/base/seams.ts";
import { groupOf } from "../../core/kv/shards/map.ts";
import { LINEARIZABLE } from "../../core/wire/request-messages.ts";
import type { CallOptions } from "./call.ts";
import { type Directory, isBarred, type KnownNode } from "./directory.ts";

/** A short-lived client would spend more on the measurement than it gains. */
export const REQUESTS_MIN = 8;
/** The pause between measurements doubles up to `MEASURE_MS`, because the first often meets cold or busy members. */
const MEASURE_MS_MIN = 500;
export const MEASURE_MS = 30_000;
/** A member must save this much, and this share of the leader's latency. */
const GAIN = { ms: 4, share: 0.25 };
/** The first probe of a member includes the handshake. */
const PROBES = 3;
const PROBE_TIMEOUT_MS = 2_000;

export interface ShortcutsHost {
  readonly clock: Pick<Clock, "nowMs">;
  readonly directory: Directory;
  /** The network's round-trip time to a node; 0 if it is unknown or the node is overloaded. */
  readonly distanceMs: (node: KnownNode) => number;
  readonly start: (call: CallOptions) => void;
}

/** The way to one leader of a group. */
interface Route {
  readonly leader: KnownNode;
  via: KnownNode | undefined;
  /** Since the last measurement. */
  requests: number;
  measuredMs: number;
  pauseMs: number;
}

/** Finds, for each group, a member that serves this client clearly faster than the leader does. */
export class Shortcuts {
  readonly #host: ShortcutsHost;
  readonly #routes = new Map<GroupId, Route>();

  constructor(host: ShortcutsHost) {
    this.#host = host;
  }

  /** Whether requests for the root group avoid its leader. */
  get isInUse(): boolean {
    return this.#routes.get(ROOT_GROUP)?.via !== undefined;
  }

  /** The member for a new request of this group, if any. */
  take(group: GroupId, nowMs: number): KnownNode | undefined {
    const leader = this.#host.directory.leaderOf(group);
    if (leader === undefined) return undefined;
    let route = this.#routes.get(group);
    if (route?.leader !== leader) {
      route = { leader, via: undefined, requests: 0, measuredMs: Number.NEGATIVE_INFINITY, pauseMs: 0 };
      this.#routes.set(group, route);
    }
    if (++route.requests >= REQUESTS_MIN && nowMs - route.measuredMs >= route.pauseMs)
      this.#measure(group, route, nowMs);
    return route.via;
  }

  /** Call when a node has failed a request. It is not used again before the next measurement. */
  onFailure(node: KnownNode): void {
    for (const route of this.#routes.values())
      if (route.via === node) [route.via, route.requests, route.pauseMs] = [undefined, 0, MEASURE_MS_MIN];
  }

  #measure(group: GroupId, route: Route, nowMs: number): void {
    route.requests = 0;
    if (this.#host.distanceMs(route.leader) < GAIN.ms) {
      route.via = undefined;
      return;
    }
    route.measuredMs = nowMs;
    route.pauseMs = Math.min(MEASURE_MS, Math.max(MEASURE_MS_MIN, 2 * route.pauseMs));
    this.#time(route.leader, group, (leaderMs) => {
      let limitMs = leaderMs - Math.max(GAIN.ms, GAIN.share * leaderMs);
      for (const node of this.#followersOf(group, route.leader))
        this.#time(node, group, (ms) => {
          if (ms < limitMs) [route.via, limitMs] = [node, ms];
          else if (route.via === node) route.via = undefined;
        });
    });
  }

  #followersOf(group: GroupId, leader: KnownNode): readonly KnownNode[] {
    const { directory } = this.#host;
    const { map, nodes } = directory.shards;
    const members =
      group === ROOT_GROUP
        ? directory.members
        : nodes.filter(({ id }) => groupOf(map, group)?.members.includes(id));
    return members.map((hint) => directory.named(hint)).filter((node) => node !== leader && !isBarred(node));
  }

  /** Reports the shortest of several reads at a node. Reports nothing if one of them fails. */
  #time(
    node: KnownNode,
    group: GroupId,
    report: (ms: number) => void,
    earlierMs: readonly number[] = [],
  ): void {
    if (earlierMs.length === PROBES) return report(Math.min(...earlierMs));
    const { clock, start } = this.#host;
    const startMs = clock.nowMs();
    start({
      target: { kind: "node", address: node.address, group },
      changes: false,
      timeoutMs: PROBE_TIMEOUT_MS,
      giveUpMs: startMs + PROBE_TIMEOUT_MS,
      request: (id, timeoutMs) => ({ kind: "floor", id, timeoutMs, consistency: LINEARIZABLE }),
      settle: () => this.#time(node, group, report, [...earlierMs, clock.nowMs() - startMs]),
      fail: () => this.onFailure(node),
    });
  }
}
