import type protobuf from "protobufjs/minimal.js";
import { equalBytes } from "../../base/bytes.ts";
import { NODE_ID_MAX } from "../../base/ids.ts";
import { KEY_BYTES } from "../../base/seams.ts";
import type { Member, MemberRole, Membership } from "../../paxos/membership/membership.ts";
import type { MembershipCodec, MembershipEntry } from "../../paxos/membership/membership-entry.ts";
import { mapped } from "../declared-message.ts";
import {
  bytesField,
  countField,
  malformed,
  nodeField,
  portField,
  positiveField,
  sizedField,
  textField,
  wordField,
  wordNumber,
} from "../fields.ts";
import { NAME_CHARACTERS_MAX } from "../leader-hint.ts";
import { decodeBytes, encodeBody } from "../payload.ts";
import { kvd } from "../schema.generated.js";

const ROLES: readonly MemberRole[] = ["voter", "learner", "joining"];
const INCARNATION_BYTES = 16;

/** Encodes a membership. Equal memberships must give equal bytes on all nodes and in all versions. */
export function encodeMembership(membership: Membership): Uint8Array {
  return encodeBody(kvd.Membership, membershipBody(membership));
}

/**
 * Decodes a membership, whose incarnations are views of `bytes`, or returns a parse error. Accepts only the
 * canonical encoding of `encodeMembership`.
 */
export function decodeMembership(bytes: Uint8Array): Membership | string {
  const membership = decodeBytes(bytes, readMembership);
  if (typeof membership === "string") return membership;
  return equalBytes(encodeMembership(membership), bytes)
    ? membership
    : "the membership is not in its canonical encoding";
}

/** Encodes and decodes the membership entries of the log. */
export const MEMBERSHIP_CODEC: MembershipCodec = {
  encode: ({ replaces, membership }) =>
    encodeBody(kvd.MembershipEntry, { replaces, membership: membershipBody(membership) }),
  decode: (bytes) => decodeBytes(bytes, readEntry),
};

/** A required message field. */
export const MEMBERSHIP = mapped(
  (body: kvd.MembersReply["membership"]) => membershipField(body ?? malformed("a membership is missing")),
  membershipBody,
);

function readEntry(reader: protobuf.Reader): MembershipEntry {
  const { replaces, membership } = kvd.MembershipEntry.decode(reader);
  if (membership === null || membership === undefined) return malformed("an entry without a membership");
  return { replaces: positiveField(replaces, "epoch replaced"), membership: membershipField(membership) };
}

function readMembership(reader: protobuf.Reader): Membership {
  return membershipField(kvd.Membership.decode(reader));
}

function membershipBody({ epoch, members, nextNodeId }: Membership): kvd.Membership.$Properties {
  return { epoch, members: members.map(memberBody), nextNodeId };
}

function membershipField(body: kvd.Membership.$Properties): Membership {
  const epoch = positiveField(body.epoch ?? 0, "epoch");
  const bodies = body.members ?? [];
  if (bodies.length > NODE_ID_MAX) malformed(`${bodies.length} members`);
  const members = bodies.map(memberField);
  if (!members.some(({ role }) => role === "voter")) malformed("no voter");
  for (const [index, { id }] of members.entries()) {
    const previous = members[index - 1];
    if (previous !== undefined && previous.id >= id)
      malformed(`members are out of order: member ${id} after member ${previous.id}`);
  }
  const nextNodeId = countField(body.nextNodeId ?? 0, "next node id");
  const last = members.at(-1)?.id ?? 0;
  if (nextNodeId <= last || nextNodeId > NODE_ID_MAX + 1)
    malformed(`next node id ${nextNodeId} is out of range: the last member has id ${last}`);
  return { epoch, members, nextNodeId };
}

function memberBody({ id, name, address, role, incarnation, key }: Member): kvd.Member.$Properties {
  const { host, port } = address;
  return { id, name, host, port, role: wordNumber(ROLES, role), incarnation, ...(key && { key }) };
}

function memberField(body: kvd.Member.$Properties): Member {
  const name = textField(body.name ?? "", NAME_CHARACTERS_MAX, "name");
  const host = textField(body.host ?? "", NAME_CHARACTERS_MAX, "host");
  if (name === "" || host === "") malformed("a member without a name or a host");
  const key = bytesField(body.key);
  return {
    id: nodeField(body.id ?? 0, "member"),
    name,
    address: { host, port: portField(body.port ?? 0, "port") },
    role: wordField(ROLES, body.role ?? 0, "role"),
    incarnation: incarnationField(bytesField(body.incarnation)),
    ...(key.length > 0 && { key: keyField(key) }),
  };
}

export function keyField(value: Uint8Array): Uint8Array {
  return sizedField(value, KEY_BYTES, "public key");
}

/** Empty in a cluster plan whose nodes are not initialized yet. */
function incarnationField(value: Uint8Array): Uint8Array {
  return value.length === 0 ? value : sizedField(value, INCARNATION_BYTES, "incarnation");
}
