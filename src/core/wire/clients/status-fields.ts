import type protobuf from "protobufjs/minimal.js";
import { sharedVersion } from "../../base/cluster-version.ts";
import { TIME_BUCKETS } from "../../base/time-buckets.ts";
import {
  amount,
  converted,
  count,
  declaredMessage,
  each,
  mapped,
  optional,
  positive,
  slot,
  text,
  unchecked,
  word,
} from "../declared-message.ts";
import {
  amountField,
  bytesField,
  countField,
  groupField,
  malformed,
  nodeField,
  slotField,
  textField,
  usedBallotField,
} from "../fields.ts";
import { leaderHintField, NAME_CHARACTERS_MAX } from "../leader-hint.ts";
import { alarmsField } from "../members/alarm-codec.ts";
import { CLUSTER_FACTS, LISTENER } from "../members/health-codec.ts";
import { LEADING_STATUS } from "../members/leading-codec.ts";
import type { AnswerOf } from "../reply-messages.ts";
import type { Request, RequestOf } from "../request-messages.ts";
import { kvd } from "../schema.generated.js";
import type { GroupStatus, NodeMeasures, NodeStatus, PathStatus, PeerStatus } from "../status-messages.ts";
import type { ReplyHead } from "./common-fields.ts";

// Pings, and a node's status with its metrics.

const ROLES: readonly NodeStatus["role"][] = ["follower", "candidate", "leader"];
const CLUSTER_ID_BYTES = 32;
const TEXT_CHARACTERS_MAX = 4096;
const LIST_MAX = 1024;
const MEASURES_LIST_MAX = 256;

/** The sender name appears in alarms and counter names. */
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
  { vote, prefix, heldFrom, waitMs, timeMs }: AnswerOf<"pong">,
): kvd.PongReply.$Properties {
  if (vote === undefined)
    return {
      ...head,
      prefix: prefix ?? null,
      heldFrom: heldFrom ?? null,
      waitMs: waitMs ?? null,
      timeMs: timeMs ?? null,
    };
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
      ...(body.timeMs !== 0 && { timeMs: countField(body.timeMs, "time") }),
    };
  const ballot = usedBallotField(body.ballot, "ballot");
  const index = body.index === 0 ? undefined : slotField(body.index, "index");
  return { kind: "pong", vote: { ballot, epoch: countField(body.epoch, "epoch"), index } };
}

const PATH = declaredMessage<kvd.PathStatus.$Properties, PathStatus>({
  datagramBytes: count("datagram bytes"),
  acked: count("acknowledged packets"),
  lost: count("lost packets"),
  largeLost: count("lost packets"),
  windowBytes: amount("window"),
  queuedBytes: count("queued bytes"),
  smallestRttMs: optional(amount("rtt")),
  keysAgeMs: optional((ms: number) => (ms ? amountField(ms, "age of keys") : undefined)),
});

const PEER = declaredMessage<kvd.PeerStatus.$Properties, PeerStatus>({
  name: text("name"),
  up: unchecked,
  rttMs: amount("rtt"),
  loss: amount("loss"),
  path: optional(PATH.read),
});

const GROUP = declaredMessage<kvd.GroupStatus.$Properties, GroupStatus>({
  id: groupField,
  leader: text("name"),
  resting: unchecked,
  chosen: count("chosen"),
  applied: count("applied"),
  keys: count("keys"),
  stateBytes: count("bytes"),
  requests: count("requests"),
  copiedKeys: count("keys"),
});

