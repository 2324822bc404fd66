import { DEFRAGMENT_LIMITED, databaseSizes, defragmentationOf } from "../../../core/wire/disk-metrics.ts";
import type { NodeStatus } from "../../../core/wire/status-messages.ts";
import { EtcdError, etcdError } from "../../../system/etcd-protocol/errors.ts";
import { readable } from "../services/floor.ts";
import { hashKeys } from "../services/hash.ts";
import type { EtcdCall, Service } from "../services/service.ts";
import { etcdAlarms, ownEtcdAlarms } from "./alarms.ts";
import { hasLeader, isLearner, type LocalNode } from "./local-node.ts";

/** The client's deadline usually expires much sooner. */
const DEFRAGMENT_MS_MAX = 24 * 3_600_000;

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

/** Each response describes the local node. Only MoveLeader needs a leader. */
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
        ...databaseSizes(measured ?? status),
        leader: BigInt(leader?.id ?? 0),
        raftIndex: status.chosen,
        raftAppliedIndex: status.applied,
        raftTerm: header.raftTerm,
        isLearner: isLearner(view),
        storageVersion: version.replace(/\d+$/, "0"),
        downgradeInfo: { enabled: false },
        errors: [
          ...(leader === undefined ? [etcdError("noLeader").message] : []),
          ...ownEtcdAlarms(view).map(({ memberID, alarm }) => `memberID:${memberID} alarm:${alarm} `),
        ],
      };
    },
    Alarm: async ({ action, alarm }, call) => {
      if (action === "ACTIVATE")
        throw new EtcdError(
          "Unimplemented",
          "kvd: alarms are raised and cleared automatically; see kvadm status",
        );
      const view = await node.look();
      const raised = call.isHealthCheck ? ownEtcdAlarms(view) : etcdAlarms(view);
      const wanted = raised.filter((one) => alarm === "NONE" || one.alarm === alarm);
      return { header: call.header(view.status.revision), alarms: action === "GET" ? wanted : [] };
    },
    Hash: (_request, call) => hashKeys(0, call),
    HashKV: ({ revision }, call) => hashKeys(revision, call),
    MoveLeader: async ({ targetID }, call) => {
      const { status, members } = await node.look();
      if (status.role !== "leader") throw etcdError("notLeader");
      const target = members.find(({ id }) => BigInt(id) === targetID);
      if (target === undefined || target.isLearner) throw etcdError("badTransferee");
      const { to: leader } = await call.port.read({ kind: "hand-over", to: target.name });
      if (leader !== target.name)
        throw new EtcdError(
          "Aborted",
          `kvd: ${target.name} did not take over, and ${leader} is now the leader`,
        );
      return { header: call.header(status.revision) };
    },
    Defragment: async (_request, call) => {
      await node.look();
      if (node.hasLeader) await discardHidden(call);
      const status = await defragment(call);
      const { neededBytes, isDamaged, isLimited } = defragmentationOf(status);
      if (isDamaged)
        throw new EtcdError("DataLoss", "kvd: a file on this member is damaged; run kvadm check");
      if (isLimited)
        throw new EtcdError("ResourceExhausted", `kvd: this member cannot defragment: ${DEFRAGMENT_LIMITED}`);
      if (neededBytes === 0) return { header: call.header(status.revision) };
      const needed = `${Math.ceil(neededBytes / 2 ** 20)} MiB`;
      throw new EtcdError(
        "ResourceExhausted",
        `kvd: defragmentation requires ${needed} of free disk space; free up space and try again`,
      );
    },
  };
}

/**
 * kvd retains compacted revisions for undo, but a client that defragments expects that space back. Changes at the floor
 * revision are kept, because a watch may start there.
 */
async function discardHidden(call: EtcdCall): Promise<void> {
  const { floor, compacted } = await readable(call);
  const wanted = floor - 1;
  if (wanted <= compacted) return;
  // The leader retains the history that a backup needs.
  await call.port.execute({
    kind: "compact",
    revision: wanted,
    wanted,
  });
}

/** Defragments the node's files, and resolves with its status when done. */
async function defragment(call: EtcdCall): Promise<NodeStatus> {
  const port = call.port.with({ signal: call.signal, timeoutMs: DEFRAGMENT_MS_MAX });
  await port.read({ kind: "shorten-log", keep: 0, shrink: true, defragment: true });
  return (await port.read({ kind: "status" })).status;
}

export function healthService(node: LocalNode): Service<"Health"> {
  return {
    Check: async () => ({ status: node.isLeaderless || node.isLeftBehind ? "NOT_SERVING" : "SERVING" }),
  };
}
