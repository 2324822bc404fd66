import { FITNESS_LEVELS } from "../../paxos/fitness.ts";
import {
  count,
  declaredMessage,
  declaredPayload,
  each,
  mapped,
  nodeId,
  optional,
  text,
  unchecked,
  word,
} from "../declared-message.ts";
import { groupField } from "../fields.ts";
import {
  APIS,
  type ClusterFacts,
  type GroupVoters,
  type HealthMessage,
  type HealthReport,
  LISTENER_SCOPES,
  LISTENER_STATES,
  type ListenerReport,
  type ReplicaReport,
} from "../health-messages.ts";
import { decodeBytes, MESSAGE_TYPE, type PayloadCodec } from "../payload.ts";
import { kvd } from "../schema.generated.js";
import { alarmsField } from "./alarm-codec.ts";

const names = (list: readonly string[]): readonly string[] => list.map(text("name"));

const REPLICA = declaredMessage<kvd.ReplicaReport.$Properties, ReplicaReport>({
  group: groupField,
  leader: text("name"),
  round: count("round"),
  chosen: count("chosen"),
  oldBelow: count("slot"),
  isBehind: unchecked,
  isDamaged: unchecked,
  isChangingMembers: unchecked,
  isQuorumFull: unchecked,
});

export const LISTENER = declaredMessage<kvd.ListenerReport.$Properties, ListenerReport>({
  api: word("API", APIS),
  state: word("listener state", LISTENER_STATES),
  scope: word("listener scope", LISTENER_SCOPES),
});

const REPORT = declaredMessage<kvd.HealthReport.$Properties, HealthReport>({
  name: text("name"),
  reaches: names,
  disk: word("fitness", FITNESS_LEVELS),
  alarms: alarmsField,
  awaitsBootstrap: unchecked,
  replicas: each(REPLICA),
  listeners: optional(each(LISTENER)),
  etcdMembers: optional(names),
});

export const CLUSTER_FACTS = declaredMessage<kvd.ClusterFacts.$Properties, ClusterFacts>({
  members: names,
  groups: each(declaredMessage<kvd.GroupVoters.$Properties, GroupVoters>({ id: groupField, voters: names })),
  reports: each(REPORT),
});

const HEALTH: PayloadCodec<HealthMessage> = declaredPayload(MESSAGE_TYPE.health, kvd.Health, {
  round: count("round"),
  report: optional(mapped(REPORT.read, REPORT.write)),
  target: optional(nodeId("target")),
  origin: optional(nodeId("origin")),
});

export const encodeHealth = HEALTH.encode;

/** Returns the decoded message, or the reason it is malformed. Never throws. */
export function decodeHealth(payload: Uint8Array): HealthMessage | string {
  return decodeBytes(payload, (reader) => HEALTH.read(reader.skip(1)));
}
