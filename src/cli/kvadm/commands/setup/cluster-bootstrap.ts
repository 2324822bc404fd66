// A bootstrap is never a side effect of a start: nothing that a supervisor can see tells a new cluster from one that has lost
// all its disks. So the nodes wait in `member join`, and an operator runs this command once, beside the first of them.

import { existsSync } from "node:fs";
import { stringify } from "yaml";
import { present } from "../../../../core/base/assert.ts";
import { ProgramError, usageError } from "../../../../core/base/program-error.ts";
import { formatEndpoint } from "../../../../core/base/text/endpoint-text.ts";
import { isSameAddress } from "../../../../node/runtime/base/roster.ts";
import { ADMIN_KEY_FILE, newClusterSecrets } from "../../../../node/settings/cluster-secrets.ts";
import { Authority } from "../../../../system/certificates/authority.ts";
import { readKeyFile } from "../../../../system/io/key-file.ts";
import { formatToken, type Token } from "../../../../system/io/principal-token.ts";
import { SystemCrypto } from "../../../../system/io/system-crypto.ts";
import { SystemRandom } from "../../../../system/io/system-random.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { warn } from "../../../shared/program/output.ts";
import type { Json, Result } from "../../../shared/program/result.ts";
import { accessOf } from "../../../shared/session/cluster-access.ts";
import { endpointsOf } from "../../../shared/session/session.ts";
import { inNodeDirectory } from "../../../shared/settings/denied-file.ts";
import { initNode } from "../../../shared/settings/init-node.ts";
import { locationOf, type NewNode, nodeOf } from "../../../shared/settings/new-node.ts";
import { memberAddress } from "../../../shared/syntax/member-address.ts";
import { ETCD_FILE_OPTIONS } from "../../../shared/syntax/snapshot-input.ts";
import {
  OWN_OPTIONS,
  OWN_POSITIONALS,
  type OwnMember,
  ownMemberOf,
  withOwnHosts,
} from "../../members/own-member.ts";
import { runningEndpoint } from "../../members/running-endpoint.ts";
import { ADMIN_KEY_OPTION } from "../../recovery/restored-access.ts";
import { authorityOf, certifiedHost, furtherHostsOf } from "../../secrets/certificate-options.ts";
import { failIfSecretLost, refuseDiscardedSecret } from "../../secrets/printed-secret.ts";
import { AFTER_LOSS_OPTION, restoreNode } from "../backup/snapshot.ts";

const SECRET = "kvd-admin";

/** `kvadm cluster bootstrap`: runs on the machine of the first node. */
export const bootstrapCommand: Command = {
  usage: "bootstrap [name] [address]",
  describe: "create the first member of a cluster on Kubernetes",
  details:
    "Creates the data directory of an encrypted single-node cluster, which the other pods then join. Run it once, in the join " +
    "container of the first pod. If the key file does not exist, it generates an admin key and a CA, and prints them as a " +
    "Secret; if you lose that output, delete the pod's volume and repeat. Exits with code 8 if this node is not the first of " +
    "the endpoints, if a node is running at any of them, or if the key file exists and there is no --snapshot. " +
    "See docs/guides/helm.md.",
  positionals: OWN_POSITIONALS,
  options: {
    ...OWN_OPTIONS,
    snapshot: { type: "string", describe: "restore this kvd or etcd snapshot; - reads stdin" },
    ...ADMIN_KEY_OPTION,
    ...ETCD_FILE_OPTIONS,
    ...AFTER_LOSS_OPTION,
    secret: { type: "string", describe: `the name of the printed Secret; or KVD_ADMIN_SECRET [${SECRET}]` },
  },
  examples: [
    ["$0 cluster bootstrap", "a new cluster; pipe the output to kubectl create -f -"],
    ["$0 cluster bootstrap --snapshot kvd.snap", "after kvadm backup restore or kvadm recover"],
  ],
  run: (run) => bootstrap(withOwnHosts(run)),
};

