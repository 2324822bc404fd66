import { join } from "node:path";
import { stringify } from "yaml";
import { z } from "zod";
import { present } from "../../../core/base/assert.ts";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import type { Address } from "../../../core/base/seams.ts";
import { parseEndpoint } from "../../../core/base/text/endpoint-text.ts";
import { planCluster } from "../../../node/settings/cluster-file.ts";
import { newClusterSecrets, nodeFileName } from "../../../node/settings/cluster-secrets.ts";
import {
  formatNodeFile,
  type NodePlan,
  parseNodeFile,
  plannedMember,
} from "../../../node/settings/node-file.ts";
import { HAND_WRITTEN_BYTES_MAX, readText } from "../../../system/files/text-file.ts";
import { parseYaml } from "../../../system/files/yaml-file.ts";
import { newToken } from "../../../system/io/principal-token.ts";
import { readPrivateFile } from "../../../system/io/private-file.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { SystemRandom } from "../../../system/io/system-random.ts";
import { addressOfUrl } from "./verdicts.ts";

export const PLAN_FILE = "plan.yaml";
const FORMAT = 1;
const HEAD =
  "# SECRET: the plan for a migration from etcd. Copy the whole directory to each machine, and keep it.\n";
export const PLAN = {
  name: "a plan",
  bytesMax: HAND_WRITTEN_BYTES_MAX,
  advice: "specify the directory that kvadm migrate plan wrote",
};

export const PLANNED_MEMBER = z.strictObject({
  name: z.string(),
  etcd_name: z.string(),
  peer_url: z.string().refine((url) => addressOfUrl(url) !== undefined, "expected a URL with a port"),
  /** kvd's own UDP address. */
  endpoint: z.string().refine((text) => parseEndpoint(text) !== undefined, "HOST:PORT is required"),
  /** The rest is derived from another member's configuration. */
  is_assumed: z.boolean(),
  data_dir: z.string(),
  wal_dir: z.string().optional(),
  /** As in `Verdict`. */
  settings: z.record(z.string(), z.coerce.string()),
});
export type PlannedMember = z.infer<typeof PLANNED_MEMBER>;

const BODY = z.strictObject({
  format: z.number(),
  /** The cluster id in the node files. */
  cluster_id: z.string(),
  /** The pre-shared key for the connections between the machines. */
  secret: z.string().regex(/^[0-9a-f]{64}$/, "64 hexadecimal digits are required"),
  is_encrypted: z.boolean(),
  /** The file that the plan was generated from. Other machines may use the same path. */
  source: z.string().optional(),
  /** The systemd unit that ran etcd there, unless it has the usual name. */
  unit: z.string().optional(),
  ignored_flags: z.array(z.string()),
  etcd_member_ids: z.array(z.string()),
  /** Ids that etcd's database lists even though they are not members. */
  etcd_former_ids: z.array(z.string()).optional(),
  etcd_revision: z.number(),
  /** Settings that derive from etcd's version or the operator's choices, and are the same for all members. */
  settings: z.record(z.string(), z.coerce.string()),
  members: z.array(PLANNED_MEMBER).min(1),
});
export type PlanBody = Omit<z.infer<typeof BODY>, "format">;

/** The local copy of a plan. The directory also holds the node files and the admin's key. */
export interface Plan extends PlanBody {
  readonly directory: string;
}

export const peerAddress = (url: string): Address => present(addressOfUrl(url), "a peer URL was checked");
export const endpointOf = (text: string): Address => present(parseEndpoint(text), "an endpoint was checked");

export function formatPlan(body: PlanBody): string {
  return HEAD + stringify({ format: FORMAT, ...body }, { lineWidth: 0 });
}

/** The files of a new cluster, by name. It is encrypted if it has an `admin`. */
export function clusterFiles(
  planned: readonly PlannedMember[],
  admin: string | undefined,
): { readonly clusterId: Uint8Array; readonly files: ReadonlyMap<string, string> } {
  const [crypto, random] = [new SystemCrypto(), new SystemRandom()];
  const members = planned.map(({ name, endpoint }) => ({ name, ...endpointOf(endpoint) }));
  if (admin !== undefined) return newClusterSecrets(members, { crypto, random, firstAdmin: newToken(admin) });
  const { clusterId, genesis } = planCluster(members, random.bytes(32), crypto);
  const files = genesis.members.map(
    (member) =>
      [nodeFileName(member), formatNodeFile({ clusterId, genesis, node: member.id }, crypto)] as const,
  );
  return { clusterId, files: new Map(files) };
}

/** Rejects with a ProgramError. */
export async function readPlan(directory: string): Promise<Plan> {
  const path = join(directory, PLAN_FILE);
  const text = await readText(path, PLAN);
  return { ...named(path, () => parseYaml(text, BODY, "a plan", [FORMAT])), directory };
}

/** Throws a ProgramError unless the file belongs to this member and plan. */
export function readNodeFile({ directory, cluster_id }: Plan, { name }: PlannedMember): NodePlan {
  const path = join(directory, nodeFileName({ name }));
  const text = readPrivateFile(path);
  const node = named(path, () => parseNodeFile(text, new SystemCrypto()));
  if (node.clusterId.toHex() === cluster_id && plannedMember(node).name === name) return node;
  const message = `'${path}' belongs to another node or another plan: copy the entire plan directory again`;
  throw new ProgramError(message, { reason: "unsafe", code: "foreign" });
}

function named<Value>(path: string, parse: () => Value): Value {
  try {
    return parse();
  } catch (error) {
    throw usageError(
      `${path}: ${error instanceof Error ? error.message : String(error)}; copy the plan directory again`,
    );
  }
}
