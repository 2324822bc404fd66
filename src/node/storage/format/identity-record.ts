import type { GroupId } from "../../../core/base/ids.ts";
import { FieldReader, FieldWriter } from "../../../core/base/layout.ts";
import type { Witness } from "../../../core/wire/members/hello-messages.ts";
import type { Identity, PeerRecord } from "../storage.ts";
import { readMembership, readNode, writeMembership } from "./membership-record.ts";

/** The part of an identity that `init` writes. The start count is stored separately. */
export type InitialIdentity = Omit<Identity, "startCount">;

export function encodeIdentity(identity: InitialIdentity): Uint8Array {
  const writer = new FieldWriter().bytes(identity.clusterId).u32(identity.node).bytes(identity.incarnation);
  writeMembership(writer, identity.genesis);
  writer.u8(identity.joined === undefined ? 0 : 1);
  if (identity.joined !== undefined) writeMembership(writer, identity.joined);
  return writer.finish();
}

/** Throws LayoutError. The arrays are copies. */
export function decodeIdentity(body: Uint8Array): InitialIdentity {
  const reader = new FieldReader(body);
  const clusterId = reader.bytes().slice();
  const node = readNode(reader);
  const incarnation = reader.bytes().slice();
  const genesis = readMembership(reader);
  const joined = reader.u8() === 0 ? undefined : readMembership(reader);
  reader.finish();
  const common = { clusterId, node, incarnation, genesis };
  return joined === undefined ? common : { ...common, joined };
}

/** A sentinel group number that ends the list of witnesses. */
const URL_FOLLOWS = 0xffff_ffff;

export function encodePeer(peer: PeerRecord): Uint8Array {
  const writer = new FieldWriter().u32(peer.node).safeInteger(peer.startCount).bytes(peer.incarnation);
  if (peer.heard === undefined) return writer.finish();
  writer.bytes(peer.heard.nonce);
  for (const { group, promised, accepted, end } of peer.heard.witnesses)
    writer.u32(group).safeInteger(promised).safeInteger(accepted).safeInteger(end);
  if (peer.doorUrl !== undefined) writer.u32(URL_FOLLOWS).text(peer.doorUrl);
  return writer.finish();
}

/** Throws LayoutError. */
export function decodePeer(body: Uint8Array): PeerRecord {
  const reader = new FieldReader(body);
  const peer = {
    node: readNode(reader),
    startCount: reader.safeInteger(),
    incarnation: reader.bytes().slice(),
  };
  if (reader.isAtEnd) return peer;
  const nonce = reader.bytes().slice();
  const witnesses: Witness[] = [];
  while (!reader.isAtEnd) {
    const group = reader.u32();
    if (group === URL_FOLLOWS) return { ...peer, heard: { nonce, witnesses }, doorUrl: reader.text() };
    witnesses.push({
      group: group as GroupId,
      promised: reader.safeInteger(),
      accepted: reader.safeInteger(),
      end: reader.safeInteger(),
    });
  }
  return { ...peer, heard: { nonce, witnesses } };
}
