import { stringify } from "yaml";
import { z } from "zod";
import { concatBytes, EMPTY_BYTES, equalBytes, fromHex } from "../../core/base/bytes.ts";
import { nodeId } from "../../core/base/ids.ts";
import type { Crypto } from "../../core/base/seams.ts";
import { formatEndpoint, parseEndpoint } from "../../core/base/text/endpoint-text.ts";
import type { Member, Membership } from "../../core/paxos/membership/membership.ts";
import { invalidNameReason } from "../../core/paxos/membership/membership.ts";
import { encodeMembership } from "../../core/wire/members/membership-codec.ts";
import { parseYaml } from "../../system/files/yaml-file.ts";

const FORMAT = 1;
const SEED_BYTES = 32;

/** The shared input of `kvd init` for all members. Each gets its incarnation during `init`. */
export interface ClusterPlan {
  readonly genesis: Membership;
  /** 32 random bytes that distinguish clusters with the same members. */
  readonly seed: Uint8Array;
  /** A 32-byte hash of the genesis and the seed. */
  readonly clusterId: Uint8Array;
}

export interface NamedEndpoint {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** Its public key; absent in an unencrypted cluster. */
  readonly key?: Uint8Array | undefined;
}

const fileSchema = z.strictObject({
  format: z.number(),
  cluster_id: z.string(),
  seed: z.string(),
  members: z
    .array(z.strictObject({ id: z.number().int().min(1).max(1023), name: z.string(), endpoint: z.string() }))
    .min(1)
    .max(15),
});

/** Creates a plan for new members, numbered from 1 in the given order. Throws for an invalid name. */
export function planCluster(
  members: readonly NamedEndpoint[],
  seed: Uint8Array,
  crypto: Crypto,
): ClusterPlan {
  return planOf(
    members.map((member, index) => ({ id: index + 1, ...member })),
    seed,
    crypto,
  );
}

function planOf(
  members: readonly (NamedEndpoint & { readonly id: number })[],
  seed: Uint8Array,
  crypto: Crypto,
): ClusterPlan {
  const genesis: Membership = {
    epoch: 1,
    members: members.map(toMember),
    nextNodeId: Math.max(...members.map(({ id }) => id)) + 1,
  };
  refuseTwins(members);
  const clusterId = crypto.sha256(concatBytes([encodeMembership(genesis), seed]));
  return { genesis, seed, clusterId };
}

function toMember({ id, name, host, port, key }: NamedEndpoint & { readonly id: number }): Member {
  const invalid = invalidNameReason(name);
  if (invalid !== undefined) throw new Error(invalid);
  const address = { host, port };
  return { id: nodeId(id), name, address, role: "voter", incarnation: EMPTY_BYTES, ...(key && { key }) };
}

function refuseTwins(members: readonly (NamedEndpoint & { readonly id: number })[]): void {
  const seen = new Set<string>();
  for (const member of members) {
    const words = [`name ${member.name}`, `id ${member.id}`, `endpoint ${formatEndpoint(member)}`];
    if (member.key !== undefined) words.push(`key ${member.key.toHex()}`);
    for (const word of words) {
      if (seen.has(word)) throw new Error(`two members have the ${word}`);
      seen.add(word);
    }
  }
}

/** Serializes the cluster file. */
export function formatClusterFile(plan: ClusterPlan): string {
  const head =
    "# A kvd cluster. Give this same file to `kvd init --cluster FILE --node NAME` for every member;\n" +
    "# it is not read again after that.\n";
  const body = {
    format: FORMAT,
    cluster_id: plan.clusterId.toHex(),
    seed: plan.seed.toHex(),
    members: plan.genesis.members.map(({ id, name, address }) => ({
      id: Number(id),
      name,
      endpoint: formatEndpoint(address),
    })),
  };
  return head + stringify(body);
}

/** Parses a cluster file. Throws a descriptive Error if it is invalid. */
export function parseClusterFile(text: string, crypto: Crypto): ClusterPlan {
  const file = parseYaml(text, fileSchema, "a cluster file", [FORMAT]);
  const seed = fromHex(file.seed);
  if (seed?.length !== SEED_BYTES) throw new Error(`seed: ${SEED_BYTES * 2} hexadecimal digits are required`);
  const members = file.members.map(({ id, name, endpoint }) => {
    const address = parseEndpoint(endpoint);
    if (address === undefined) throw new Error(`members: '${endpoint}' is not HOST:PORT`);
    return { id, name, ...address };
  });
  const plan = planOf(members, seed, crypto);
  if (!equalBytes(plan.clusterId, fromHex(file.cluster_id) ?? new Uint8Array(0))) {
    throw new Error(
      "cluster_id does not match these members: the file was changed; create one with kvadm cluster new",
    );
  }
  return plan;
}
