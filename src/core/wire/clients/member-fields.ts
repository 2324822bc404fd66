import type protobuf from "protobufjs/minimal.js";
import { unreachable } from "../../base/assert.ts";
import type { Address } from "../../base/seams.ts";
import {
  amountField,
  countField,
  malformed,
  portField,
  sizedField,
  textField,
  wordField,
  wordNumber,
} from "../fields.ts";
import { NAME_CHARACTERS_MAX } from "../leader-hint.ts";
import type { ChangeMembersRequest, MemberStep } from "../member-messages.ts";
import { keyField, membershipBody, membershipField } from "../members/membership-codec.ts";
import type { AnswerOf } from "../reply-messages.ts";
import { kvd } from "../schema.generated.js";
import type { ReplyHead } from "./common-fields.ts";

// Lists and changes of the members.

const STEPS: readonly MemberStep["kind"][] = ["add", "promote", "remove", "update"];
const CLUSTER_ID_BYTES = 32;

/** A member's address and public key. */
interface MemberContact {
  readonly address?: Address;
  readonly key?: Uint8Array;
}

export function changeMembersBody(request: ChangeMembersRequest): kvd.ChangeMembersRequest.$Properties {
  const { id, timeoutMs, epoch, step, dryRun } = request;
  const head = { id, timeoutMs, epoch, dryRun, step: wordNumber(STEPS, step.kind), name: step.name };
  switch (step.kind) {
    case "promote":
    case "remove":
      return head;
    case "add":
      return { ...head, ...contactBody(step), vote: step.vote };
    case "update":
      return { ...head, ...contactBody(step) };
    default:
      return unreachable(step);
  }
}

function contactBody({ address, key }: MemberContact): kvd.ChangeMembersRequest.$Properties {
  return { ...(address && { host: address.host, port: address.port }), ...(key && { key }) };
}

export function readChangeMembers(reader: protobuf.Reader): ChangeMembersRequest {
  const body = kvd.ChangeMembersRequest.decode(reader);
  return {
    kind: "change-members",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    epoch: countField(body.epoch, "epoch"),
    step: stepField(body),
    dryRun: body.dryRun,
  };
}

function stepField(body: kvd.ChangeMembersRequest): MemberStep {
  const kind = wordField(STEPS, body.step, "step");
  const name = textField(body.name, NAME_CHARACTERS_MAX, "name");
  switch (kind) {
    case "promote":
    case "remove":
      return { kind, name };
    case "add": {
      const { address, ...key } = contactField(body);
      return { kind, name, address: address ?? malformed("a host is missing"), vote: body.vote, ...key };
    }
    case "update":
      return { kind, name, ...contactField(body) };
    default:
      return unreachable(kind);
  }
}

function contactField({ host, port, key }: kvd.ChangeMembersRequest): MemberContact {
  const name = textField(host, NAME_CHARACTERS_MAX, "host");
  return {
    ...(name !== "" && { address: { host: name, port: portField(port, "port") } }),
    ...(key.length > 0 && { key: keyField(key) }),
  };
}

export function membersBody(head: ReplyHead, { view }: AnswerOf<"members">): kvd.MembersReply.$Properties {
  const { clusterId, genesis, membership, settled, clusterKeys = [] } = view;
  return {
    ...head,
    clusterKeys: [...clusterKeys],
    clusterId,
    genesis: membershipBody(genesis),
    membership: membershipBody(membership),
    settled,
  };
}

export function membersField(body: kvd.MembersReply): AnswerOf<"members"> {
  const { clusterId, genesis, membership, settled, clusterKeys } = body;
  if (genesis === null || genesis === undefined || membership === null || membership === undefined) {
    return malformed("a membership is missing");
  }
  return {
    kind: "members",
    view: {
      clusterId: sizedField(clusterId, CLUSTER_ID_BYTES, "cluster id"),
      genesis: membershipField(genesis),
      membership: membershipField(membership),
      settled,
      ...(clusterKeys.length > 0 && { clusterKeys: clusterKeys.map(keyField) }),
    },
  };
}
