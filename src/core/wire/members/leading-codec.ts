import type { GroupId, NodeId } from "../../base/ids.ts";
import { LEADER_POLICY } from "../../base/leader-policy.ts";
import { COST_CAUSES, type CostReport, type PathCost } from "../../paxos/leader/write-cost.ts";
import {
  amount,
  count,
  declaredMessage,
  declaredPayload,
  each,
  mapped,
  nodeId,
  optional,
  shaped,
  text,
  unchecked,
  word,
} from "../declared-message.ts";
import { groupField } from "../fields.ts";
import { decodeBytes, MESSAGE_TYPE, type PayloadCodec } from "../payload.ts";
import { kvd } from "../schema.generated.js";
import { type LeadingStatus, MOVE_REASONS, type MoveGrounds, type MoveStatus } from "../status-messages.ts";

/** Requests of one kind: the number and size of those that succeeded, and the total latency of all. */
export type Traffic = Readonly<Record<"count" | "ms" | "bytes", number>>;

/** A latency probe or its immediate reply. Both carry the sender's measurements. */
export interface SurveyMessage extends CostReport {
  readonly round: number;
  readonly isAnswer: boolean;
  /** The sender is considering a leadership transfer, and asks all members to measure often. */
  readonly isHurried: boolean;
  readonly traffic: readonly Traffic[];
  readonly padding: Uint8Array;
}

/** A completed leadership transfer, as reported by the former leader. */
export interface LeadMove extends MoveGrounds {
  readonly group: GroupId;
  readonly from: NodeId;
  readonly to: NodeId;
  /** Number of recent leadership transfers made to reduce latency, including this one. */
  readonly streak: number;
  /** The traffic just before the transfer. Empty if the transfer must not be reverted. */
  readonly baseline: readonly Traffic[];
}

const TRAFFIC = declaredMessage<kvd.Traffic.$Properties, Traffic>({
  count: amount("requests"),
  ms: amount("latency"),
  bytes: amount("size"),
});

const PATH = declaredMessage<kvd.PathCost.$Properties, PathCost>({
  to: nodeId("member"),
  exchangeMs: amount("exchange"),
  distanceMs: amount("distance"),
  loss: amount("loss"),
});

const COST_FIELDS = {
  diskMs: amount("commit"),
  lateMs: amount("lateness"),
  isBusy: unchecked,
  paths: each(PATH),
};

const REASON_FIELDS = {
  reason: word("reason", MOVE_REASONS),
  cause: word("cause", COST_CAUSES),
  fromMs: amount("former cost"),
  toMs: amount("cost"),
  isRevert: optional((isSet: boolean) => isSet || undefined),
};

const SURVEY: PayloadCodec<SurveyMessage> = declaredPayload(MESSAGE_TYPE.survey, kvd.Survey, {
  round: count("round"),
  isAnswer: unchecked,
  isHurried: unchecked,
  ...COST_FIELDS,
  traffic: each(TRAFFIC),
  padding: unchecked,
});

const LEAD_MOVE: PayloadCodec<LeadMove> = declaredPayload(MESSAGE_TYPE["lead-moved"], kvd.LeadMoved, {
  group: groupField,
  from: nodeId("former leader"),
  to: nodeId("leader"),
  ...REASON_FIELDS,
  streak: count("streak"),
  baseline: each(TRAFFIC),
});

const COSTS = declaredMessage<kvd.CostReport.$Properties, CostReport>(COST_FIELDS);

const MOVE = declaredMessage<kvd.MoveStatus.$Properties, MoveStatus>({
  from: text("former leader"),
  to: text("leader"),
  ...REASON_FIELDS,
  ageMs: amount("age"),
});

export const LEADING_STATUS = declaredMessage<kvd.LeadingStatus.$Properties, LeadingStatus>({
  policy: shaped(LEADER_POLICY),
  lastMove: optional(mapped(MOVE.read, MOVE.write)),
  costs: optional(mapped(COSTS.read, COSTS.write)),
});

export const encodeSurvey = SURVEY.encode;
export const encodeLeadMove = LEAD_MOVE.encode;

/** Returns the decoded message, or the reason it is malformed. Never throws. */
export function decodeSurvey(payload: Uint8Array): SurveyMessage | string {
  return decodeBytes(payload, (reader) => SURVEY.read(reader.skip(1)));
}

/** Returns the decoded message, or the reason it is malformed. Never throws. */
export function decodeLeadMove(payload: Uint8Array): LeadMove | string {
  return decodeBytes(payload, (reader) => LEAD_MOVE.read(reader.skip(1)));
}
