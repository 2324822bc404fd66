// Everything that the components of a group take. Only `Group` and those that create one use it whole.

import { ROOT_GROUP } from "../../../core/base/ids.ts";
import type { LinkRights } from "../access/link-rights.ts";
import type { LinkSources } from "../access/link-sources.ts";
import type { Refusals } from "../access/refusals.ts";
import { Compaction } from "../history/compaction.ts";
import type { NodeKeyring } from "../keys/node-keyring.ts";
import type { Survey } from "../leading/survey.ts";
import type { Members } from "../members/members.ts";
import type { RootQuiescence } from "../members/root-quiescence.ts";
import type { AuditNotes } from "../replica/audit-notes.ts";
import type { GroupBase, GroupCore, NodeBase } from "../replica/context.ts";
import { Replies } from "../replies/replies.ts";
import { MemberSpace } from "../space/member-space.ts";
import type { Space } from "../space/space.ts";
import type { MemoryLevels } from "../writes/memory-levels.ts";
import { Proposals } from "../writes/proposals.ts";

/** The components that all groups of a node share. */
export interface GroupHost
  extends NodeBase,
    Pick<Members, "peers" | "trust" | "disks" | "vouching" | "bootstrapper"> {
  readonly auditNotes: AuditNotes;
  readonly space: Space;
  /** Undefined when links are unencrypted. */
  readonly keyring: NodeKeyring | undefined;
  readonly quiescence: RootQuiescence;
  readonly rights: LinkRights;
  readonly sources: LinkSources;
  readonly refusals: Refusals;
  readonly survey: Survey;
  readonly resultLevels: MemoryLevels;
  readonly expiryLevels: MemoryLevels;
}

export interface GroupContext extends Omit<GroupHost, "alarms">, GroupBase {
  readonly replies: Replies;
  readonly proposals: Proposals;
  readonly compaction: Compaction;
  readonly memberSpace: MemberSpace;
}

export function groupContext(node: GroupHost, core: GroupCore): GroupContext {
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
