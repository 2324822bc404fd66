import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { formatEndpoint } from "../../../core/base/text/endpoint-text.ts";
import type { NamedEndpoint } from "../../../node/settings/cluster-file.ts";
import { isForExisting, type NodePlan, plannedMember } from "../../../node/settings/node-file.ts";
import { certificatesIn } from "../../../system/io/certificates.ts";
import { earlierPlanIn } from "../../shared/settings/new-node.ts";
import { differs } from "../../shared/syntax/if-missing.ts";
import { addedHostsOf } from "./shared-hosts.ts";

/** Records what the first run created, for reruns. It is stored next to the node files, which the operator deletes. */
export const INITIAL_MEMBERS_FILE = "founders.json";

const INITIAL_MEMBERS = z.object({
  cluster_id: z.string(),
  members: z.array(z.object({ node: z.string(), endpoint: z.string(), key: z.string().optional() })),
  /** The value of `--host`, if it is known. */
  hosts: z.array(z.string()).optional(),
});

/** The cluster that a secrets file or directory belongs to. */
export type InitialMembers = z.infer<typeof INITIAL_MEMBERS>;

export function initialMembersOf({
  clusterId,
  genesis,
  joined = genesis,
}: Omit<NodePlan, "node">): InitialMembers {
  const members = joined.members.map(({ name, address, key }) => ({
    node: name,
    endpoint: formatEndpoint(address),
    key: key?.toHex(),
  }));
  return { cluster_id: clusterId.toHex(), members };
}

/** Undefined if the directory has no record of it. Before 0.8.0, only the node files recorded it. */
export function initialMembersIn(directory: string): InitialMembers | undefined {
  const path = join(directory, INITIAL_MEMBERS_FILE);
  try {
    if (existsSync(path)) return INITIAL_MEMBERS.parse(JSON.parse(readFileSync(path, "utf8")));
    const [plan] = plansIn(directory);
    return plan && initialMembersOf(isForExisting(plan) ? plan : { ...plan, joined: plan.genesis });
  } catch {
    return undefined;
  }
}

/** The `--host` names that a directory was created with. Before 0.8.0, only the nodes' certificates recorded them. */
export function hostsIn(directory: string): readonly string[] {
  const ofPlan = (plan: NodePlan): readonly string[] => {
    const [certificate] = certificatesIn(plan.tls ?? "");
    const isInitial = plan.joined === undefined || isForExisting(plan);
    return certificate && isInitial ? addedHostsOf(certificate, plannedMember(plan)) : [];
  };
  return initialMembersIn(directory)?.hosts ?? [...new Set(plansIn(directory).flatMap(ofPlan))];
}

function plansIn(directory: string): readonly NodePlan[] {
  return readdirSync(directory).flatMap((name) => earlierPlanIn(join(directory, name)) ?? []);
}

/** Throws a ProgramError unless `path` was generated for this set of members. */
export function refuseOtherInitialMembers(
  path: string,
  { members }: InitialMembers,
  wanted: readonly NamedEndpoint[],
): void {
  const isThere = (one: NamedEndpoint): boolean => {
    const found = members.find(({ node }) => node === one.name);
    return (
      found?.endpoint === formatEndpoint(one) && (one.key === undefined || found.key === one.key.toHex())
    );
  };
  if (wanted.length === members.length && wanted.every(isThere)) return;
  const told = members.map(({ node, endpoint }) => `${node}=${endpoint}`).join(" ");
  throw differs(
    `'${path}' was created for other members or keys (${told}): specify another path for a new cluster, or change this one with kvadm member`,
  );
}
