import type protobuf from "protobufjs/minimal.js";
import type { GroupId, Slot } from "../../base/ids.ts";
import { HEARTBEAT_MS_MAX, PAGE_SLOTS_MAX } from "../../base/limits.ts";
import { FITNESS_LEVELS } from "../../paxos/fitness.ts";
import type {
  AcceptedMessage,
  AcceptMessage,
  HeartbeatAckMessage,
  HeartbeatMessage,
  Progress,
} from "../../paxos/messages.ts";
import { count, declaredMessage, nodeId } from "../declared-message.ts";
import { amountField, countField, malformed, positiveField, slotField, usedBallotField } from "../fields.ts";
import { encodePayload, MESSAGE_TYPE } from "../payload.ts";
import { kvd } from "../schema.generated.js";
import type { ForwardedWrite, Piggyback } from "./received.ts";
import { type Received, received, type SpaceReport, stateBody, stateField } from "./received.ts";
import { valueField, valueKindNumber } from "./value-codec.ts";

/** These messages are on the path of every write or linearizable read, so their codecs are hand-written. */
export const PHASE_TWO = {
  accept: { type: MESSAGE_TYPE.accept, encode: encodeAccept, read: decodeAccept },
  accepted: { type: MESSAGE_TYPE.accepted, encode: encodeAccepted, read: decodeAccepted },
  heartbeat: { type: MESSAGE_TYPE.heartbeat, encode: encodeHeartbeat, read: decodeHeartbeat },
  "heartbeat-ack": {
    type: MESSAGE_TYPE["heartbeat-ack"],
    encode: encodeHeartbeatAck,
    read: decodeHeartbeatAck,
  },
};

const FORWARDED = declaredMessage<kvd.ForwardedWrite.$Properties, ForwardedWrite>({
  member: nodeId("member"),
  id: count("request id"),
  index: count("index"),
});

const SPACE = declaredMessage<kvd.SpaceReport.$Properties, SpaceReport>({
  freeBytes: count("free bytes"),
  unusedBytes: count("unused bytes"),
  reserveBytes: count("reserve"),
  flushed: count("watermark"),
});

function encodeAccept(group: GroupId, message: AcceptMessage, { forwarded }: Piggyback): Uint8Array {
  const { ballot, slot, chosen, value } = message;
  const body = {
    group,
    ballot,
    slot,
    chosen,
    valueKind: valueKindNumber(value),
    value: value.bytes,
    forwarded: forwarded?.map(FORWARDED.write) ?? null,
  };
  return encodePayload(MESSAGE_TYPE.accept, kvd.Accept, body);
}

function decodeAccept(reader: protobuf.Reader): Received {
  const body = kvd.Accept.decode(reader);
  const accept = received(body.group, {
    kind: "accept",
    ballot: usedBallotField(body.ballot, "ballot"),
    slot: slotField(body.slot, "slot"),
    chosen: slotField(body.chosen, "chosen"),
    value: valueField(body.valueKind, body.value),
  });
  return body.forwarded.length === 0 ? accept : { ...accept, forwarded: body.forwarded.map(FORWARDED.read) };
}

function encodeAccepted(group: GroupId, message: AcceptedMessage): Uint8Array {
  const { ballot, progress } = message;
  const body = { group, ballot, slots: message.slots as Slot[], ...progress, fitness: fitnessBody(progress) };
  return encodePayload(MESSAGE_TYPE.accepted, kvd.Accepted, body);
}

function decodeAccepted(reader: protobuf.Reader): Received {
  const body = kvd.Accepted.decode(reader);
  return received(body.group, {
    kind: "accepted",
    ballot: usedBallotField(body.ballot, "ballot"),
    slots: slotsField(body.slots),
    progress: progressField(body),
  });
}

/** `timeMs` is the leader's cluster time. `state` is a hash of the state that a majority agrees on. */
function encodeHeartbeat(
  group: GroupId,
  message: HeartbeatMessage,
  { timeMs, state, rests, durableEnd }: Piggyback,
): Uint8Array {
  const { ballot, round, chosen, digest, durableEverywhere, serving, leaseMs, settled } = message;
  const { stateAt, stateHash } = stateBody(state);
  const body = {
    group,
    ballot,
    round,
    chosen,
    digest,
    durableEverywhere,
    serving,
    timeMs,
    leaseMs,
    settled,
    stateAt,
    stateHash,
    rests,
    durableEnd,
    periodMs: message.periodMs ?? null,
  };
  return encodePayload(MESSAGE_TYPE.heartbeat, kvd.Heartbeat, body);
}

