import { type Crypto, KEY_BYTES, type Random } from "../../core/base/seams.ts";
import type { Member, Membership } from "../../core/paxos/membership/membership.ts";
import type { KeyPair } from "../../core/transport/handshake/keyring.ts";
import type { MembersView } from "../../core/wire/member-messages.ts";
import { formatToken, newToken, type Token, verifierOf } from "../../system/io/principal-token.ts";
import { SystemCrypto } from "../../system/io/system-crypto.ts";
import { type NamedEndpoint, planCluster } from "./cluster-file.ts";
import { formatNodeFile, type KeyOrigin, type NodePlan } from "./node-file.ts";

const SEED_BYTES = 32;
/** The id of a cluster's first principal. */
export const FIRST_ADMIN = "admin";
export const ADMIN_KEY_FILE = "admin.key";

/** The initial secrets of an encrypted cluster: one file for each machine, and the admin's key. */
export interface ClusterSecrets {
  readonly clusterId: Uint8Array;
  readonly plans: readonly NodePlan[];
  readonly firstAdmin: Token;
  /** The text of each file, by name. */
  readonly files: ReadonlyMap<string, string>;
}

/**
 * Generates the secrets of a new cluster. If a member supplies its own public key, its file has no private key. Throws
 * an Error for an invalid name.
 */
export function newClusterSecrets(
  members: readonly NamedEndpoint[],
  deps: Pick<Parts, "crypto" | "random" | "firstAdmin">,
  keyOrigin: KeyOrigin = "generated",
): ClusterSecrets {
  const { crypto, random } = deps;
  const pairs = members.map(({ key }) => (key === undefined ? newKeyPair(random) : undefined));
  const keyed = members.map((member, index) => ({ ...member, key: member.key ?? pairs[index]?.publicKey }));
  const { clusterId, genesis } = planCluster(keyed, random.bytes(SEED_BYTES), crypto);
  return secretsOf({ clusterId, genesis, keyOrigin }, genesis.members, {
    ...deps,
    pairOf: (index) => pairs[index],
  });
}

/**
 * Generates secrets for an existing unencrypted cluster. Its membership has no public keys, so every file lists all
 * of them. `taken` are the principal ids that the new admin must avoid.
 */
export function addedClusterSecrets(
  cluster: { readonly clusterId: Uint8Array; readonly genesis: Membership; readonly joined: Membership },
  taken: readonly string[],
  deps: { readonly crypto: Crypto; readonly random: Random },
): ClusterSecrets {
  const { members } = cluster.joined;
  const pairs = members.map(() => newKeyPair(deps.random));
  const memberKeys = new Map(members.map(({ id }, index) => [id, (pairs[index] as KeyPair).publicKey]));
  const firstAdmin = newToken(freeId(taken));
  const pairOf = (index: number): KeyPair | undefined => pairs[index];
  return secretsOf(cluster, members, { ...deps, firstAdmin, pairOf, memberKeys });
}

/** The plan for a node that joins a running cluster. `pair` is given if the cluster is encrypted. */
export function joinPlan(view: MembersView, { id: node }: Member, pair: KeyPair | undefined): NodePlan {
  const { clusterId, genesis, membership: joined, clusterKeys } = view;
  const plan = { clusterId, genesis, joined, node };
  if (pair === undefined) return plan;
  if (clusterKeys === undefined) throw new Error("the leader did not send the cluster key");
  const isSecured = genesis.members.some(({ key }) => key === undefined);
  const known = joined.members.flatMap(({ id, key }) => (key === undefined ? [] : [[id, key] as const]));
  const memberKeys = isSecured ? { memberKeys: new Map(known) } : {};
  return { ...plan, keys: { pairs: [pair], clusterKeys, founder: undefined, ...memberKeys } };
}

export function newKeyPair(random: Random): KeyPair {
  return new SystemCrypto().keyPair(random.bytes(KEY_BYTES));
}

interface Parts {
  readonly crypto: Crypto;
  readonly random: Random;
  readonly firstAdmin?: Token;
  readonly pairOf: (index: number) => KeyPair | undefined;
  readonly memberKeys?: ReadonlyMap<Member["id"], Uint8Array>;
}

function secretsOf(
  cluster: Omit<NodePlan, "node" | "keys">,
  members: readonly Member[],
  { crypto, random, firstAdmin: token = newToken(FIRST_ADMIN), pairOf, memberKeys }: Parts,
): ClusterSecrets {
  const shared = {
    clusterKeys: [random.bytes(KEY_BYTES)],
    // A running cluster receives its admin through the log. An admin configured earlier would be lost during replay.
    founder: cluster.joined === undefined ? { id: token.id, verifier: verifierOf(token) } : undefined,
    ...(memberKeys && { memberKeys }),
  };
  const plans = members.map(({ id }, index): NodePlan => {
    const pair = pairOf(index);
    return { ...cluster, node: id, keys: { pairs: pair === undefined ? [] : [pair], ...shared } };
  });
  const files = new Map(
    plans.map((plan, index) => [nodeFileName(members[index] as Member), formatNodeFile(plan, crypto)]),
  );
  files.set(ADMIN_KEY_FILE, `${formatToken(token)}\n`);
  return { clusterId: cluster.clusterId, plans, firstAdmin: token, files };
}

/** An unused principal id for the first admin. */
export function freeId(taken: readonly string[]): string {
  let id = FIRST_ADMIN;
  for (let number = 2; taken.includes(id); number++) id = `${FIRST_ADMIN}-${number}`;
  return id;
}

export function nodeFileName({ name }: Pick<Member, "name">): string {
  return `${name}.node`;
}
