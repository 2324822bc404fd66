import { join } from "node:path";
import type { Client } from "../../../client/client.ts";
import { connect } from "../../../client/socket-client.ts";
import { hasCode } from "../../../core/base/errors.ts";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import { isUrl } from "../../../core/base/text/endpoint-text.ts";
import { keyTagOf } from "../../../core/kv/access/certified.ts";
import type { PrincipalItem } from "../../../core/wire/reply-messages.ts";
import { readNodeKeys } from "../../../node/settings/directory-security.ts";
import { SECRETS_FILE } from "../../../node/storage/format/schema.ts";
import { type Token, verifierOf } from "../../../system/io/principal-token.ts";
import type { Run } from "../../shared/program/command.ts";
import { accessOf } from "../../shared/session/cluster-access.ts";
import { endpointsOf, timeoutOf, withClient } from "../../shared/session/session.ts";

/** Runs `use` with the user's key, or with the key of the node in `--data-dir`, which has all permissions at that node. */
export async function withAdmin<T>(run: Run, use: (client: Client) => Promise<T>): Promise<T> {
  const directory = run.args.optionalPath("data-dir");
  if (directory === undefined) return withClient(run, use);
  const { pairs, clusterKeys } = readNodeKeys(join(directory, SECRETS_FILE));
  const endpoints = (await endpointsOf(run)).slice(0, (await accessOf(run)).local && 1);
  if (endpoints.length > 1 || endpoints.some(({ host }) => isUrl(host)))
    throw usageError("--data-dir requires -E with only the UDP address of the directory's node");
  let refusal: unknown;
  // The file also contains older key pairs, and only the node knows which one is active.
  for (const pair of [...pairs].reverse()) {
    const keyring = { pairs: [pair], clusterKeys, principalKeys: () => [] };
    await using client = await connect(
      { endpoints, onlyEndpoints: true, timeoutMs: timeoutOf(run) },
      { keyring, credentials: { kind: "node", key: pair.publicKey } },
    );
    try {
      return await use(client);
    } catch (error) {
      if (!hasCode(error, "forbidden")) throw error;
      refusal = error;
    }
  }
  const message = `the node does not accept the keys in ${directory}: -E must point to the directory's own node`;
  throw new ProgramError(message, { reason: "refused", code: "forbidden", cause: refusal });
}

export async function findPrincipal(client: Client, id: string): Promise<PrincipalItem | undefined> {
  return (await client.principals()).principals.find((one) => one.id === id);
}

/** The cluster already exists, so its first admin must be added through the log. Returns whether it was missing. */
export async function registerAdmin(client: Client, firstAdmin: Token): Promise<boolean> {
  const verifier = verifierOf(firstAdmin);
  const isRegistered = async () =>
    (await findPrincipal(client, firstAdmin.id))?.keyTag === keyTagOf(verifier);
  if (await isRegistered()) return false;
  try {
    await client.createPrincipal(firstAdmin.id, { role: "admin", verifier });
    return true;
  } catch (error) {
    // A concurrent run may have registered the key from the same directory.
    if (hasCode(error, "principal_exists") && (await isRegistered())) return false;
    throw error;
  }
}
