import { nodeId } from "../../core/base/ids.ts";
import { type Crypto, KEY_BYTES } from "../../core/base/seams.ts";
import { verifierOfKey } from "../../core/base/verifier.ts";
import { Endpoint } from "../../core/transport/endpoint.ts";
import type { Credentials } from "../../core/transport/handshake/keyring.ts";
import { KEY_LIFETIME } from "../../core/transport/packets/cipher-protection.ts";
import type { TransportFactory } from "../../core/transport/service.ts";
import type { NodeKeys } from "../../node/runtime/base/node-keys.ts";

/** Short enough that both ends of a link rekey constantly, including while packets are lost or delayed. */
const SHORT_LIFETIME = { ...KEY_LIFETIME, packets: 200, ms: 3000 };

/** The initial admin of an encrypted cluster. */
export const FIRST_ADMIN = "founder";

export const openEndpoint: TransportFactory = (options, services) => new Endpoint(options, services);

/** Opens a real endpoint. Its links are encrypted with the keys of its node, or the credentials of its client. */
export const openEncrypted: TransportFactory = (options, deps) =>
  new Endpoint(options, { ...deps, keyLifetime: SHORT_LIFETIME });

/** Derives a principal's key from its name. The initial admin's key uses format 1, and all others format 2. */
export function credentialsOf(id: string, crypto: Crypto): Extract<Credentials, { kind: "principal" }> {
  const secret = new TextEncoder().encode(id.padEnd(KEY_BYTES));
  if (id === FIRST_ADMIN) return { kind: "principal", id, secret };
  const pair = crypto.keyPair(crypto.sha256(secret));
  return { kind: "principal", id, secret: verifierOfKey(pair.publicKey, crypto), pair };
}

/** The keys of the nodes 1 to `count`. */
export function keysOfNodes(count: number, crypto: Crypto): readonly NodeKeys[] {
  const pairs = Array.from({ length: count }, (_, at) =>
    crypto.keyPair(new Uint8Array(KEY_BYTES).fill(at + 1)),
  );
  const shared = {
    clusterKeys: [new Uint8Array(KEY_BYTES).fill(255)],
    founder: { id: FIRST_ADMIN, verifier: credentialsOf(FIRST_ADMIN, crypto).secret },
    memberKeys: new Map(pairs.map(({ publicKey }, at) => [nodeId(at + 1), publicKey])),
  };
  return pairs.map((pair) => ({ ...shared, pairs: [pair] }));
}
