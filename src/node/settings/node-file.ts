import { stringify } from "yaml";
import { z } from "zod";
import { equalBytes, fromHex } from "../../core/base/bytes.ts";
import { type NodeId, nodeId } from "../../core/base/ids.ts";
import type { Crypto } from "../../core/base/seams.ts";
import { formatEndpoint } from "../../core/base/text/endpoint-text.ts";
import type { Member, Membership } from "../../core/paxos/membership/membership.ts";
import { memberOf } from "../../core/paxos/membership/membership-step.ts";
import { decodeMembership, encodeMembership } from "../../core/wire/members/membership-codec.ts";
import { parseYaml, unknownFormat } from "../../system/files/yaml-file.ts";
import type { NodeKeys } from "../runtime/base/node-keys.ts";
import { INHERITED, type Inherited } from "./inherited.ts";
import { KEYS_SCHEMA, keysBody, nodeKeysOf } from "./node-keys-text.ts";

/** The format for joining an unencrypted cluster, which earlier versions also read. */
const FORMAT_PLAIN = 1;
/** Adds keys. */
const FORMAT_KEYS = 2;
/** Adds a certificate. */
const FORMAT_TLS = 3;
/** Adds inherited settings. */
const FORMAT_INHERITED = 4;
/** Adds the origin of the first admin's key. */
const FORMAT = 5;
const CLUSTER_ID_BYTES = 32;
const CHECK_BYTES = 8;

const KEY_ORIGINS = ["generated", "inherited"] as const;
/** Whether the first admin's key was generated with the node files, or taken from the cluster that they replace. */
export type KeyOrigin = (typeof KEY_ORIGINS)[number];

/** Everything that `kvd init` needs to create one node. */
export interface NodePlan {
  readonly clusterId: Uint8Array;
  readonly genesis: Membership;
  /** The node's id in `joined`, or else in `genesis`. */
  readonly node: NodeId;
  /** The membership that added the node. Undefined for an initial member. */
  readonly joined?: Membership;
  /** Undefined in an unencrypted cluster. */
  readonly keys?: NodeKeys;
  /** Undefined without a first admin, and in files from before 0.10.0. */
  readonly keyOrigin?: KeyOrigin;
  /** Its TLS key, certificate and CAs, as PEM. */
  readonly tls?: string;
  readonly inherited?: Inherited;
}

const fileSchema = z.strictObject({
  format: z.number(),
  cluster_id: z.string(),
  node: z.number().int().min(1).max(1023),
  genesis: z.string(),
  membership: z.string().optional(),
  keys: KEYS_SCHEMA.optional(),
  key_origin: z.enum(KEY_ORIGINS).optional(),
  tls: z.string().optional(),
  inherited: INHERITED.optional(),
  check: z.string(),
});
type Body = Omit<z.infer<typeof fileSchema>, "check">;

/** Serializes the node file. The result is secret if it contains keys. */
export function formatNodeFile(plan: NodePlan, crypto: Crypto): string {
  const { clusterId, genesis, joined, node, keys, keyOrigin, tls, inherited } = plan;
  const body: Body = {
    format: formatOf({ ...plan, key_origin: keyOrigin }),
    cluster_id: clusterId.toHex(),
    node: Number(node),
    genesis: encodeMembership(genesis).toHex(),
    ...(joined && { membership: encodeMembership(joined).toHex() }),
    ...(keys && { keys: keysBody(keys) }),
    ...(keyOrigin && { key_origin: keyOrigin }),
    ...(tls !== undefined && { tls }),
    ...(inherited && { inherited }),
  };
  return headOf(plan) + stringify({ ...body, check: checkOf(body, crypto).toHex() }, { lineWidth: 0 });
}

function formatOf({ keys, key_origin, tls, inherited }: Partial<Record<keyof Body, unknown>>): number {
  if (key_origin !== undefined) return FORMAT;
  if (inherited !== undefined) return FORMAT_INHERITED;
  if (tls !== undefined) return FORMAT_TLS;
  return keys === undefined ? FORMAT_PLAIN : FORMAT_KEYS;
}

