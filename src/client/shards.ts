import { hasCode } from "../core/base/errors.ts";
import type { GroupId } from "../core/base/ids.ts";
import { GROUPS_MAX } from "../core/base/limits.ts";
import { pauseBeforeRetry } from "../core/calls/pause.ts";
import type { ShardMap } from "../core/kv/shards/map.ts";
import { misplacedCount } from "../core/kv/shards/map.ts";
import type { MapChange } from "../core/kv/shards/map-change.ts";
import { changedMap, mapOperation } from "../core/kv/shards/map-change.ts";
import { GROUP_SIZE, spreadPlan } from "../core/kv/shards/plans.ts";
import type { ShardView } from "../core/wire/clients/shard-codec.ts";
import { Deadline } from "./arguments/deadline.ts";
import { bytesOf } from "./arguments/key-bytes.ts";
import { misuse, validateOptions, wholeNumber } from "./arguments/misuse.ts";
import { REQUEST_NAMES } from "./arguments/option-names.ts";
import type { Caller } from "./calls/caller.ts";
import { Directory } from "./calls/directory.ts";
import { LEADER } from "./calls/target.ts";
import { Operator } from "./operator.ts";
import type { Bytes, RequestOptions } from "./options.ts";

const LOOK_MS = 100;

/** Computes the desired shard map changes. Called again if the map is modified concurrently. */
export type MapPlan = (view: ShardView) => readonly MapChange[];

/** Reads and changes the shard map. */
export class Shards {
  readonly #caller: Caller;
  readonly #directory: Directory;

  constructor(caller: Caller, directory: Directory) {
    this.#caller = caller;
    // A client that refuses sharded keys may read the map, but must not route its requests by it.
    this.#directory = caller.isOnlyUnsharded ? new Directory([]) : directory;
  }

  /** Returns the current shard map and the cluster's nodes. */
  async view(options: RequestOptions = {}): Promise<ShardView> {
    validateOptions("option", options, REQUEST_NAMES);
    this.#directory.learnMap(
      (await this.#caller.ask(LEADER, { kind: "map", known: 0 }, options)).body.content,
    );
    return this.#directory.shards;
  }

  /** Updates the shard map and returns the result. The cluster then moves the shards in the background. */
  async change(plan: MapPlan, options: RequestOptions = {}): Promise<ShardMap> {
    validateOptions("option", options, REQUEST_NAMES);
    const { timeoutMs = this.#caller.timeoutMs } = options;
    const deadline = new Deadline({ ...options, timeoutMs }, this.#caller);
    try {
      for (;;) {
        const map = await this.#attempt(plan, deadline);
        if (map !== undefined) return map;
        deadline.check("the shard map keeps changing");
      }
    } finally {
      deadline.end();
    }
  }

  /** Spreads a prefix evenly over this many three-node groups; 0 merges it back into the root group. */
  async spread(prefix: Bytes, groups: number, options: RequestOptions = {}): Promise<ShardMap> {
    if (wholeNumber(groups, "groups") > GROUPS_MAX)
      throw misuse(`a cluster can have at most ${GROUPS_MAX} groups`);
    const wanted = { prefix: bytesOf(prefix), groups, size: GROUP_SIZE };
    const { members } = (await new Operator(this.#caller).members(options)).membership;
    const nodes = members.filter(({ role }) => role !== "learner").map(({ id }) => id);
    return this.change(({ map }) => spreadPlan(map, { ...wanted, nodes }), options);
  }

  /** Resolves when all shard moves are complete. Only `signal` limits the wait; `timeoutMs` applies to each poll. */
  async settled(options: RequestOptions = {}): Promise<ShardMap> {
    for (;;) {
      const { map } = await this.view(options);
      if (map.move === undefined && map.prefixes.every((prefix) => misplacedCount(prefix) === 0)) return map;
      await pauseBeforeRetry(this.#caller.timers, LOOK_MS, options.signal);
    }
  }

  /** Returns the admin interface for one group. */
  operator(group: GroupId): Operator {
    return new Operator(this.#caller.in(group));
  }

  /** Undefined when the map has changed since it was read. */
  async #attempt(plan: MapPlan, deadline: Deadline): Promise<ShardMap | undefined> {
    const view = await this.view(deadline.request);
    const changes = plan(view);
    const map = changedMap(view.map, changes);
    if (typeof map === "string") throw misuse(map);
    const operation = mapOperation(view.map.epoch, changes);
    try {
      await this.#caller.change(() => operation, deadline.request);
      return map;
    } catch (error) {
      if (hasCode(error, "condition_failed")) return undefined;
      throw error;
    }
  }
}
