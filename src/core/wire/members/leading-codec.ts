import type { GroupId, NodeId } from "../../base/ids.ts";
import {
  COST_CAUSES,
  type CostReport,
  type PathCost,
  type WriteCost,
} from "../../paxos/leader/write-cost.ts";
import {
  amount,
  count,
  declaredMessage,
  declaredPayload,
  each,
  nodeId,
  unchecked,
  word,
} from "../declared-message.ts";
import { groupField } from "../fields.ts";
import { decodeBytes, MESSAGE_TYPE, type PayloadCodec } from "../payload.ts";
import { kvd } from "../schema.generated.js";

/** A question that its receiver answers at once, or that answer. Both tell what their sender has measured. */
export interface SurveyMessage extends CostReport {
  readonly round: number;
  readonly isAnswer: boolean;
  /** The sender is thinking of a hand-over, and asks all members to measure often. */
  readonly isHurried: boolean;
  readonly padding: Uint8Array;
}

/** The last two are the operator's: `named` with a target, and `failover` without one. */
export const MOVE_REASONS = ["unfit", "preferred", "speed", "named", "failover"] as const;

/** A hand-over that has succeeded, as the former leader tells it. */
export interface LeadMove {
  readonly group: GroupId;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly reason: (typeof MOVE_REASONS)[number];
  /** What took most of a write's time under the former leader. */
  readonly cause: WriteCost["cause"];
  /** What a write cost under the former leader, and was expected to cost under the new one; 0 if unknown. */
  readonly fromMs: number;
  readonly toMs: number;
  /** How many recent moves were for speed, including this one. */
  readonly streak: number;
}

const PATH = declaredMessage<kvd.PathCost.$Properties, PathCost>({
  to: nodeId("member"),
  exchangeMs: amount("exchange"),
  distanceMs: amount("distance"),
  loss: amount("loss"),
});

const SURVEY: PayloadCodec<SurveyMessage> = declaredPayload(MESSAGE_TYPE.survey, kvd.Survey, {
  round: count("round"),
  isAnswer: unchecked,
  isHurried: unchecked,
  diskMs: amount("commit"),
  lateMs: amount("lateness"),
  isBusy: unchecked,
  paths: each(PATH),
  padding: unchecked,
});

const LEAD_MOVE: PayloadCodec<LeadMove> = declaredPayload(MESSAGE_TYPE["lead-moved"], kvd.LeadMoved, {
  group: groupField,
  from: nodeId("former leader"),
  to: nodeId("leader"),
  reason: word("reason", MOVE_REASONS),
  cause: word("cause", COST_CAUSES),
  fromMs: amount("former cost"),
  toMs: amount("cost"),
  streak: count("streak"),
});

export const encodeSurvey = SURVEY.encode;
export const encodeLeadMove = LEAD_MOVE.encode;

/** The message, or why it is malformed. Never throws. */
export function decodeSurvey(payload: Uint8Array): SurveyMessage | string {
  return decodeBytes(payload, (reader) => SURVEY.read(reader.skip(1)));
}

/** The message, or why it is malformed. Never throws. */
export function decodeLeadMove(payload: Uint8Array): LeadMove | string {
  return decodeBytes(payload, (reader) => LEAD_MOVE.read(reader.skip(1)));
}
