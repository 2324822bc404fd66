import { existsSync, readFileSync, rmSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import type { Client } from "../../../../client/client.ts";
import { present } from "../../../../core/base/assert.ts";
import { toHex } from "../../../../core/base/bytes.ts";
import { hasCode } from "../../../../core/base/errors.ts";
import { ProgramError, usageError } from "../../../../core/base/program-error.ts";
import type { Address } from "../../../../core/base/seams.ts";
import { DEFAULT_PORT, formatEndpoint } from "../../../../core/base/text/endpoint-text.ts";
import { keyTagOf } from "../../../../core/kv/access/certified.ts";
import type { Membership } from "../../../../core/paxos/membership/membership.ts";
import type { PrincipalItem } from "../../../../core/wire/reply-messages.ts";
import { ADMIN_DIRECTORY } from "../../../../node/settings/admin-directory.ts";
import {
  formatClusterFile,
  type NamedEndpoint,
  parseClusterFile,
  planCluster,
} from "../../../../node/settings/cluster-file.ts";
import {
  ADMIN_KEY_FILE,
  addedClusterSecrets,
  type ClusterSecrets,
  newClusterSecrets,
  nodeFileName,
} from "../../../../node/settings/cluster-secrets.ts";
import { formatNodeFile, plannedMember } from "../../../../node/settings/node-file.ts";
import { keyOf } from "../../../../node/settings/node-keys-text.ts";
import { replaceFile } from "../../../../node/storage/directory/text-files.ts";
import { AUTHORITY_CERT_FILE, Authority } from "../../../../system/certificates/authority.ts";
import { readKeyFile } from "../../../../system/io/key-file.ts";
import { parseToken, type Token, verifierOf } from "../../../../system/io/principal-token.ts";
import { readPrivateFile, readSavedText } from "../../../../system/io/private-file.ts";
import { SystemCrypto } from "../../../../system/io/system-crypto.ts";
import { SystemRandom } from "../../../../system/io/system-random.ts";
import { withoutLocalhost } from "../../../../system/text/listen-address.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { print } from "../../../shared/program/output.ts";
import type { Result } from "../../../shared/program/result.ts";
import { isEncrypted } from "../../../shared/session/cluster-access.ts";
import { SETTINGS_DIRECTORY } from "../../../shared/session/local-node.ts";
import { withClient } from "../../../shared/session/session.ts";
import { differs, findsEarlierFile, ifMissingOption } from "../../../shared/syntax/if-missing.ts";
import { memberAddress, typedAddress, warnOfUnreachable } from "../../../shared/syntax/member-address.ts";
import { type Growth, growthOf, refuseWaiting } from "../../members/growth.ts";
import { findPrincipal } from "../../secrets/admin-client.ts";
import { certifiedHost, furtherHostsOf, HOST_OPTION } from "../../secrets/certificate-options.ts";
import {
  hostsIn,
  INITIAL_MEMBERS_FILE,
  type InitialMembers,
  initialMembersIn,
  initialMembersOf,
  refuseOtherInitialMembers,
} from "../../secrets/initial-members.ts";
import { writeSecretDirectory } from "../../secrets/secret-directory.ts";
import { cannotWrite } from "../../secrets/token-file.ts";
import { bootstrapCommand } from "./cluster-bootstrap.ts";

const ADMIN_CERTIFICATE_FILE = "admin.pem";

const CERTIFICATE_OPTIONS = {
  ...HOST_OPTION,
  ca: {
    type: "string",
    describe: "copy the CA (ca.crt, ca.key) from this directory [generate a new one]",
  },
} as const;

const newCommand: Command = {
  usage: "new <members..>",
  describe: "generate the files for a new cluster",
  details:
    "With --out, writes a secret file for each node. Otherwise, writes one file for an unencrypted cluster.",
  positionals: { members: { type: "string", array: true, describe: "NAME=HOST[:PORT] of each member" } },
  options: {
    out: {
      type: "string",
      describe:
        "encrypt the cluster, and write the node files, the first admin's key and a CA to this new directory",
    },
    file: {
      alias: "f",
      type: "string",
      describe: "the output file for an unencrypted cluster [cluster.yaml]",
    },
    replaces: {
      type: "string",
      describe:
        "for a restore: keep the CA, the --host names and the admin's key of the lost cluster, from this directory",
    },
    ...CERTIFICATE_OPTIONS,
    ...ifMissingOption("the directory or file was created for these members"),
  },
  examples: [
    ["$0 cluster new n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3 --out prod", "three machines, encrypted"],
    [
      "$0 cluster new n1=10.0.0.1=PUBLIC-KEY ... --out prod",
      "use the public key that n1 generated with kvd key new",
    ],
    [
      "$0 cluster new n1=10.0.0.1 ... --replaces prod --out restored",
      "clients keep their keys and certificates",
    ],
    [
      "$0 cluster new n1=127.0.0.1:7401 n2=127.0.0.1:7402 n3=127.0.0.1:7403",
      "configure three unencrypted nodes on one host",
    ],
  ],
  run: (run) => (run.args.has("out") ? createEncrypted(run) : createPlain(run)),
};

const secureCommand: Command = {
  usage: "secure",
  describe: "enable encryption on a running cluster",
  details: "Required before the cluster can grow to other machines. Nodes load their keys when they restart.",
  options: {
    address: {
      type: "string",
      describe: "for a single node: HOST[:PORT] at which other machines will reach it",
    },
    out: {
      type: "string",
      describe: `a new directory for the node files, the first admin's key and a CA [${ADMIN_DIRECTORY}, for the package's node with --address]`,
    },
    ...CERTIFICATE_OPTIONS,
    ...ifMissingOption("the cluster is encrypted, or has its keys; finishes an interrupted run"),
  },
  examples: [
    [
      "$0 cluster secure --address 10.0.0.1",
      "run as root on a packaged node, then run systemctl restart kvd",
    ],
    ["$0 cluster secure --out prod", "then run kvd init n1.node --add-keys for each node"],
  ],
  run: secure,
};

const rotateKeyCommand: Command = {
  usage: "rotate-key",
  describe: "rotate the cluster key",
  details: "Replaces the key on all running members. The old key stops working.",
  examples: [["$0 cluster rotate-key", "rotate after removing a machine whose disk may be exposed"]],
  run: rotateKey,
};

/** `kvadm cluster`. */
export const clusterCommand: Command = {
  usage: "cluster",
  describe: "bootstrap and secure a cluster",
  commands: [newCommand, bootstrapCommand, secureCommand, rotateKeyCommand],
};

async function createPlain(run: Run): Promise<Result> {
  if (["host", "ca", "replaces"].some((option) => run.args.has(option)))
    throw usageError("certificates require an encrypted cluster: add --out DIR");
  const path = run.args.optionalPath("file") ?? "cluster.yaml";
  const members = await Promise.all(
    run.args.texts("members").map(async (text) => {
      const member = parseMember(text);
      if (member.key !== undefined)
        throw usageError(`'${text}' has a public key, which requires an encrypted cluster: add --out DIR`);
      return { name: member.name, ...(await memberAddress(member)) };
    }),
  );
  const crypto = new SystemCrypto();
  const fresh = orUsage(() => planCluster(members, new SystemRandom().bytes(32), crypto));
  const changed = !findsEarlierFile(run, path);
  const plan = changed ? fresh : orUsage(() => parseClusterFile(readSavedText(path).text, crypto));
  refuseOtherInitialMembers(path, initialMembersOf(plan), members);
  try {
    if (changed) await writeFile(path, formatClusterFile(plan), { flag: "wx", mode: 0o644 });
  } catch (error) {
    throw cannotWrite(path, error, " with -f");
  }
  warnOfUnreachable(run, plan.genesis.members);
  const names = members.map((member) => member.name);
  return {
    kind: "cluster",
    json: { file: path, cluster_id: toHex(plan.clusterId), nodes: names, changed },
    text: !changed
      ? `${path}: unchanged\n`
      : [
          `${path}: cluster ${toHex(plan.clusterId).slice(0, 16)} of ${names.join(", ")}\n`,
          `to restore a backup, on each node: kvadm snapshot restore SNAPSHOT --cluster ${path} --node NAME --data-dir DIR\n`,
          `to start an empty cluster, on each node: kvd init --cluster ${path} --node NAME --data-dir DIR\n`,
        ],
  };
}

async function createEncrypted(run: Run): Promise<Result> {
  const directory = run.args.optionalPath("out") ?? "";
  if (run.args.has("file"))
    throw usageError("--file cannot be used with --out, which writes a file for each node");
  const lost = run.args.optionalPath("replaces");
  // Host names stay unresolved: this machine may resolve one to an address that the others cannot use.
  const members = run.args.texts("members").map((text) => {
    const member = parseMember(text);
    return { ...member, ...withoutLocalhost(member) };
  });
  const deps = {
    crypto: new SystemCrypto(),
    random: new SystemRandom(),
    ...(lost && { firstAdmin: adminIn(lost) }),
  };
  const secrets = orUsage(() => newClusterSecrets(members, deps, lost ? "inherited" : "generated"));
  let earlier = await earlierInitialMembers(run, directory, members);
  try {
    if (earlier === undefined) await writeSecretDirectory(directory, await withCertificates(run, secrets));
  } catch (error) {
    // A concurrent run may have won the race.
    if (error instanceof ProgramError && error.code === "exists")
      earlier = await earlierInitialMembers(run, directory, members);
    if (earlier === undefined) throw error;
  }
  warnOfUnreachable(
    run,
    members.map((member) => ({ name: member.name, address: member })),
  );
  const told = members.map((member) => ({
    node: member.name,
    endpoint: formatEndpoint(member),
    file: join(directory, nodeFileName(member)),
  }));
  const keyFile = join(directory, ADMIN_KEY_FILE);
  const nodes = told.map(({ node }) => node);
  const [first] = members;
  // A restored cluster derives its id from the snapshot, too.
  const id = lost === undefined ? (earlier?.cluster_id ?? toHex(secrets.clusterId)) : null;
  const create = lost === undefined ? "kvd init" : "kvadm snapshot restore SNAPSHOT --node-file";
  return {
    kind: "cluster",
    json: {
      dir: directory,
      key_file: keyFile,
      ca_file: join(directory, AUTHORITY_CERT_FILE),
      cluster_id: id,
      nodes,
      members: told.map((one) => (existsSync(one.file) ? one : { ...one, file: null })),
      changed: earlier === undefined,
    },
    text: earlier
      ? `${directory}: unchanged\n`
      : [
          `${directory}: encrypted cluster ${id === null ? "" : `${id.slice(0, 16)} `}of ${nodes.join(", ")}\n`,
          lost === undefined
            ? [
                "to restore a backup, on each machine, before kvd starts:\n",
                "  kvadm snapshot restore SNAPSHOT --node-file NAME.node --data-dir DIR\n",
                "to start an empty cluster, on each machine, with its own file:\n",
              ]
            : "next, on each machine, with its own file:\n",
          told.map(
            ({ endpoint, file }) =>
              `  ${endpoint}  ${create} ${basename(file)} --data-dir DIR && kvd start --data-dir DIR\n`,
          ),
          lost === undefined
            ? "  or, with the package: copy the file to /etc/kvd/, then systemctl enable --now kvd\n"
            : "  or, with the package: restore to /var/lib/kvd/main, then systemctl enable --now kvd\n",
          first === undefined
            ? ""
            : `then, here: kvadm -E ${shortEndpoint(first)} --key-file ${keyFile} status\n`,
        ],
  };
}

/** Checks an existing directory for `--if-missing`. Rejects with a ProgramError if it does not match the command. */
async function earlierInitialMembers(
  run: Run,
  directory: string,
  members: readonly NamedEndpoint[],
): Promise<InitialMembers | undefined> {
  const found = run.args.flag("if-missing") ? initialMembersIn(directory) : undefined;
  if (found === undefined) return undefined;
  refuseOtherInitialMembers(directory, found, members);
  // A missing file may have been moved to secure storage.
  const keyFile = join(directory, ADMIN_KEY_FILE);
  if (existsSync(keyFile) && parseToken(readSavedText(keyFile).text.trim()) === undefined)
    throw differs(
      `'${keyFile}' holds no key: copy your key there, or see 'Recover a lost admin key' in docs/guides/users.md`,
    );
  const further = furtherHostsOf(run) ?? (run.args.has("replaces") ? found.hosts : undefined) ?? [];
  if ((found.hosts ?? further).toSorted().join() !== further.toSorted().join())
    throw differs(
      `'${directory}' was created with a different --host: update the certificates with kvadm cert renew --host`,
    );
  const source = run.args.optionalPath("ca") ?? (await lostAuthorityOf(run));
  const keyIn = (path: string) => Authority.read(path).certificate.publicKey;
  if (source !== undefined && !keyIn(source).equals(keyIn(directory)))
    throw differs(`'${directory}' has a different CA than '${source}': specify another directory`);
  return found;
}

function adminIn(directory: string): Token {
  const path = join(directory, ADMIN_KEY_FILE);
  const token = existsSync(path) ? parseToken(readPrivateFile(path).trim()) : undefined;
  if (token !== undefined) return token;
  throw usageError(
    `--replaces: there is no access key in '${path}'; if it is lost, use --ca instead, which creates a new one`,
  );
}

/** The CA directory of the cluster being replaced. An etcd migration plan has no CA of its own. */
async function lostAuthorityOf(run: Run): Promise<string | undefined> {
  const lost = run.args.optionalPath("replaces");
  if (lost === undefined || existsSync(join(lost, AUTHORITY_CERT_FILE))) return lost;
  const { PLAN_FILE, readPlan } = await import("../../../../tools/migration/deployment/plan-file.ts");
  const { etcdCaOf } = await import("../../../../tools/migration/deployment/tls-setup.ts");
  return existsSync(join(lost, PLAN_FILE)) ? etcdCaOf(await readPlan(lost)) : lost;
}

/** The value of `--host`, which defaults to that of the cluster being replaced. */
function certifiedHostsOf(run: Run): readonly string[] {
  const lost = run.args.optionalPath("replaces");
  const earlier = lost === undefined ? [] : hostsIn(lost);
  const hosts = furtherHostsOf(run) ?? earlier;
  const dropped = earlier.filter((host) => !hosts.includes(host));
  if (dropped.length > 0)
    print(run, {
      note: `kvadm: warning: --host omits ${dropped.join(", ")}, which the lost cluster's TLS clients may use\n`,
    });
  return hosts;
}

/** Adds a CA and certificates for the first admin and the nodes to the files. */
async function withCertificates(run: Run, secrets: ClusterSecrets): Promise<ReadonlyMap<string, string>> {
  const further = certifiedHostsOf(run);
  const source = run.args.optionalPath("ca") ?? (await lostAuthorityOf(run));
  const authority = source === undefined ? await Authority.create() : Authority.read(source);
  const files = new Map([...secrets.files, ...authority.files]);
  const initialMembers = {
    ...initialMembersOf(present(secrets.plans[0], "a cluster has a member")),
    hosts: further,
  };
  files.set(INITIAL_MEMBERS_FILE, `${JSON.stringify(initialMembers)}\n`);
  // A member that generated its own key pair must not be sent a private key from another machine.
  for (const plan of secrets.plans.filter(({ keys }) => keys?.pairs.length !== 0)) {
    const member = plannedMember(plan);
    const tls = await authority.forNode(member.name, [certifiedHost(member.address.host), ...further]);
    files.set(nodeFileName(member), formatNodeFile({ ...plan, tls }, new SystemCrypto()));
  }
  const { firstAdmin } = secrets;
  return files.set(
    ADMIN_CERTIFICATE_FILE,
    await authority.forClient(firstAdmin.id, keyTagOf(verifierOf(firstAdmin))),
  );
}

async function secure(run: Run): Promise<Result> {
  try {
    return await withClient(run, (client) => secureWith(run, client));
  } catch (error) {
    // After the nodes restart, a rerun of this command can reach them only with the key that it created.
    const keyFile = join(run.args.optionalPath("out") ?? ADMIN_DIRECTORY, ADMIN_KEY_FILE);
    if (!hasCode(error, "forbidden") || !run.args.flag("if-missing") || !existsSync(keyFile)) throw error;
    const withKey = { ...run, args: run.args.with("key-file", keyFile) };
    return withClient(withKey, (client) => secureWith(withKey, client));
  }
}

function alreadySecure({ args }: Run, { members }: Membership): Result {
  const message = "the members of this cluster already have keys: it is encrypted";
  if (!args.flag("if-missing")) throw new ProgramError(message, { reason: "unsafe", code: "has_keys" });
  const named = args.has("address") && formatEndpoint(typedAddress(args.text("address")));
  if (named && members.every(({ address }) => formatEndpoint(address) !== named))
    throw differs(
      `the cluster is encrypted, but has no member at ${named}: change the address with kvadm member update`,
    );
  return { kind: "cluster_secured", json: { changed: false }, text: `${message}\n` };
}

/** The cluster already exists, so its first admin must be added through the log. Returns whether it was missing. */
async function registerAdmin(client: Client, firstAdmin: Token): Promise<boolean> {
  const verifier = verifierOf(firstAdmin);
  const found = await findPrincipal(client, firstAdmin.id);
  if (found?.keyTag === keyTagOf(verifier)) return false;
  await client.createPrincipal(firstAdmin.id, { role: "admin", verifier });
  return true;
}

/** Stages the node file for the next start. Returns false if it was already staged. */
function handToPackage(directory: string, packaged: string): boolean {
  const file = join(directory, basename(packaged));
  if (!existsSync(file)) {
    if (existsSync(packaged)) return false;
    throw differs(
      `${packaged} no longer exists, and the node has not used it: delete ${directory} to start over`,
    );
  }
  replaceFile(SETTINGS_DIRECTORY, basename(packaged), readFileSync(file, "utf8"));
  rmSync(file);
  return true;
}

async function secureWith(run: Run, client: Client): Promise<Result> {
  const { clusterId, genesis, membership } = await client.operator.members();
  if (await isEncrypted(run)) return alreadySecure(run, membership);
  const growth = await growthOf(run, membership);
  const packaged = growth?.packagedFile;
  const directory = run.args.optionalPath("out") ?? (packaged && ADMIN_DIRECTORY);
  if (directory === undefined)
    throw usageError(
      "--out is missing: specify a new directory for the keys. If the package runs this node, run the command as root with --address instead",
    );
  const members = growth === undefined ? membership.members : [growth.member];
  const earlier = await earlierInitialMembers(
    run,
    directory,
    members.map(({ name, address }) => ({ name, ...address })),
  );
  if (earlier === undefined) {
    refuseWaiting(packaged);
    const deps = { crypto: new SystemCrypto(), random: new SystemRandom() };
    const taken = (await client.principals()).principals.map(({ id }) => id);
    const secrets = addedClusterSecrets(
      { clusterId, genesis, joined: { ...membership, members } },
      taken,
      deps,
    );
    await writeSecretDirectory(directory, await withCertificates(run, secrets));
  } else if (earlier.cluster_id !== toHex(clusterId)) {
    throw differs(
      `'${directory}' has the keys of another cluster: move it elsewhere, or specify another with --out`,
    );
  }
  const keyFile = join(directory, ADMIN_KEY_FILE);
  const admin = readKeyFile(keyFile);
  const isNewAdmin = await registerAdmin(client, admin);
  const others = (await client.principals()).principals.filter(({ id }) => id !== admin.id);
  const changed = (packaged !== undefined && handToPackage(directory, packaged)) || isNewAdmin;
  const told = members.map((member) => ({
    node: member.name,
    file: packaged ?? join(directory, nodeFileName(member)),
  }));
  return {
    kind: "cluster_secured",
    json: {
      dir: directory,
      key_file: keyFile,
      ca_file: join(directory, AUTHORITY_CERT_FILE),
      members: told,
      existing_principals: others.map(({ id }) => id),
      changed,
    },
    text: [
      growth?.packagedFile ? restartAdvice(growth, directory) : addKeysAdvice(told, directory),
      usersAdvice(others),
    ],
  };
}

function addKeysAdvice(
  members: readonly { readonly node: string; readonly file: string }[],
  directory: string,
): readonly string[] {
  return [
    `${directory}: keys for ${members.map(({ node }) => node).join(", ")}\n`,
    "next: stop all of them, because encrypted and unencrypted nodes cannot communicate; then:\n",
    ...members.map(({ file }) => `  kvd init ${file} --data-dir DIR --add-keys\n`),
    "remove 'security: plain' from their settings, start them, and use --key-file\n",
  ];
}

function usersAdvice(users: readonly PrincipalItem[]): readonly string[] {
  const review = "any local user can create users until the restart, so check kvadm key ls after it\n";
  if (users.length === 0) return [review];
  return [
    "these users were created without authentication, and keep their access:\n",
    ...users.map(({ id, role }) => `  ${id}${role === "none" ? "" : ` (${role})`}\n`),
    "revoke any that you do not recognize: kvadm key revoke ID\n",
    review,
  ];
}

function restartAdvice({ member }: Growth, directory: string): readonly string[] {
  return [
    `${member.name} will be encrypted, at ${formatEndpoint(member.address)}, after: systemctl restart kvd\n`,
    "then every client but root needs an access key: see kvadm key create --help\n",
    `${directory} has the admin's key and the CA: move it off this machine once the cluster has grown\n`,
  ];
}

/** Each of three steps completes on all members before the next, so any two members always accept each other's key. */
function rotateKey(run: Run): Promise<Result> {
  return withClient(run, async (client) => {
    const { members } = (await client.operator.members()).membership;
    const key = new SystemRandom().bytes(32);
    for (const kind of ["add-cluster-key", "use-cluster-key", "keep-cluster-key"] as const) {
      const asked = members.map(({ address }) => client.operator.changeKeys(address, { kind, key }));
      const answers = await Promise.allSettled(asked);
      const failed = answers.flatMap((answer, index) =>
        answer.status === "rejected" ? [`${members[index]?.name}: ${messageOf(answer.reason)}`] : [],
      );
      if (failed.length > 0) throw interruptedRotation(failed);
    }
    const names = members.map(({ name }) => name);
    return {
      kind: "cluster_key_rotated",
      json: { members: names, changed: true },
      text: `${names.join(", ")} have a new cluster key and no longer accept the old one\n`,
    };
  });
}

function interruptedRotation(failed: readonly string[]): ProgramError {
  const message =
    `some members were unreachable, so the old cluster key is still accepted: ${failed.join("; ")}. ` +
    "Repeat the command once all of them are reachable, or after removing those that are permanently lost";
  return new ProgramError(message, { reason: "negative", code: "unreached" });
}

function messageOf(reason: unknown): string {
  return reason instanceof Error ? reason.message : String(reason);
}

function shortEndpoint(address: Address): string {
  return address.port === DEFAULT_PORT && !address.host.includes(":")
    ? address.host
    : formatEndpoint(address);
}

function orUsage<T>(plan: () => T): T {
  try {
    return plan();
  } catch (error) {
    throw usageError(error instanceof Error ? error.message : String(error));
  }
}

/** NAME=HOST[:PORT][=PUBLIC-KEY] */
function parseMember(text: string): NamedEndpoint {
  const [name = "", endpoint = "", publicKey] = text.split("=");
  const address = typedAddress(endpoint, `'${text}'`, "NAME=HOST:PORT");
  if (publicKey === undefined) return { name, ...address };
  const key = keyOf(publicKey);
  if (key === undefined)
    throw usageError(`'${text}': the second '=' must be followed by the public key that kvd key new printed`);
  return { name, ...address, key };
}
