import type protobuf from "protobufjs/minimal.js";
import { CLUSTER_VERSIONS, hasRule } from "../../base/cluster-version.ts";
import { BATCH_COMMANDS_MAX, RESULT_GRACE_MS } from "../../base/limits.ts";
import {
  type Batch,
  CLIENT_BYTES,
  type Command,
  type Operation,
  type RequestIdentity,
} from "../../kv/command.ts";
import { readFastBatch, readFastPut, writeFastPut } from "../fast-path/fast-commands.ts";
import { FastReader } from "../fast-path/fast-reader.ts";
import { amountField, ballotField, countField, malformed, positiveField, sizedField } from "../fields.ts";
import { decodeBytes, encodeBody } from "../payload.ts";
import { kvd } from "../schema.generated.js";
import { encodeOperation, readOperation } from "./operation-codec.ts";

/** Encodes a command as it is sent and stored. A retry must send the same bytes, because their hash identifies it. */
export function encodeCommand(identity: RequestIdentity, operation: Operation): Uint8Array {
  return writeFastPut(identity, operation) ?? encodeAnyCommand(identity, operation);
}

export function encodeAnyCommand(identity: RequestIdentity, operation: Operation): Uint8Array {
  const payload = encodeOperation(operation);
  const { client, sequence, acknowledged, deadlineMs } = identity;
  return encodeBody(kvd.Command, { client, sequence, acknowledged, deadlineMs, payload });
}

/**
 * Decodes a command, whose arrays are views of `bytes`, or returns a parse error. Does not check the sizes of keys
 * and values.
 */
export function decodeCommand(bytes: Uint8Array): Command | string {
  return readFastPut(new FastReader(bytes), bytes.length) ?? decodeAnyCommand(bytes);
}

function decodeAnyCommand(bytes: Uint8Array): Command | string {
  return decodeBytes(bytes, readCommand);
}

/** Encodes a slot value: cluster and wall-clock timestamps in ms, and the client-encoded commands. */
export function encodeBatch(
  { stampMs, wallMs, stampBallot, lagMs, bindings, clusterVersion, sources = [] }: Omit<Batch, "commands">,
  commands: readonly Uint8Array[],
): Uint8Array {
  const body = {
    stampMs,
    wallMs,
    stampBallot,
    lagMs: lagMs ?? null,
    bindings: bindings ?? null,
    clusterVersion: clusterVersion ?? null,
  };
  return encodeBody(kvd.Batch, { ...body, commands: commands as Uint8Array[], sources: sources as string[] });
}

/**
 * Decodes a batch, whose arrays are views of `bytes`, or returns a parse error. One malformed command makes the
 * whole batch malformed.
 */
export function decodeBatch(bytes: Uint8Array): Batch | string {
  return readFastBatch(bytes, decodeAnyCommand) ?? decodeBytes(bytes, readBatch);
}

function readBatch(reader: protobuf.Reader): Batch {
  const body = kvd.Batch.decode(reader);
  if (body.commands.length > BATCH_COMMANDS_MAX)
    malformed(`a batch has too many commands: ${body.commands.length}`);
  return {
    stampMs: countField(body.stampMs, "stamp"),
    wallMs: amountField(body.wallMs, "wall time"),
    stampBallot: ballotField(body.stampBallot, "ballot of the stamp"),
    ...(body.lagMs !== 0 && { lagMs: countField(body.lagMs, "lag") }),
    commands: body.commands.map(commandField),
    ...(body.bindings.length > 0 && { bindings: body.bindings }),
    ...(hasRule(body.clusterVersion, "stored-version") && {
      clusterVersion:
        CLUSTER_VERSIONS[body.clusterVersion] ?? malformed("the cluster version requires a later kvd"),
    }),
    ...(body.sources.length > 0 && { sources: body.sources }),
  };
}

function commandField(bytes: Uint8Array): Command {
  const command = decodeAnyCommand(bytes);
  return typeof command === "string" ? malformed(command) : command;
}

function readCommand(reader: protobuf.Reader): Command {
  const body = kvd.Command.decode(reader);
  const operation = decodeBytes(body.payload, readOperation);
  if (typeof operation === "string") malformed(operation);
  return { identity: identityField(body), operation, payload: body.payload };
}

function identityField(body: kvd.Command): RequestIdentity {
  const sequence = positiveField(body.sequence, "sequence");
  const acknowledged = countField(body.acknowledged, "acknowledged");
  if (acknowledged >= sequence)
    malformed(`request ${sequence} acknowledges all requests up to ${acknowledged}, which includes itself`);
  const deadlineMs = countField(body.deadlineMs, "deadline");
  countField(deadlineMs + RESULT_GRACE_MS, "end of the grace period");
  return { client: sizedField(body.client, CLIENT_BYTES, "client id"), sequence, acknowledged, deadlineMs };
}
