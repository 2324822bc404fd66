import { Endpoint } from "../../../src/core/transport/endpoint.ts";
import type { Credentials, Keyring } from "../../../src/core/transport/handshake/keyring.ts";
import type { TransportFactory } from "../../../src/core/transport/service.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";

export const PRINCIPAL = { kind: "principal", id: "tester", secret: new Uint8Array(32).fill(3) } as const;

/** A member's keyring for tests of encrypted links. All members share one key pair. */
export const KEYRING: Keyring = {
  pairs: [new SystemCrypto().keyPair(new Uint8Array(32).fill(1))],
  clusterKeys: [new Uint8Array(32).fill(2)],
  principalKeys: (id) => (id === PRINCIPAL.id ? [PRINCIPAL.secret] : []),
};

/** A member's credentials for opening a link. */
export const MEMBER: Credentials = { kind: "node", key: KEYRING.pairs[0]?.publicKey ?? new Uint8Array(32) };

/** Endpoints that open links with these credentials, wherever the test gives none, and take encrypted links only. */
export function encrypted(credentials: Credentials = MEMBER, keyring: Keyring = KEYRING): TransportFactory {
  return (options, deps) => {
    const endpoint = new Endpoint(options, { ...deps, keyring });
    const connect = endpoint.connect.bind(endpoint);
    endpoint.connect = (to, hello, nowMs, given = credentials) => connect(to, hello, nowMs, given);
    return endpoint;
  };
}