function decodeHeartbeat(reader: protobuf.Reader): Received {
  const body = kvd.Heartbeat.decode(reader);
  const message: HeartbeatMessage = {
    kind: "heartbeat",
    ballot: usedBallotField(body.ballot, "ballot"),
    round: countField(body.round, "round"),
    chosen: slotField(body.chosen, "chosen"),
    digest: body.digest,
    durableEverywhere: slotField(body.durableEverywhere, "durable everywhere"),
    serving: body.serving,
    leaseMs: amountField(body.leaseMs, "lease"),
    settled: positiveField(body.settled, "settled epoch"),
    ...(body.periodMs > 0 && { periodMs: Math.min(body.periodMs, HEARTBEAT_MS_MAX) }),
  };
  return received(body.group, message, {
    timeMs: amountField(body.timeMs, "cluster time"),
    state: stateField(body),
    rests: body.rests,
    durableEnd: slotField(body.durableEnd, "durable end"),
  });
}

/** `state` is the hash of the sender's state. */
function encodeHeartbeatAck(
  group: GroupId,
  message: HeartbeatAckMessage,
  { state, rests, resultsLevel, expiriesLevel, space }: Piggyback,
): Uint8Array {
  const { ballot, round, digest, granted, progress } = message;
  const { learned, stateDurable, writeAgeMs, epoch, lacksState = null } = progress;
  const { stateAt, stateHash } = stateBody(state);
  const body = {
    group,
    ballot,
    round,
    digest,
    granted,
    learned,
    stateDurable,
    writeAgeMs,
    epoch,
    lacksState,
    fitness: fitnessBody(progress),
    periodMsMax: message.periodMsMax ?? null,
    stateAt,
    stateHash,
    rests,
    resultsLevel: resultsLevel || null,
    expiriesLevel: expiriesLevel || null,
    space: space ?? null,
  };
  return encodePayload(MESSAGE_TYPE["heartbeat-ack"], kvd.HeartbeatAck, body);
}

function decodeHeartbeatAck(reader: protobuf.Reader): Received {
  const body = kvd.HeartbeatAck.decode(reader);
  const message: HeartbeatAckMessage = {
    kind: "heartbeat-ack",
    ballot: usedBallotField(body.ballot, "ballot"),
    round: countField(body.round, "round"),
    digest: body.digest,
    granted: body.granted,
    progress: progressField(body),
    ...(body.periodMsMax > 0 && { periodMsMax: body.periodMsMax }),
  };
  const piggyback = { timeMs: 0, state: stateField(body), rests: body.rests, durableEnd: 0 };
  const ack = received(body.group, message, piggyback);
  return {
    ...ack,
    ...(body.resultsLevel > 0 && { resultsLevel: body.resultsLevel }),
    ...(body.expiriesLevel > 0 && { expiriesLevel: body.expiriesLevel }),
    ...(body.space && { space: SPACE.read(body.space) }),
  };
}

/** Checks that the slots are sorted and non-empty. Reuses the decoder's array. */
function slotsField(slots: number[]): readonly Slot[] {
  if (slots.length === 0 || slots.length > PAGE_SLOTS_MAX)
    malformed(`${slots.length} slots accepted at once`);
  let previous = -1;
  for (const [index, value] of slots.entries()) {
    const slot = slotField(value, "slot");
    if (slot <= previous) malformed(`slots are out of order: slot ${slot} after slot ${previous}`);
    slots[index] = slot;
    previous = slot;
  }
  return slots as Slot[];
}

function fitnessBody({ fitness }: Progress): number | null {
  return fitness === undefined ? null : FITNESS_LEVELS.indexOf(fitness);
}

function progressField(body: Pick<kvd.Accepted, keyof Progress>): Progress {
  return {
    learned: slotField(body.learned, "learned"),
    stateDurable: slotField(body.stateDurable, "state durable"),
    writeAgeMs: amountField(body.writeAgeMs, "write age"),
    epoch: positiveField(body.epoch, "epoch"),
    ...(body.lacksState && { lacksState: true }),
    // Unknown levels from later releases are treated as the worst level.
    ...(body.fitness > 0 && { fitness: FITNESS_LEVELS[body.fitness] ?? "stalled" }),
  };
}