/** The reply header also has `id`, `leader`, `applied` and `revision`, so these status fields are renamed on the wire. */
export const STATUS = declaredMessage<kvd.StatusReply.$Properties, NodeStatus>({
  clusterId: (id) => (id.length === CLUSTER_ID_BYTES ? id : malformed(`a cluster id of ${id.length} bytes`)),
  id: converted(
    ({ node }) => nodeField(node, "node"),
    (node) => ({ node }),
  ),
  name: text("name"),
  endpoint: text("endpoint", NAME_CHARACTERS_MAX + 6),
  role: word("role", ROLES),
  serving: unchecked,
  ballot: text("ballot"),
  leader: converted(
    ({ nodeLeader }) => leaderHintField(nodeLeader),
    (nodeLeader) => ({ nodeLeader }),
  ),
  version: text("version"),
  startCount: positive("start count"),
  chosen: slot("chosen"),
  applied: converted(
    ({ nodeApplied }) => slotField(nodeApplied, "applied"),
    (nodeApplied) => ({ nodeApplied }),
  ),
  stateDurable: slot("state durable"),
  firstKept: slot("first kept"),
  end: slot("end"),
  digest: unchecked,
  stateHash: count("state hash"),
  damaged: count("damaged"),
  counters: converted(
    ({ counters }) => new Map(listed(counters, LIST_MAX).map(counterField)),
    (counters) => ({ counters: [...counters].map(([name, value]) => ({ name, value })) }),
  ),
  revision: converted(
    ({ nodeRevision }) => countField(nodeRevision, "revision"),
    (nodeRevision) => ({ nodeRevision }),
  ),
  keys: count("keys"),
  leaderLeaseMs: count("lease"),
  leased: unchecked,
  timeMs: amount("cluster time"),
  logBytes: count("log bytes"),
  stateBytes: count("state bytes"),
  alarms: (alarms) => listed(alarms, LIST_MAX).map(text("alarm", TEXT_CHARACTERS_MAX)),
  clusterAlarms: optional(alarmsField),
  voters: (voters) => listed(voters, LIST_MAX).map(text("voter")),
  peers: (peers) => listed(peers, LIST_MAX).map(PEER.read),
  clusterVersion: optional(sharedVersion),
  doorUrl: optional(text("URL", TEXT_CHARACTERS_MAX)),
  leading: optional(mapped(LEADING_STATUS.read, LEADING_STATUS.write)),
  health: optional(mapped(CLUSTER_FACTS.read, CLUSTER_FACTS.write)),
  listeners: optional(each(LISTENER)),
  groups: optional(each(GROUP)),
  measures: optional(mapped(measuresField, measuresBody)),
});

function counterField({ name, value }: kvd.Counter.$Properties): [string, number] {
  return [textField(name ?? "", NAME_CHARACTERS_MAX, "counter"), amountField(value ?? 0, "counter")];
}

export function measuresBody({
  wallMs,
  figures: metrics,
  settings,
  timings,
}: NodeMeasures): kvd.NodeMeasures.$Properties {
  return {
    wallMs,
    figures: [...metrics].map(([name, value]) => ({ name, value })),
    settings: [...settings].map(([name, value]) => ({ name, value })),
    timings: [...timings].map(([name, counts]) => ({ name, counts: [...counts] })),
  };
}

export function measuresField(body: kvd.NodeMeasures.$Properties): NodeMeasures {
  const { wallMs, figures: metrics, settings, timings } = body;
  return {
    wallMs: amountField(wallMs ?? 0, "wall clock"),
    figures: new Map(listed(metrics).map(({ name, value }) => [nameField(name), metricField(value ?? 0)])),
    settings: new Map(
      listed(settings).map(({ name, value }) => [
        nameField(name),
        textField(value ?? "", NAME_CHARACTERS_MAX, "setting"),
      ]),
    ),
    timings: new Map(listed(timings).map(({ name, counts }) => [nameField(name), countsField(counts ?? [])])),
  };
}

function listed<T>(list: readonly T[] | null | undefined, lengthMax = MEASURES_LIST_MAX): readonly T[] {
  if (list === null || list === undefined) return [];
  return list.length <= lengthMax ? list : malformed(`a list has too many items: ${list.length}`);
}

function nameField(name: string | null | undefined): string {
  return textField(name ?? "", NAME_CHARACTERS_MAX, "name");
}

function metricField(value: number): number {
  return Number.isFinite(value) ? value : malformed(`figure ${value}`);
}

function countsField(counts: readonly number[]): readonly number[] {
  if (counts.length > TIME_BUCKETS) malformed(`${counts.length} buckets`);
  return counts.map((count) => countField(count, "count"));
}
