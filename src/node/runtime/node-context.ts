import type { Bounds } from "../../core/base/bounds.ts";
import type { ClusterVersion } from "../../core/base/cluster-version.ts";
import type { GroupId, NodeId } from "../../core/base/ids.ts";
import type { Machine } from "../../core/kv/machine.ts";
import type { ReplicaView } from "../../core/paxos/effects.ts";
import type { LinkId, TransportService } from "../../core/transport/service.ts";
import type { Identity } from "../storage/storage.ts";
import type { LinkRights } from "./access/link-rights.ts";
import type { LinkSources } from "./access/link-sources.ts";
import type { Refusals } from "./access/refusals.ts";
import type { CommitQueue } from "./base/commit-queue.ts";
import type { NodeDeps } from "./base/node-deps.ts";
import type { NodeOptions } from "./base/node-options.ts";
import type { Roster } from "./base/roster.ts";
import type { NodeKeyring } from "./keys/node-keyring.ts";
import type { Survey } from "./leading/survey.ts";
import type { RootQuiescence } from "./members/root-quiescence.ts";
import type { Alarms } from "./metrics/alarms.ts";
import type { Counters } from "./metrics/counters.ts";
import type { Load } from "./metrics/load.ts";
import type { Measures } from "./metrics/measures.ts";
import type { AuditNotes } from "./replica/audit-notes.ts";
import type { Space } from "./space/space.ts";
import type { ResultLevels } from "./writes/result-levels.ts";

/**
 * The context shared by a node's components. Each takes this context, plus its direct dependencies as further
 * arguments. Classes imported by this file cannot take it, because that would create an import cycle.
 */
export interface NodeContext extends NodeDeps, MembersView {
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
  readonly quiescence: RootQuiescence;
  /** Undefined when links are unencrypted. */
  readonly keyring: NodeKeyring | undefined;
  readonly survey: Survey;
  readonly rights: LinkRights;
  readonly refusals: Refusals;
  readonly counters: Counters;
  readonly alarms: Alarms;
  readonly space: Space;
  readonly resultLevels: ResultLevels;
  readonly measures: Measures;
  readonly load: Load;
  readonly sources: LinkSources;
  readonly auditNotes: AuditNotes;
  readonly homeState: {
    readonly machine: Pick<Machine, "sideLog" | "compacted" | "leaderPolicy" | "principals">;
  };
}

/** The interface to `Members`. It avoids importing those classes, since they depend on the context. */
export interface MembersView {
  readonly peers: { linkTo(node: NodeId): LinkId | undefined; hasLastingKey(node: NodeId): boolean };
  readonly trust:
    | { readonly newcomers: readonly NodeId[]; approve(key: Uint8Array): string | undefined }
    | undefined;
  readonly disks: {
    readonly bootstrap: { readonly id: Uint8Array | undefined };
    readonly clusterVersion: ClusterVersion;
    readonly commonVersion: ClusterVersion;
    save(nowMs: number, isForced: boolean): void;
    incarnationOf(node: NodeId): Uint8Array | undefined;
    etcdUrlOf(node: NodeId): string | undefined;
    hasServedNetwork(node: NodeId): boolean;
    onOpened(group: GroupId, view: ReplicaView): void;
  };
  readonly vouching: { readonly mayVote: boolean };
  readonly bootstrapper: { readonly reason: string | undefined };
}