async function bootstrap(run: Run): Promise<Result> {
  const member = await ownMemberOf(run, true);
  const { directory } = await locationOf(run);
  const kept = await keptAdminOf(run);
  if (kept === undefined) refuseDiscardedSecret(run, "the new admin key", "save the output");
  await refuseSecondCluster(run, member, kept);
  const authority = kept === undefined ? await Authority.create() : await authorityOf(run);
  const { firstAdmin, plan } = planOf(member, kept);
  const hosts = [certifiedHost(member.address.host), ...(furtherHostsOf(run) ?? [])];
  const node = nodeOf({ ...plan, tls: await authority.forNode(member.name, hosts) }, directory);
  const snapshot = run.args.optionalText("snapshot");
  const created =
    snapshot === undefined
      ? await createEmpty(node)
      : await restoreNode({ ...run, args: run.args.with("file", snapshot) }, node);
  const secret = kept === undefined ? secretOf(run, firstAdmin, authority) : null;
  if (secret) failIfSecretLost(run, "delete the pod's volume and repeat");
  const isLockedOut = created.json["admin_key"] === "withheld";
  if (isLockedOut) warn(run, staleSecretWarning(secretNameOf(run)));
  const next = secret
    ? `next, create the Secret ${secret.metadata.name} from this output, and keep a safe copy; the other nodes need it to join`
    : `the other nodes join once ${isLockedOut ? "the Secret is updated" : "this one has started"}`;
  return {
    kind: "cluster_bootstrapped",
    json: { ...created.json, secret },
    text: [secret ? stringify(secret) : "", { note: `${created.text}${next}\n` }],
  };
}

/** The admin key of an earlier cluster, if there was one. */
async function keptAdminOf(run: Run): Promise<Token | undefined> {
  const [, path] = (await accessOf(run)).keyFile ?? [];
  return path !== undefined && existsSync(path) ? readKeyFile(path) : undefined;
}

async function refuseSecondCluster(run: Run, { address }: OwnMember, kept: Token | undefined): Promise<void> {
  const running = await runningEndpoint(run, address);
  if (running !== undefined) {
    const message =
      `a node is running at ${formatEndpoint(running)}, so nothing was created: to join its cluster, this node needs ` +
      "the admin key and a quorum. If a majority is permanently lost, stop the survivors, and see kvadm recover --help";
    throw new ProgramError(message, { reason: "unsafe", code: "running" });
  }
  // A new node does not answer until it has started, so only a fixed choice keeps two bootstraps from making two clusters.
  const [first = address] = await endpointsOf(run);
  if (!isSameAddress(await memberAddress(first, true), address)) {
    const message = `only the node at the first endpoint may bootstrap: run this at ${first.host}, and this node will join it`;
    throw new ProgramError(message, { reason: "unsafe", code: "not_first" });
  }
  if (kept === undefined || run.args.has("snapshot")) return;
  const message =
    "there is an admin key, so a cluster has existed, and an empty one would hide the loss of its data: restore it with " +
    `--snapshot. To start empty, delete the Secret ${secretNameOf(run)} and then the pods`;
  throw new ProgramError(message, { reason: "unsafe", code: "has_keys" });
}

function planOf({ name, address }: OwnMember, kept: Token | undefined) {
  const deps = { crypto: new SystemCrypto(), random: new SystemRandom(), ...(kept && { firstAdmin: kept }) };
  try {
    const { firstAdmin, plans } = newClusterSecrets([{ name, ...address }], deps, kept && "inherited");
    return { firstAdmin, plan: present(plans[0], "the cluster has a member") };
  } catch (error) {
    throw usageError(error instanceof Error ? error.message : String(error));
  }
}

async function createEmpty(node: NewNode): Promise<{ readonly json: Json; readonly text: string }> {
  const { directory, name, identity } = node;
  await inNodeDirectory(directory, (path) => initNode({ ...node, directory: path }));
  const id = identity.clusterId.toHex();
  return {
    json: { data_dir: directory, node: name, cluster_id: id, keys: 0, changed: true },
    text: `${directory}: node ${name} of the new cluster ${id.slice(0, 16)}\n`,
  };
}

function staleSecretWarning(name: string): string {
  return (
    `the other pods cannot join with the key in the Secret ${name}. Replace it with a valid admin key from FILE:\n` +
    `  kubectl patch secret ${name} -p '{"stringData":{"${ADMIN_KEY_FILE}":"'"$(cat FILE)"'"}}'`
  );
}

function secretNameOf({ args, terminal }: Run): string {
  return args.optionalText("secret") ?? (terminal.environment["KVD_ADMIN_SECRET"] || SECRET);
}

function secretOf(run: Run, admin: Token, { files }: Authority) {
  const stringData = { [ADMIN_KEY_FILE]: `${formatToken(admin)}\n`, ...Object.fromEntries(files) };
  return { apiVersion: "v1", kind: "Secret", metadata: { name: secretNameOf(run) }, stringData };
}
