import { type GroupId, ROOT_GROUP } from "../../core/base/ids.ts";
import type { SnapshotStorage } from "../storage/snapshot.ts";
import type { Roster } from "./base/roster.ts";
import { Compaction } from "./history/compaction.ts";
import type { AlarmScope } from "./metrics/alarms.ts";
import type { NodeContext } from "./node-context.ts";
import type { GroupClock } from "./replica/cluster-clock.ts";
import type { Consensus } from "./replica/consensus.ts";
import { Replies, type ReplyHead } from "./replies/replies.ts";
import { MemberSpace } from "./space/member-space.ts";
import type { State } from "./state/state.ts";
import { Proposals } from "./writes/proposals.ts";

/** Group components that are created first, because links and permissions depend on the root group's. */
export interface GroupCore {
  readonly consensus: Consensus;
  readonly state: State;
  readonly time: GroupClock;
  readonly head: ReplyHead;
}

/** The context shared by a group's components. Extends the node context. */
export interface GroupContext extends Omit<NodeContext, "alarms">, GroupCore {
  readonly group: GroupId;
  /** The members of this group; `roster` has those of the whole cluster. */
  readonly groupRoster: Pick<Roster, "members" | "nameOf">;
  /** Alarms from non-root groups identify their group. */
  readonly alarms: AlarmScope;
  readonly replies: Replies;
  readonly proposals: Proposals;
  readonly compaction: Compaction;
  readonly memberSpace: MemberSpace;
  readonly snapshotStorage: SnapshotStorage;
}

export function groupContext(node: NodeContext, core: GroupCore): GroupContext {
  const { roster, alarms, options, storage } = node;
  const { group, membership } = core.consensus;
  return {
    ...node,
    ...core,
    group,
    groupRoster:
      group === ROOT_GROUP ? roster : { members: membership.members, nameOf: (id) => roster.nameOf(id) },
    alarms: alarms.of(group),
    replies: new Replies(node, core.head),
    proposals: new Proposals(node.bounds),
    compaction: new Compaction(options.history, core.state.machine),
    memberSpace: new MemberSpace(node, group),
    snapshotStorage: storage.snapshots(group),
  };
}
