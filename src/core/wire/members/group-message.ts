import type { GroupId } from "../../base/ids.ts";
import type { Message } from "../../paxos/messages.ts";
import { type Checks, declaredMessage, type Generated } from "../declared-message.ts";
import { groupField } from "../fields.ts";
import { encodePayload, MESSAGE_TYPE, type PayloadReader } from "../payload.ts";
import { type Piggyback, type Received, received } from "./received.ts";

// On the wire, a peer message includes its group. In kvd's own types, the group is passed alongside the message.

export interface InGroup<Sent> {
  readonly group: GroupId;
  readonly message: Sent;
}

export interface GroupCodec<Sent> extends PayloadReader<InGroup<Sent>> {
  encode(group: GroupId, message: Sent): Uint8Array;
}

/** The codec of one kind of Paxos message. */
export interface PeerCodec<Kind extends Message["kind"]> extends PayloadReader<Received> {
  encode(group: GroupId, message: Extract<Message, { kind: Kind }>, piggyback: Piggyback): Uint8Array;
}

interface GroupBody {
  readonly group?: number | null;
}

/** Declares a peer message, with a validator for each field except `kind`. */
export function declaredInGroup<
  Kind extends keyof typeof MESSAGE_TYPE,
  Sent extends { readonly kind: Kind },
  Properties extends GroupBody,
>(
  kind: Kind,
  generated: Generated<Properties>,
  checks: NoInfer<Checks<Properties, Omit<Sent, "kind">>>,
): GroupCodec<Sent> {
  const type = MESSAGE_TYPE[kind];
  const { read, write } = declaredMessage<Properties, Omit<Sent, "kind">>(checks);
  return {
    type,
    encode: (group, message) => encodePayload(type, generated, Object.assign(write(message), { group })),
    read(reader) {
      const body = generated.decode(reader);
      return { group: groupField(body.group ?? 0), message: Object.assign({ kind }, read(body)) as Sent };
    },
  };
}

/** Declares a Paxos message that carries no piggyback. */
export function declaredPeer<Kind extends Message["kind"], Properties extends GroupBody>(
  kind: Kind,
  generated: Generated<Properties>,
  checks: NoInfer<Checks<Properties, Omit<Extract<Message, { kind: Kind }>, "kind">>>,
): PeerCodec<Kind> {
  const codec = declaredInGroup<Kind, Extract<Message, { kind: Kind }>, Properties>(kind, generated, checks);
  return {
    ...codec,
    read(reader) {
      const { group, message } = codec.read(reader);
      return received(group, message);
    },
  };
}
