// What nearly every component may need. Each picks its fields from these, and names any higher component beside them.

import type { Bounds } from "../../../core/base/bounds.ts";
import type { GroupId, NodeId, Slot } from "../../../core/base/ids.ts";
import type { Machine } from "../../../core/kv/machine.ts";
import type { TransportService } from "../../../core/transport/service.ts";
import type { LeaderHint } from "../../../core/wire/status-messages.ts";
import type { SnapshotStorage } from "../../storage/snapshot.ts";
import type { Identity } from "../../storage/storage.ts";
import type { CommitQueue } from "../base/commit-queue.ts";
import type { NodeDeps } from "../base/node-deps.ts";
import type { NodeOptions } from "../base/node-options.ts";
import type { Roster } from "../base/roster.ts";
import type { AlarmScope, Alarms } from "../metrics/alarms.ts";
import type { Counters } from "../metrics/counters.ts";
import type { Load } from "../metrics/load.ts";
import type { Measures } from "../metrics/measures.ts";
import type { State } from "../state/state.ts";
import type { GroupClock } from "./cluster-clock.ts";
import type { Consensus } from "./consensus.ts";

export interface NodeBase extends NodeDeps {
  readonly options: NodeOptions;
  readonly bounds: Bounds;
  readonly identity: Identity;
  /** The id and the name of this node. */
  readonly self: NodeId;
  readonly name: string;
  /** The members of the cluster. */
  readonly roster: Roster;
  readonly transport: TransportService;
  readonly commits: CommitQueue;
  readonly counters: Counters;
  readonly alarms: Alarms;
  readonly measures: Measures;
  readonly load: Load;
  readonly homeState: {
    readonly machine: Pick<Machine, "sideLog" | "compacted" | "leaderPolicy" | "principals">;
  };
}

/** The fields of every reply besides its body. The group keeps them up to date. */
export interface ReplyHead {
  /** All lower slots are applied. A session that has seen this reply must never read older state. Set only by the root group. */
  applied: Slot;
  /** The store's revision at that slot. */
  revision: number;
  leader: LeaderHint | undefined;
}

/** Group components that are created first, because links and permissions depend on the root group's. */
export interface GroupCore {
  readonly consensus: Consensus;
  readonly state: State;
  readonly time: GroupClock;
  readonly head: ReplyHead;
}

export interface GroupBase extends Omit<NodeBase, "alarms">, GroupCore {
  readonly group: GroupId;
  /** The members of this group; `roster` has those of the whole cluster. */
  readonly groupRoster: Pick<Roster, "members" | "nameOf">;
  /** Alarms from non-root groups identify their group. */
  readonly alarms: AlarmScope;
  readonly snapshotStorage: SnapshotStorage;
}
