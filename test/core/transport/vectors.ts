import { type Random, TAG_BYTES } from "../../../src/core/base/seams.ts";
import type { Credentials, Keyring } from "../../../src/core/transport/handshake/keyring.ts";
import {
  checkSealed,
  openSealed,
  readSealed,
} from "../../../src/core/transport/handshake/sealed-handshake.ts";
import { KEY_LIFETIME } from "../../../src/core/transport/packets/cipher-protection.ts";
import { PACKET_OFFSET, PACKET_TYPE, writeHeader } from "../../../src/core/transport/packets/packet.ts";
import { ChecksumProtection, type Protection } from "../../../src/core/transport/packets/protection.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";

const crypto = new SystemCrypto();
const checksum = new ChecksumProtection(crypto);
const filled = (byte: number): Uint8Array => new Uint8Array(32).fill(byte);

const INITIATOR = crypto.keyPair(filled(0x11));
const RESPONDER = crypto.keyPair(filled(0x22));
const CLUSTER_KEY = filled(0x33);
const SECRET = filled(0x44);
const PRINCIPAL = { kind: "principal", id: "vector", secret: SECRET } as const;
const EPHEMERALS = { initiator: filled(0x55), responder: filled(0x66) };
const CONNECTIONS = { initiator: 0x01020304, responder: 0x0a0b0c0d };

/** A source of randomness that returns the given bytes, to fix the ephemeral key of a handshake. */
function drawing(bytes: Uint8Array): Random {
  return { below: () => 0, bytes: () => bytes };
}

function keyringOf(pair: typeof INITIATOR): Keyring {
  return { pairs: [pair], clusterKeys: [CLUSTER_KEY], principalKeys: () => [SECRET] };
}

function greeting(sender: number, body: string, knowsChaCha: boolean) {
  const sizes = { windowBytes: 1_048_576, datagramBytesMax: 61_440, messageBytesMax: 4_259_840 };
  return { sender, ...sizes, knowsChaCha, body: new TextEncoder().encode(body) };
}

/** A data packet whose payload is an empty ack block and a ping. */
function packet(protection: Protection, receiver: number, number: number): string {
  const buffer = new Uint8Array(PACKET_OFFSET.payload + 2 + TAG_BYTES);
  writeHeader(buffer, { type: PACKET_TYPE.data, receiver, number });
  buffer[PACKET_OFFSET.payload + 1] = 4;
  return protection.seal(buffer, PACKET_OFFSET.payload + 2).toHex();
}

function exchange(credentials: Credentials, knowsChaCha: boolean) {
  const deps = { crypto, checksum, keyLifetime: KEY_LIFETIME };
  const initiator = { ...deps, random: drawing(EPHEMERALS.initiator), keyring: keyringOf(INITIATOR) };
  const responder = { ...deps, random: drawing(EPHEMERALS.responder), keyring: keyringOf(RESPONDER) };
  const opening = openSealed(greeting(CONNECTIONS.initiator, "hello", knowsChaCha), credentials, initiator);
  const checked = checkSealed(opening.hello, responder);
  if (typeof checked === "string") throw new Error(checked);
  const arrival = readSealed(checked, responder, 0);
  if (typeof arrival === "string") throw new Error(arrival);
  const reply = arrival.answer(greeting(CONNECTIONS.responder, "welcome", knowsChaCha));
  const answer = reply === undefined ? undefined : opening.read(reply.datagram, 0);
  if (reply === undefined || answer === undefined) throw new Error("the reply is sound");
  const first = packet(answer.protection, CONNECTIONS.responder, 0);
  answer.protection.onAcknowledged(0);
  answer.protection.tick(KEY_LIFETIME.ms);
  return {
    hello: opening.hello.toHex(),
    reply: reply.datagram.toHex(),
    "first packet of the initiator": first,
    "second packet of the initiator, under its next keys": packet(
      answer.protection,
      CONNECTIONS.responder,
      1,
    ),
    "first packet of the responder": packet(reply.protection, CONNECTIONS.initiator, 0),
  };
}

/** The exact bytes that two ends with these keys exchange, as published in docs/internals/vectors.json. */
export function protocolVectors(): string {
  const vectors = {
    "read me":
      "made by scripts/make-vectors.mjs; docs/internals/PROTOCOL.md, Datagrams, says what stands where",
    keys: {
      "initiator, private": INITIATOR.privateKey.toHex(),
      "responder, private": RESPONDER.privateKey.toHex(),
      "initiator, ephemeral": EPHEMERALS.initiator.toHex(),
      "responder, ephemeral": EPHEMERALS.responder.toHex(),
      cluster: CLUSTER_KEY.toHex(),
      "principal vector": SECRET.toHex(),
    },
    "between members": exchange({ kind: "node", key: RESPONDER.publicKey }, false),
    "by the principal vector": exchange(PRINCIPAL, false),
    "by the principal vector, with ChaCha20-Poly1305": exchange(PRINCIPAL, true),
  };
  return `${JSON.stringify(vectors, undefined, 2)}\n`;
}
