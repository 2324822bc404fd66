import { sharedVersion } from "../../base/cluster-version.ts";
import { NODE_ID_MAX } from "../../base/ids.ts";
import {
  amount,
  ballot,
  declaredMessage,
  declaredPayload,
  each,
  nodeId,
  optional,
  positive,
  sized,
  slot,
  text,
  unchecked,
} from "../declared-message.ts";
import { bytesField, groupField, isWord, malformed } from "../fields.ts";
import { leaderHintField, presentHint } from "../leader-hint.ts";
import { decodeBytes, MESSAGE_TYPE, type PayloadCodec, readerByType } from "../payload.ts";
import { kvd } from "../schema.generated.js";
import type { Hello, HelloReply, MemberEtcdUrl, RefusalCode, Witness } from "./hello-messages.ts";

const CLUSTER_ID_BYTES = 32;
const INCARNATION_BYTES = 16;
const NONCE_BYTES = 8;
const MESSAGE_CHARACTERS_MAX = 4096;
const REFUSAL_CODES = Object.keys({
  foreign: true,
  unknown_node: true,
  removed: true,
  amnesia: true,
  clone: true,
  stale_start: true,
  version: true,
  busy: true,
} satisfies Record<RefusalCode, true>) as readonly RefusalCode[];

const CLUSTER_ID = sized("cluster id", CLUSTER_ID_BYTES);
const BOOTSTRAP_ID = optional(sized("bootstrap id", INCARNATION_BYTES));
const ETCD_URL = text("URL", MESSAGE_CHARACTERS_MAX);

const WITNESS = declaredMessage<kvd.Witness.$Properties, Witness>({
  group: groupField,
  promised: ballot("witnessed promise"),
  accepted: ballot("witnessed ballot"),
  end: slot("witnessed end"),
});

const MEMBER_ETCD_URL = declaredMessage<kvd.MemberEtcdUrl.$Properties, MemberEtcdUrl>({
  node: nodeId("node"),
  url: ETCD_URL,
});

type Greeting = Hello | HelloReply;

const CODECS: { readonly [Kind in Greeting["kind"]]: PayloadCodec<Extract<Greeting, { kind: Kind }>> } = {
  peer: declaredPayload(MESSAGE_TYPE.peerHello, kvd.PeerHello, {
    kind: () => "peer",
    clusterId: CLUSTER_ID,
    bootstrapId: BOOTSTRAP_ID,
    node: nodeId("node"),
    incarnation: sized("incarnation", INCARNATION_BYTES),
    startCount: positive("start count"),
    nonce: sized("nonce", NONCE_BYTES),
    witnessPromised: ballot("witnessed promise"),
    witnessAccepted: ballot("witnessed ballot"),
    witnessEnd: slot("witnessed end"),
    groupWitnesses: each(WITNESS),
    isCopy: unchecked,
    version: optional(sharedVersion),
    doorUrl: optional(ETCD_URL),
    otherEtcdUrls: optional(each(MEMBER_ETCD_URL)),
  }),
  client: declaredPayload(MESSAGE_TYPE.clientHello, kvd.ClientHello, {
    kind: () => "client",
    clusterId: (id) => (id.length === 0 ? bytesField(id) : CLUSTER_ID(id)),
  }),
  welcome: declaredPayload(MESSAGE_TYPE.welcome, kvd.Welcome, {
    kind: () => "welcome",
    clusterId: CLUSTER_ID,
    bootstrapId: BOOTSTRAP_ID,
    pending: optional(text("reason", MESSAGE_CHARACTERS_MAX)),
    epoch: optional(positive("epoch")),
    node: text("name"),
    timeMs: amount("cluster time"),
    leader: leaderHintField,
    members: (hints) =>
      hints.length > NODE_ID_MAX ? malformed(`${hints.length} members`) : hints.map(presentHint),
  }),
  refused: declaredPayload(MESSAGE_TYPE.refused, kvd.Refused, {
    kind: () => "refused",
    code: (code) => (isWord(REFUSAL_CODES, code) ? code : malformed("unknown refusal code")),
    message: text("message", MESSAGE_CHARACTERS_MAX),
  }),
};
const readHello = readerByType<Hello>([CODECS.peer, CODECS.client], "a hello");
const readReply = readerByType<HelloReply>(
  [CODECS.peer, CODECS.welcome, CODECS.refused],
  "an answer to a hello",
);

/** Encodes a hello into a new buffer. */
export function encodeHello(hello: Hello): Uint8Array {
  return (CODECS[hello.kind] as PayloadCodec<Hello>).encode(hello);
}

/** Decodes a hello, whose arrays are views of `body`, or returns a parse error. Never throws. */
export function decodeHello(body: Uint8Array): Hello | string {
  return decodeBytes(body, readHello);
}

/** Encodes a hello response into a new buffer. */
export function encodeHelloReply(reply: HelloReply): Uint8Array {
  return (CODECS[reply.kind] as PayloadCodec<HelloReply>).encode(reply);
}

/** Decodes the response to a hello, whose arrays are views of `body`, or returns a parse error. Never throws. */
export function decodeHelloReply(body: Uint8Array): HelloReply | string {
  return decodeBytes(body, readReply);
}