function headOf(plan: NodePlan): string {
  const { name, address } = plannedMember(plan);
  const others = (plan.joined ?? plan.genesis).members.filter(({ id }) => id !== plan.node);
  const told = others.map((one) => `${one.name} ${formatEndpoint(one.address)}`).join(", ") || "no others";
  const at = `at ${formatEndpoint(address)}`;
  const lines =
    plan.keys === undefined
      ? [
          `${name} joins a kvd cluster, ${at}. Once, on its machine:`,
          "  kvd init --join THIS-FILE --data-dir DIR",
        ]
      : [
          `SECRET: ${name} of an encrypted kvd cluster, ${at}. Once, on its machine:`,
          `  kvd init THIS-FILE --data-dir DIR${isForExisting(plan) ? " --add-keys" : ""}`,
        ];
  lines.push(`It will look for ${told}.`);
  return lines.map((line) => `# ${line}\n`).join("");
}

/** Parses a node file. Throws a descriptive Error if it is invalid. */
export function parseNodeFile(text: string, crypto: Crypto): NodePlan {
  const { check, ...body } = parseYaml(text, fileSchema, "a node file", [
    FORMAT_PLAIN,
    FORMAT_KEYS,
    FORMAT_TLS,
    FORMAT_INHERITED,
    FORMAT,
  ]);
  const { format, cluster_id, node, genesis, membership, keys, tls, inherited } = body;
  if (format !== formatOf(body)) throw unknownFormat(format, FORMAT);
  const clusterId = bytesOf(cluster_id, "cluster_id");
  if (clusterId.length !== CLUSTER_ID_BYTES)
    throw new Error(`cluster_id: ${CLUSTER_ID_BYTES * 2} hexadecimal digits are required`);
  // Releases 0.10.0 to 0.13.0 wrote the origin as a comment.
  const keyOrigin =
    body.key_origin ??
    KEY_ORIGINS.find((origin) => text.includes(`ADMIN KEY: ${origin}. A restore reads this line.`));
  const plan: NodePlan = {
    clusterId,
    genesis: membershipOf(genesis, "genesis"),
    node: nodeId(node),
    ...(membership !== undefined && { joined: membershipOf(membership, "membership") }),
    ...(keys && { keys: nodeKeysOf(keys) }),
    ...(keyOrigin && { keyOrigin }),
    ...(tls !== undefined && { tls }),
    ...(inherited && { inherited }),
  };
  if (!equalBytes(checkOf(body, crypto), bytesOf(check, "check")))
    throw new Error("the checksum does not match: the file was changed; regenerate it");
  plannedMember(plan);
  return plan;
}

/** The member that the plan creates. Throws an Error if the membership lacks it. */
export function plannedMember({ genesis, joined, node }: Omit<NodePlan, "clusterId" | "keys">): Member {
  const member = memberOf(joined ?? genesis, node);
  if (member === undefined) throw new Error(`node: ${node} is not in the membership`);
  return member;
}

/** Whether the file adds keys to an existing node of an unencrypted cluster, which already has a data directory. */
export function isForExisting(plan: NodePlan): boolean {
  return plan.keys !== undefined && plannedMember(plan).key === undefined;
}

/** A checksum that detects manual edits and truncation. */
function checkOf(body: Body, crypto: Crypto): Uint8Array {
  const { node, cluster_id, genesis, membership, keys, tls, inherited } = body;
  const parts = [`${node}`, cluster_id, genesis, membership ?? "-"];
  if (keys !== undefined) parts.push(JSON.stringify(keys));
  if (tls !== undefined) parts.push(tls);
  if (inherited !== undefined) parts.push(JSON.stringify(inherited));
  if (body.key_origin !== undefined) parts.push(body.key_origin);
  return crypto.sha256(new TextEncoder().encode(parts.join(" "))).subarray(0, CHECK_BYTES);
}

function membershipOf(text: string, field: string): Membership {
  const membership = decodeMembership(bytesOf(text, field));
  if (typeof membership === "string") throw new Error(`${field}: ${membership}`);
  return membership;
}

function bytesOf(text: string, field: string): Uint8Array {
  const bytes = fromHex(text);
  if (bytes === undefined) throw new Error(`${field}: must be hexadecimal`);
  return bytes;
}
