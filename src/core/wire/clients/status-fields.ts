import type protobuf from "protobufjs/minimal.js";
import { CLUSTER_0_2, sharedVersion } from "../../base/cluster-version.ts";
import type { GroupId } from "../../base/ids.ts";
import { TIME_BUCKETS } from "../../base/time-buckets.ts";
import {
  amountField,
  bytesField,
  countField,
  malformed,
  nodeField,
  positiveField,
  slotField,
  textField,
  usedBallotField,
  wordField,
  wordNumber,
} from "../fields.ts";
import { leaderHintField, NAME_CHARACTERS_MAX } from "../leader-hint.ts";
import type { AnswerOf } from "../reply-messages.ts";
import type { Request, RequestOf } from "../request-messages.ts";
import { kvd } from "../schema.generated.js";
import type { GroupStatus, NodeMeasures, NodeStatus, PathStatus, PeerStatus } from "../status-messages.ts";
import type { ReplyHead } from "./common-fields.ts";

// Pings, and a node's status with its measures.

const ROLES: readonly NodeStatus["role"][] = ["follower", "candidate", "leader"];
const CLUSTER_ID_BYTES = 32;
const TEXT_CHARACTERS_MAX = 4096;
const LIST_MAX = 1024;
const MEASURES_LIST_MAX = 256;

type StatusBody = Omit<kvd.StatusReply.$Properties, "id" | "applied" | "revision" | "servedBy" | "leader">;

/** It appears in an alarm and in the name of a counter. */
const SENDER = /^[ -~]{0,96}$/;

export function pingBody({ id, wantsVote, overloadedBy }: RequestOf<"ping">): kvd.PingRequest.$Properties {
  if (overloadedBy !== undefined) return { id, overloaded: true, overloadedBy };
  return wantsVote ? { id, wantsStanding: true } : { id };
}

export function readPing(reader: protobuf.Reader): Request {
  const body = kvd.PingRequest.decode(reader);
  const id = countField(body.id, "id");
  if (body.overloaded) {
    if (!SENDER.test(body.overloadedBy)) malformed("the sender is neither a principal nor an address");
    return { kind: "ping", id, overloadedBy: body.overloadedBy };
  }
  return body.wantsStanding ? { kind: "ping", id, wantsVote: true } : { kind: "ping", id };
}

export function pongBody(
  head: ReplyHead,
  { vote, prefix, heldFrom, waitMs }: AnswerOf<"pong">,
): kvd.PongReply.$Properties {
  if (vote === undefined)
    return { ...head, prefix: prefix ?? null, heldFrom: heldFrom ?? null, waitMs: waitMs ?? null };
  const { id, applied, revision, servedBy, leader } = head;
  const { ballot, epoch, index = 0 } = vote;
  return { id, applied, revision, servedBy, leader, ballot, epoch, index };
}

export function pongField(body: kvd.PongReply): AnswerOf<"pong"> {
  if (body.ballot === 0)
    return {
      kind: "pong",
      ...(body.prefix.length > 0 && { prefix: bytesField(body.prefix) }),
      ...(body.heldFrom !== 0 && { heldFrom: countField(body.heldFrom, "id") }),
      ...(body.waitMs !== 0 && { waitMs: countField(body.waitMs, "wait") }),
    };
  const ballot = usedBallotField(body.ballot, "ballot");
  const index = body.index === 0 ? undefined : slotField(body.index, "index");
  return { kind: "pong", vote: { ballot, epoch: countField(body.epoch, "epoch"), index } };
}

/** The body of a status reply without the common head. */
export function statusBody(status: NodeStatus): StatusBody {
  const { id, role, leader, applied, revision, alarms, voters, peers, counters, measures, ...same } = status;
  return {
    ...same,
    node: id,
    role: wordNumber(ROLES, role),
    nodeLeader: leader ?? null,
    nodeApplied: applied,
    nodeRevision: revision,
    alarms: [...alarms],
    voters: [...voters],
    peers: [...peers],
    groups: [...(status.groups ?? [])],
    counters: [...counters].map(([name, value]) => ({ name, value })),
    measures: measures === undefined ? null : measuresBody(measures),
  };
}

export function statusField(body: kvd.StatusReply): NodeStatus {
  const { measures } = body;
  return {
    ...identityPart(body),
    ...logPart(body),
    ...healthPart(body),
    ...(body.clusterVersion > CLUSTER_0_2 && { clusterVersion: sharedVersion(body.clusterVersion) }),
    ...(body.doorUrl !== "" && { doorUrl: textField(body.doorUrl, TEXT_CHARACTERS_MAX, "URL") }),
    ...(body.groups.length === 0 ? {} : { groups: body.groups.map(groupStatusField) }),
    ...(measures === null || measures === undefined ? {} : { measures: measuresField(measures) }),
  };
}

function identityPart(body: kvd.StatusReply) {
  if (body.clusterId.length !== CLUSTER_ID_BYTES) malformed(`a cluster id of ${body.clusterId.length} bytes`);
  return {
    id: nodeField(body.node, "node"),
    name: textField(body.name, NAME_CHARACTERS_MAX, "name"),
    endpoint: textField(body.endpoint, NAME_CHARACTERS_MAX + 6, "endpoint"),
    clusterId: body.clusterId,
    role: wordField(ROLES, body.role, "role"),
    serving: body.serving,
    ballot: textField(body.ballot, NAME_CHARACTERS_MAX, "ballot"),
    leader: leaderHintField(body.nodeLeader),
    version: textField(body.version, NAME_CHARACTERS_MAX, "version"),
    startCount: positiveField(body.startCount, "start count"),
  };
}

