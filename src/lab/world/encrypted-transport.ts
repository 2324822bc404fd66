import { type Crypto, KEY_BYTES } from "../../base/seams.ts";
import { Endpoint } from "../../transport/endpoint.ts";
import type { Credentials, Keyring } from "../../transport/keyring.ts";
import type { TransportFactory } from "../../transport/service.ts";

/** So short that both ends of a link change their keys all the time, also while packets are lost or late. */
const KEY_LIFETIME = { packets: 200, ms: 3000 };

/**
 * Real endpoints with encrypted links. All members share one key pair and all clients share one secret, so
 * only the hello says who is who, as on plain links.
 */
export function encryptedTransports(crypto: Crypto): Readonly<Record<"member" | "client", TransportFactory>> {
  const pair = crypto.keyPair(new Uint8Array(KEY_BYTES).fill(1));
  const secret = new Uint8Array(KEY_BYTES).fill(2);
  const keyring: Keyring = {
    pairs: [pair],
    clusterKeys: [new Uint8Array(KEY_BYTES).fill(3)],
    principalKeys: () => [secret],
  };
  const factory = (credentials: Credentials, keyring?: Keyring): TransportFactory => {
    return (options, deps) => {
      const endpoint = new Endpoint(options, { ...deps, keyring, keyLifetime: KEY_LIFETIME });
      const connect = endpoint.connect.bind(endpoint);
      endpoint.connect = (to, hello, nowMs) => connect(to, hello, nowMs, credentials);
      return endpoint;
    };
  };
  return {
    member: factory({ kind: "node", key: pair.publicKey }, keyring),
    client: factory({ kind: "principal", id: "lab", secret }),
  };
}
