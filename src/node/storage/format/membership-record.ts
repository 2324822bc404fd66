import { type GroupId, isNodeId, type NodeId, slot } from "../../../core/base/ids.ts";
import { FieldReader, FieldWriter, LayoutError } from "../../../core/base/layout.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import type {
  GoverningMembership,
  Member,
  MemberRole,
  Membership,
} from "../../../core/paxos/membership/membership.ts";
import { makeRecord, RECORD_TYPE, type RowOperation } from "./record.ts";
import { membershipKey } from "./schema.ts";

/** The order is part of the data format. */
const ROLES: readonly MemberRole[] = ["voter", "learner", "joining"];
/** Added to a member's role code if a public key follows. */
const WITH_KEY = 0x80;

/** The row in the log's `meta` table that holds a group's membership as of the learned watermark. */
export function membershipOperation(
  crypto: Crypto,
  group: GroupId,
  { since, membership }: GoverningMembership,
): RowOperation {
  const key = membershipKey(group);
  const writer = new FieldWriter().safeInteger(since);
  writeMembership(writer, membership);
  return { table: "meta", key, value: makeRecord(crypto, RECORD_TYPE.membership, key, writer.finish()) };
}

/** Throws LayoutError. The arrays are copies. */
export function decodeGoverning(body: Uint8Array): GoverningMembership {
  const reader = new FieldReader(body);
  const since = slot(reader.safeInteger());
  const membership = readMembership(reader);
  reader.finish();
  return { since, membership };
}

export function writeMembership(writer: FieldWriter, { epoch, members, nextNodeId }: Membership): void {
  writer.safeInteger(epoch).u32(nextNodeId).u32(members.length);
  for (const { id, name, address, role, incarnation, key } of members) {
    writer.u32(id).text(name).text(address.host).u32(address.port);
    writer.u8(ROLES.indexOf(role) + (key === undefined ? 0 : WITH_KEY)).bytes(incarnation);
    if (key !== undefined) writer.bytes(key);
  }
}

/** Throws LayoutError. The arrays are copies. */
export function readMembership(reader: FieldReader): Membership {
  const epoch = reader.safeInteger();
  const nextNodeId = reader.u32();
  const count = reader.u32();
  const members: Member[] = [];
  for (let index = 0; index < count; index++) members.push(readMember(reader));
  return { epoch, members, nextNodeId };
}

function readMember(reader: FieldReader): Member {
  const id = readNode(reader);
  const name = reader.text();
  const address = { host: reader.text(), port: reader.u32() };
  const kind = reader.u8();
  const role = ROLES[kind & ~WITH_KEY];
  if (role === undefined) throw new LayoutError("unknown member role");
  const member = { id, name, address, role, incarnation: reader.bytes().slice() };
  return kind < WITH_KEY ? member : { ...member, key: reader.bytes().slice() };
}

/** Throws LayoutError. */
export function readNode(reader: FieldReader): NodeId {
  const node = reader.u32();
  if (!isNodeId(node)) throw new LayoutError(`${node} is not a node id`);
  return node;
}
