import { assert } from "../../base/assert.ts";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import { type Crypto, KEY_BYTES, type KeyPair, type Random, TAG_BYTES } from "../../base/seams.ts";
import { formatOfVerifier, verifierOfKey } from "../../base/verifier.ts";
import { CipherProtection, type KeyLifetime, type LinkSecrets } from "../packets/cipher-protection.ts";
import { readU32, writeU32 } from "../packets/octets.ts";
import { PACKET_OFFSET, PACKET_TYPE, receiverOf, writeHeader } from "../packets/packet.ts";
import type { Protection } from "../packets/protection.ts";
import type { EndpointServices } from "../service.ts";
import { COOKIE_BYTES } from "./cookies.ts";
import {
  type Arrival,
  GREETING_OVERHEAD_BYTES,
  type Greeting,
  HELLO_BYTES,
  isRefusal,
  type Opening,
  readGreeting,
  writeGreeting,
} from "./handshake.ts";
import type { Credentials, Keyring, Remote } from "./keyring.ts";
import { isSameSecret } from "./keyring.ts";
import { rootVerifierOf } from "./member-root.ts";
import { IK_PSK2, IN_PSK0, NN_PSK0, NoiseHandshake } from "./noise.ts";

/**
 * The handshake of an encrypted link. The hello, HELLO_BYTES long:
 *
 * ```
 * 0   header
 * 12  sender    u32  the initiator's connection id
 * 16  length    u8   of the principal's id; 0 when a member says hello
 * 17  id             in ASCII
 *     noise          message 1 of IKpsk2 between members, of INpsk0 for a principal, or of NNpsk0 if its key has
 *                    format 1: everything before it is the prologue, and its payload a greeting
 * -48 proof          the first half of an HMAC over everything before it, under the pre-shared key
 * -32 cookie         zeros, or the bytes that the responder asked for (cookies.ts)
 * -16 tag            checksum only: a damaged hello must not look like a wrong key
 * ```
 *
 * The answer is a header and message 2, whose payload is a greeting, too. The pre-shared key is the cluster's or
 * the principal's. The proof is cheap to check: a sender without that key causes no key exchange.
 */
const OFFSET = { sender: 12, idLength: 16, id: 17 } as const;
const PROOF_BYTES = 16;
/** The offset of the cookie in a hello. */
export const COOKIE_AT = HELLO_BYTES - TAG_BYTES - COOKIE_BYTES;
const PROOF_AT = COOKIE_AT - PROOF_BYTES;

/** Maximum body size of an encrypted hello or response. */
export const SEALED_BODY_BYTES_MAX =
  PROOF_AT - (OFFSET.id + KEY_BYTES + KEY_BYTES + TAG_BYTES + GREETING_OVERHEAD_BYTES + TAG_BYTES);

/** The keys and cryptographic functions that handshakes use. */
export interface HandshakeCrypto {
  readonly crypto: Crypto;
  readonly random: Random;
  readonly keyring?: Keyring | undefined;
  readonly keyLifetime: KeyLifetime;
  readonly checksum: Protection;
  readonly onSecret?: EndpointServices["onSecret"];
}

/** Why a hello was rejected. */
export type HelloFault =
  | "hello_malformed"
  | "hello_plain"
  | "hello_encrypted"
  | "no_principals_yet"
  | "unknown_principal"
  | "wrong_secret"
  | "wrong_private_key"
  | "wrong_cluster_key"
  | "wrong_node_key";

/** Begins an encrypted handshake. */
export function openSealed(greeting: Greeting, credentials: Credentials, sealing: HandshakeCrypto): Opening {
  const { pattern, id, psk, own, remoteStatic, remote } = partsOf(credentials, sealing.keyring);
  const hello = new Uint8Array(HELLO_BYTES);
  writeHeader(hello, { type: PACKET_TYPE.sealedHello, receiver: 0, number: 0 });
  writeU32(hello, OFFSET.sender, greeting.sender);
  hello[OFFSET.idLength] = id.length;
  hello.set(id, OFFSET.id);
  const noiseAt = OFFSET.id + id.length;
  const keys = { role: "initiator", psk, own, remoteStatic, ephemeral: newPair(sealing) } as const;
  const handshake = new NoiseHandshake(sealing.crypto, pattern, hello.slice(0, noiseAt), keys);
  const staticBytes = own === undefined ? 0 : KEY_BYTES + TAG_BYTES;
  const payload = new Uint8Array(PROOF_AT - noiseAt - KEY_BYTES - staticBytes - TAG_BYTES);
  writeGreeting(payload, greeting);
  // An invalid public key produces no message. The responder then sends a wrong-key hint.
  hello.set(handshake.write(payload) ?? EMPTY_BYTES, noiseAt);
  hello.set(proofOf(hello, psk, sealing.crypto), PROOF_AT);
  sealing.checksum.seal(hello, HELLO_BYTES - TAG_BYTES);
  return {
    hello,
    onCookie: (cookie) => {
      hello.set(cookie, COOKIE_AT);
      sealing.checksum.seal(hello, HELLO_BYTES - TAG_BYTES);
    },
    read: (datagram, nowMs) => {
      if (datagram[PACKET_OFFSET.type] !== PACKET_TYPE.sealedReply) return undefined;
      const answered = handshake.read(datagram.subarray(PACKET_OFFSET.payload));
      const answer = answered === undefined ? undefined : readGreeting(answered);
      if (answer === undefined) return undefined;
      const [sending, receiving] = handshake.split();
      const protection = protectionOf({ own: greeting, remote: answer, sending, receiving }, sealing, nowMs);
      return { greeting: answer, remote, protection };
    },
  };
}

