import { concatBytes, EMPTY_BYTES } from "../../base/bytes.ts";
import { type Address, type Crypto, TAG_BYTES } from "../../base/seams.ts";
import { PACKET_OFFSET, PACKET_TYPE, PACKET_VERSION } from "../packets/packet.ts";
import { HELLO_BYTES } from "./handshake.ts";
import { isSameSecret } from "./keyring.ts";

/**
 * A gateway relays the packets of a client from a socket of its own. It wraps the hello, so that the member learns where the
 * client is, and does not take it for a process on the gateway's host:
 *
 * ```
 * 0     version, type
 * 2     tag      the first half of an HMAC over the rest, under the relay key
 * 18    hello    HELLO_BYTES long
 * 1218  client   its IP address, in ASCII
 * ```
 */
const OFFSET = { tag: 2, hello: 2 + TAG_BYTES, client: 2 + TAG_BYTES + HELLO_BYTES } as const;

/** A gateway gets this key in place of the cluster key, of which an unencrypted cluster has none. */
export function relayKeyOf(clusterKey: Uint8Array | undefined, crypto: Crypto): Uint8Array {
  return crypto.hmac(clusterKey ?? EMPTY_BYTES, new TextEncoder().encode("kvd relay 1"));
}

/** Undefined if the datagram is no hello. */
export function wrapHello(
  datagram: Uint8Array,
  client: string,
  key: Uint8Array,
  crypto: Crypto,
): Uint8Array | undefined {
  const type = datagram[PACKET_OFFSET.type];
  const isHello = type === PACKET_TYPE.hello || type === PACKET_TYPE.sealedHello;
  if (!isHello || datagram.length !== HELLO_BYTES) return undefined;
  const rest = concatBytes([datagram, new TextEncoder().encode(client)]);
  return concatBytes([
    Uint8Array.of(PACKET_VERSION, PACKET_TYPE.relayedHello),
    tagOf(rest, key, crypto),
    rest,
  ]);
}

/** The hello in a relayed one, and its source. Undefined unless a gateway of this cluster has wrapped it. */
export function unwrapHello(
  datagram: Uint8Array,
  from: Address,
  clusterKeys: readonly Uint8Array[] | undefined,
  crypto: Crypto,
): readonly [hello: Uint8Array, from: Address] | undefined {
  const [tag, rest] = [datagram.subarray(OFFSET.tag, OFFSET.hello), datagram.subarray(OFFSET.hello)];
  const isMadeWith = (key?: Uint8Array): boolean =>
    isSameSecret(tagOf(rest, relayKeyOf(key, crypto), crypto), tag);
  if (datagram.length <= OFFSET.client || !(clusterKeys?.some(isMadeWith) ?? isMadeWith())) return undefined;
  const client = new TextDecoder().decode(datagram.subarray(OFFSET.client));
  return [datagram.subarray(OFFSET.hello, OFFSET.client), { ...from, client }];
}

function tagOf(bytes: Uint8Array, key: Uint8Array, crypto: Crypto): Uint8Array {
  return crypto.hmac(key, bytes).subarray(0, TAG_BYTES);
}
