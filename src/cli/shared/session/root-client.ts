import type { Client } from "../../../client/client.ts";
import type { ClientOptions } from "../../../client/options.ts";
import { connect } from "../../../client/socket-client.ts";
import { present } from "../../../core/base/assert.ts";
import type { Credentials } from "../../../core/transport/handshake/keyring.ts";
import { rootIdOf, rootVerifierOf } from "../../../core/transport/handshake/member-root.ts";
import { readNodeKeys } from "../../../node/settings/directory-security.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";

/** A member whose keys this user can read. */
export interface Root {
  readonly name: string;
  readonly keysPath: string;
}

/** Opens a client that connects as a member's root, and follows rotations of its keys. Rejects if they are unusable. */
export async function openRootClient(options: ClientOptions, root: Root): Promise<Client> {
  return connect(options, {
    credentials: credentialsOf(root),
    readCredentials() {
      try {
        return credentialsOf(root);
      } catch {
        return undefined;
      }
    },
  });
}

function credentialsOf({ name, keysPath }: Root): Credentials {
  const { pairs, clusterKeys } = readNodeKeys(keysPath);
  const pair = present(pairs[0], "a node has a key pair");
  const clusterKey = present(clusterKeys[0], "a node has a cluster key");
  const secret = rootVerifierOf(pair.publicKey, clusterKey, new SystemCrypto());
  return { kind: "principal", id: rootIdOf(name), secret, pair };
}