/** An encrypted hello with a valid proof. It may still be a replay. */
export interface SealedHello {
  readonly datagram: Uint8Array;
  /** The principal's id; empty for a member. */
  readonly id: string;
  readonly noiseAt: number;
  readonly psk: Uint8Array;
}

/** Identical for duplicates of a hello, regardless of source and cookie. */
export function fingerprintOf({ datagram }: SealedHello): string {
  return datagram.subarray(PROOF_AT, COOKIE_AT).toHex();
}

/** Whether the datagram has the form of an encrypted hello from a principal. */
export function isPrincipalsHello(datagram: Uint8Array): boolean {
  const isSealed =
    datagram.length === HELLO_BYTES && datagram[PACKET_OFFSET.type] === PACKET_TYPE.sealedHello;
  return isSealed && datagram[OFFSET.idLength] !== 0;
}

/** The unverified ID in an encrypted hello. Empty for a member. */
export function principalOfHello(datagram: Uint8Array): string {
  return String.fromCharCode(
    ...datagram.subarray(OFFSET.id, OFFSET.id + (datagram[OFFSET.idLength] as number)),
  );
}

/** Checks the proof of an encrypted hello, which is cheap. */
export function checkSealed(datagram: Uint8Array, sealing: HandshakeCrypto): SealedHello | HelloFault {
  if (datagram.length !== HELLO_BYTES || receiverOf(datagram) !== 0) return "hello_malformed";
  const id = principalOfHello(datagram);
  const noiseAt = OFFSET.id + id.length;
  const psk = pskOf(id, datagram, sealing);
  return typeof psk === "string" ? psk : { datagram, id, noiseAt, psk };
}

/** Decrypts a checked hello. This is the expensive part of the handshake. */
export function readSealed(
  hello: SealedHello,
  sealing: HandshakeCrypto,
  nowMs: number,
): Arrival | HelloFault {
  const { datagram, id, psk } = hello;
  const message = readMessage(hello, sealing);
  if (message === undefined) return id === "" ? "wrong_node_key" : secretFault(psk);
  const { handshake, payload } = message;
  const greeting = readGreeting(payload);
  const sender = readU32(datagram, OFFSET.sender);
  if (greeting === undefined || isRefusal(greeting) || greeting.sender !== sender) return "hello_malformed";
  const key = handshake.remoteStatic;
  const isMember = id === "" && key !== undefined;
  // Every backup contains the verifier, so knowing it is not enough: the peer's public key must be the one that the
  // verifier names.
  if (!isMember && key !== undefined && !isNamedBy(psk, key, sealing)) return secretFault(psk);
  return {
    greeting,
    remote: isMember ? { kind: "node", key, clusterKey: psk } : { kind: "principal", id, secret: psk },
    answer: (own) => {
      const target = new Uint8Array(GREETING_OVERHEAD_BYTES + own.body.length);
      writeGreeting(target, own);
      const message = handshake.write(target);
      if (message === undefined) return undefined;
      const reply = new Uint8Array(PACKET_OFFSET.payload + message.length);
      writeHeader(reply, { type: PACKET_TYPE.sealedReply, receiver: sender, number: 0 });
      reply.set(message, PACKET_OFFSET.payload);
      const [receiving, sending] = handshake.split();
      const protection = protectionOf({ own, remote: greeting, sending, receiving }, sealing, nowMs);
      return { datagram: reply, protection };
    },
  };
}

