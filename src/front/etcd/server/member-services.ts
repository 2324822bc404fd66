import type { NodeStatus } from "../../../core/wire/status-messages.ts";
import { EtcdError, etcdError } from "../protocol/errors.ts";
import type { Service } from "../protocol/service.ts";
import { hashKeys } from "../services/hash.ts";
import { hasLeader, isLearner, type LocalNode, type NodeView } from "./local-node.ts";

export function clusterService(node: LocalNode): Service<"Cluster"> {
  return {
    MemberList: async (_request, call) => {
      const { status, members } = await node.look();
      return {
        header: call.header(status.revision),
        members: members.map(({ id, name, endpoint, isLearner, url }) => ({
          ID: BigInt(id),
          name,
          peerURLs: [`udp://${endpoint}`],
          clientURLs: url === undefined ? [] : [url],
          isLearner,
        })),
      };
    },
  };
}

/** Each answer describes the local node. Only MoveLeader needs a leader. */
export function maintenanceService(
  node: LocalNode,
  version: string,
  measuredStatus: () => Promise<NodeStatus>,
): Omit<Service<"Maintenance">, "Snapshot"> {
  return {
    Status: async (_request, call) => {
      const [view, measured] = await Promise.all([node.look(), measuredStatus().catch(() => undefined)]);
      const { status, members } = view;
      const leader = hasLeader(status) ? members.find(({ name }) => name === status.leader?.name) : undefined;
      const header = call.header(status.revision);
      return {
        header,
        version,
        dbSize: status.stateBytes,
        dbSizeInUse: status.stateBytes,
        leader: BigInt(leader?.id ?? 0),
        raftIndex: status.chosen,
        raftAppliedIndex: status.applied,
        raftTerm: header.raftTerm,
        isLearner: isLearner(view),
        storageVersion: version.replace(/\d+$/, "0"),
        dbSizeQuota: measured?.measures?.figures.get("disk_usable_bytes"),
        downgradeInfo: { enabled: false },
        errors: [
          ...(leader === undefined ? [etcdError("noLeader").message] : []),
          ...alarmsOf(view).map(({ memberID, alarm }) => `memberID:${memberID} alarm:${alarm} `),
        ],
      };
    },
    Alarm: async ({ action, alarm }, call) => {
      if (action === "ACTIVATE")
        throw new EtcdError(
          "Unimplemented",
          "kvd: a node raises and clears its alarms itself; see kvadm status",
        );
      const view = await node.look();
      const isListed = action === "GET" && alarm !== "CORRUPT";
      return { header: call.header(view.status.revision), alarms: isListed ? alarmsOf(view) : [] };
    },
    Hash: (_request, call) => hashKeys(0, call),
    HashKV: ({ revision }, call) => hashKeys(revision, call),
    MoveLeader: async ({ targetID }, call) => {
      const { status, members } = await node.look();
      if (status.role !== "leader") throw etcdError("notLeader");
      const target = members.find(({ id }) => BigInt(id) === targetID);
      if (target === undefined || target.isLearner) throw etcdError("badTransferee");
      const leader = await call.auditedClient.operator.handOver(target.name, call.options);
      if (leader !== target.name)
        throw new EtcdError("Aborted", `kvd: ${target.name} did not take over, and ${leader} leads now`);
      return { header: call.header(status.revision) };
    },
    // kvd reuses its free pages, so there is nothing to do.
    Defragment: async (_request, call) => ({ header: call.header((await node.look()).status.revision) }),
  };
}

function alarmsOf({ isFull, status }: NodeView): readonly { memberID: bigint; alarm: "NOSPACE" }[] {
  return isFull ? [{ memberID: BigInt(status.id), alarm: "NOSPACE" }] : [];
}

export function healthService(node: LocalNode): Service<"Health"> {
  return { Check: async () => ({ status: node.isLeaderless ? "NOT_SERVING" : "SERVING" }) };
}