function logPart(body: kvd.StatusReply) {
  return {
    chosen: slotField(body.chosen, "chosen"),
    applied: slotField(body.nodeApplied, "applied"),
    stateDurable: slotField(body.stateDurable, "state durable"),
    firstKept: slotField(body.firstKept, "first kept"),
    end: slotField(body.end, "end"),
    digest: body.digest,
    stateHash: countField(body.stateHash, "state hash"),
    damaged: countField(body.damaged, "damaged"),
  };
}

function healthPart(body: kvd.StatusReply) {
  const longest = Math.max(body.alarms.length, body.voters.length, body.peers.length, body.counters.length);
  if (longest > LIST_MAX) malformed(`a list has too many items: ${longest}`);
  const counters = new Map<string, number>();
  for (const { name, value } of body.counters) {
    counters.set(textField(name ?? "", NAME_CHARACTERS_MAX, "counter"), amountField(value ?? 0, "counter"));
  }
  return {
    revision: countField(body.nodeRevision, "revision"),
    keys: countField(body.keys, "keys"),
    leaderLeaseMs: countField(body.leaderLeaseMs, "lease"),
    leased: body.leased,
    timeMs: amountField(body.timeMs, "cluster time"),
    logBytes: countField(body.logBytes, "log bytes"),
    stateBytes: countField(body.stateBytes, "state bytes"),
    alarms: body.alarms.map((alarm) => textField(alarm, TEXT_CHARACTERS_MAX, "alarm")),
    voters: body.voters.map((voter) => textField(voter, NAME_CHARACTERS_MAX, "voter")),
    peers: body.peers.map(peerField),
    counters,
  };
}

function peerField(body: kvd.PeerStatus.$Properties): PeerStatus {
  return {
    name: textField(body.name ?? "", NAME_CHARACTERS_MAX, "name"),
    up: body.up ?? false,
    rttMs: amountField(body.rttMs ?? 0, "rtt"),
    loss: amountField(body.loss ?? 0, "loss"),
    ...(body.path === null || body.path === undefined ? {} : { path: pathField(body.path) }),
  };
}

function pathField(body: kvd.PathStatus.$Properties): PathStatus {
  return {
    datagramBytes: countField(body.datagramBytes ?? 0, "datagram bytes"),
    acked: countField(body.acked ?? 0, "acknowledged packets"),
    lost: countField(body.lost ?? 0, "lost packets"),
    largeLost: countField(body.largeLost ?? 0, "lost packets"),
    windowBytes: amountField(body.windowBytes ?? 0, "window"),
    queuedBytes: countField(body.queuedBytes ?? 0, "queued bytes"),
    ...(body.keysAgeMs ? { keysAgeMs: amountField(body.keysAgeMs, "age of keys") } : {}),
  };
}

function groupStatusField(body: kvd.GroupStatus.$Properties): GroupStatus {
  return {
    id: (body.id ?? 0) as GroupId,
    leader: textField(body.leader ?? "", NAME_CHARACTERS_MAX, "name"),
    resting: body.resting === true,
    chosen: countField(body.chosen ?? 0, "chosen"),
    applied: countField(body.applied ?? 0, "applied"),
    keys: countField(body.keys ?? 0, "keys"),
    stateBytes: countField(body.stateBytes ?? 0, "bytes"),
    requests: countField(body.requests ?? 0, "requests"),
    copiedKeys: countField(body.copiedKeys ?? 0, "keys"),
  };
}

export function measuresBody({
  wallMs,
  figures,
  settings,
  timings,
}: NodeMeasures): kvd.NodeMeasures.$Properties {
  return {
    wallMs,
    figures: [...figures].map(([name, value]) => ({ name, value })),
    settings: [...settings].map(([name, value]) => ({ name, value })),
    timings: [...timings].map(([name, counts]) => ({ name, counts: [...counts] })),
  };
}

export function measuresField(body: kvd.NodeMeasures.$Properties): NodeMeasures {
  const { wallMs, figures, settings, timings } = body;
  return {
    wallMs: amountField(wallMs ?? 0, "wall clock"),
    figures: new Map(listed(figures).map(({ name, value }) => [nameField(name), figureField(value ?? 0)])),
    settings: new Map(
      listed(settings).map(({ name, value }) => [
        nameField(name),
        textField(value ?? "", NAME_CHARACTERS_MAX, "setting"),
      ]),
    ),
    timings: new Map(listed(timings).map(({ name, counts }) => [nameField(name), countsField(counts ?? [])])),
  };
}

function listed<T>(list: readonly T[] | null | undefined): readonly T[] {
  if (list === null || list === undefined) return [];
  return list.length <= MEASURES_LIST_MAX ? list : malformed(`a list has too many items: ${list.length}`);
}

function nameField(name: string | null | undefined): string {
  return textField(name ?? "", NAME_CHARACTERS_MAX, "name");
}

function figureField(value: number): number {
  return Number.isFinite(value) ? value : malformed(`figure ${value}`);
}

function countsField(counts: readonly number[]): readonly number[] {
  if (counts.length > TIME_BUCKETS) malformed(`${counts.length} buckets`);
  return counts.map((count) => countField(count, "count"));
}