function isNamedBy(verifier: Uint8Array, key: Uint8Array, { crypto, keyring }: HandshakeCrypto): boolean {
  if (isSameSecret(verifierOfKey(key, crypto), verifier)) return true;
  const clusterKeys = keyring?.clusterKeys ?? [];
  return clusterKeys.some((clusterKey) => isSameSecret(rootVerifierOf(key, clusterKey, crypto), verifier));
}

/** One side's handshake result. */
interface Agreement extends Omit<LinkSecrets, "cipher"> {
  readonly own: Greeting;
  readonly remote: Greeting;
}

/** Creates the packet protection for a new link and writes its secrets to the key log. */
function protectionOf(agreement: Agreement, sealing: HandshakeCrypto, nowMs: number): Protection {
  const { own, remote, sending, receiving } = agreement;
  if (!isRefusal(own)) {
    sealing.onSecret?.(own.sender, receiving);
    sealing.onSecret?.(remote.sender, sending);
  }
  // Both greetings are authenticated, so an attacker cannot change which cipher the link uses.
  const cipher = own.knowsChaCha && remote.knowsChaCha ? "chacha20-poly1305" : "aes-256-gcm";
  return new CipherProtection(sealing, { cipher, sending, receiving }, nowMs);
}

/** The initiator's pattern and keys for these credentials. */
function partsOf(credentials: Credentials, keyring: Keyring | undefined) {
  if (credentials.kind === "principal") {
    const id = Uint8Array.from(credentials.id, (character) => character.charCodeAt(0));
    const { secret: psk, pair: own } = credentials;
    const remote: Remote = { kind: "principal", id: credentials.id, secret: psk };
    return { pattern: own === undefined ? NN_PSK0 : IN_PSK0, id, psk, own, remoteStatic: undefined, remote };
  }
  const own = keyring?.pairs[0];
  const psk = keyring?.clusterKeys[0];
  assert(own !== undefined && psk !== undefined, "a member has a key pair and a cluster key");
  const remote: Remote = { ...credentials, clusterKey: psk };
  return { pattern: IK_PSK2, id: EMPTY_BYTES, psk, own, remoteStatic: credentials.key, remote };
}

/** The pre-shared key that the hello was created with. */
function pskOf(id: string, hello: Uint8Array, { crypto, keyring }: HandshakeCrypto): Uint8Array | HelloFault {
  const isMember = id === "";
  const candidates = isMember ? keyring?.clusterKeys : keyring?.principalKeys(id);
  if (candidates === undefined) return "no_principals_yet";
  const proof = hello.subarray(PROOF_AT, PROOF_AT + PROOF_BYTES);
  const psk = candidates.find((key) => isSameSecret(proofOf(hello, key, crypto), proof));
  if (psk !== undefined) return psk;
  if (isMember) return "wrong_cluster_key";
  if (keyring?.isBehind) return "no_principals_yet";
  return candidates[0] === undefined ? "unknown_principal" : secretFault(candidates[0]);
}

/** The formats have different hints, because a client that knows only format 1 must be told to upgrade. */
function secretFault(verifier: Uint8Array): HelloFault {
  return formatOfVerifier(verifier) === 1 ? "wrong_secret" : "wrong_private_key";
}

function proofOf(hello: Uint8Array, psk: Uint8Array, crypto: Crypto): Uint8Array {
  return crypto.hmac(psk, hello.subarray(0, PROOF_AT)).subarray(0, PROOF_BYTES);
}

/** Reads message 1. For a member's hello it tries each of this node's key pairs. */
function readMessage(
  { datagram, id, noiseAt, psk }: SealedHello,
  sealing: HandshakeCrypto,
): { readonly handshake: NoiseHandshake; readonly payload: Uint8Array } | undefined {
  const ephemeral = newPair(sealing);
  const prologue = datagram.slice(0, noiseAt);
  const isMember = id === "";
  const pairs = isMember ? (sealing.keyring?.pairs ?? []) : [undefined];
  // The stored verifier determines the pattern, so a sender cannot downgrade to one without a private key.
  const principalsPattern = formatOfVerifier(psk) === 1 ? NN_PSK0 : IN_PSK0;
  for (const own of pairs) {
    const keys = { role: "responder", psk, own, ephemeral } as const;
    const handshake = new NoiseHandshake(
      sealing.crypto,
      isMember ? IK_PSK2 : principalsPattern,
      prologue,
      keys,
    );
    const payload = handshake.read(datagram.subarray(noiseAt, PROOF_AT));
    if (payload !== undefined) return { handshake, payload };
  }
  return undefined;
}

function newPair({ crypto, random }: HandshakeCrypto): KeyPair {
  return crypto.keyPair(random.bytes(KEY_BYTES));
}
