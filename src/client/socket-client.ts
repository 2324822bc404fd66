import { isUrl } from "../core/base/text/endpoint-text.ts";
import { Endpoint } from "../core/transport/endpoint.ts";
import type { Credentials } from "../core/transport/handshake/keyring.ts";
import type { EndpointServices } from "../core/transport/service.ts";
import { requireCipher } from "../system/io/ciphers.ts";
import { readKeyFile, readKeyFileAgain } from "../system/io/key-file.ts";
import { environmentVariable, openRelayed, openSystem, readCaFile } from "../system/io/open-system.ts";
import { keysOf, parseToken, type Token } from "../system/io/principal-token.ts";
import { withAccess } from "./arguments/access.ts";
import { misuse, refuseSurplusArguments, validateOptions } from "./arguments/misuse.ts";
import { CLIENT_NAMES } from "./arguments/option-names.ts";
import type { ClientSystem } from "./calls/links.ts";
import { Client } from "./client.ts";
import { HeldLease } from "./locks/held-lease.ts";
import { Leadership } from "./locks/leadership.ts";
import { Lock } from "./locks/lock.ts";
import { Operator } from "./operator.ts";
import type { ClientOptions, OpenOptions } from "./options.ts";
import { Restore } from "./past/restore.ts";
import { Shards } from "./shards.ts";
import { CurrentWatch } from "./watches/current-watch.ts";
import { Watch } from "./watches/watch.ts";

refuseSurplusArguments(Client.prototype, {
  deleteRange: 0,
  restore: 0,
  diff: 0,
  watch: 0,
  live: 0,
  grantLease: 0,
  putJson: 0,
  getText: 0,
  getJson: 0,
  createPrincipal: 0,
  rotatePrincipal: 0,
});
for (const { prototype } of [Operator, Shards, Lock, Leadership, HeldLease, Watch, CurrentWatch])
  refuseSurplusArguments(prototype);
refuseSurplusArguments(Restore.prototype, { apply: 2 });

/** Like `openClient`. `keyAdvice` says how to pass a key; a program that adds its own advice omits it. */
export async function openWithAdvice(given: OpenOptions, keyAdvice?: string): Promise<Client> {
  validateOptions("option", given, CLIENT_NAMES);
  const options = withAccess(given, environmentVariable);
  // Checked before the socket opens: a leaked socket would keep the process alive.
  const credentials = credentialsOf(tokenOf(options));
  if (credentials !== undefined) requireCipher("aes-256-gcm");
  const { keyFile } = options;
  return connect(options, {
    credentials,
    keyAdvice,
    readCredentials: () => credentialsOf(keyFile === undefined ? undefined : readKeyFileAgain(keyFile)),
  });
}

/** Opens a UDP socket, or a relay if the endpoints are URLs, and a client that owns it. */
export async function connect(
  options: ClientOptions,
  {
    keyring,
    ...access
  }: Pick<ClientSystem, "credentials" | "keyAdvice" | "readCredentials"> & Pick<EndpointServices, "keyring">,
): Promise<Client> {
  const urls = options.endpoints.map(({ host }) => host).filter(isUrl);
  const { limits, services, ...system } = await (urls.length > 0
    ? openRelayed(urls, caIn(options.caFile))
    : openSystem());
  // The relay tries all URLs, so to the client they are one endpoint.
  const endpoints = options.endpoints.slice(0, urls.length > 0 ? 1 : undefined);
  return new Client(
    { ...options, endpoints },
    {
      ...system,
      ...access,
      openTransport: (own, deps) => new Endpoint({ ...own, ...limits }, { ...deps, ...services, keyring }),
    },
  );
}

function caIn(file: string | undefined): string | undefined {
  try {
    return file === undefined ? undefined : readCaFile(file);
  } catch (error) {
    throw misuse(`cannot use the CA file ${file}: ${error instanceof Error ? error.message : error}`);
  }
}

/** Throws `bad_request` for a malformed key or an unreadable key file. */
function tokenOf({ key, keyFile }: ClientOptions): Token | undefined {
  if (key !== undefined && keyFile !== undefined) throw misuse("key and keyFile are mutually exclusive");
  return keyFile === undefined ? tokenIn(key) : tokenInFile(keyFile);
}

function credentialsOf(token: Token | undefined): Credentials | undefined {
  if (token === undefined) return undefined;
  const { verifier, pair } = keysOf(token);
  return { kind: "principal", id: token.id, secret: verifier, pair };
}

function tokenIn(key: string | undefined): Token | undefined {
  if (key === undefined) return undefined;
  const token = typeof key === "string" ? parseToken(key.trim()) : undefined;
  if (token === undefined)
    throw misuse("key is not a token of the form ID.SECRET, as printed by kvadm key create");
  return token;
}

function tokenInFile(path: string): Token {
  try {
    return readKeyFile(path);
  } catch (error) {
    throw misuse(error instanceof Error ? error.message : String(error));
  }
}
