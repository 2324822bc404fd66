import { existsSync, readFileSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { Client } from "../../../../client/client.ts";
import { CLUSTER_0_14 } from "../../../../core/base/cluster-version.ts";
import { hasCode, KvdError } from "../../../../core/base/errors.ts";
import { ProgramError, usageError } from "../../../../core/base/program-error.ts";
import { formatEndpoint, isLoopback } from "../../../../core/base/text/endpoint-text.ts";
import { keyTagOf } from "../../../../core/kv/access/certified.ts";
import { sealedAdmin } from "../../../../core/kv/access/sealed-admin.ts";
import type { Membership } from "../../../../core/paxos/membership/membership.ts";
import type { MembersView } from "../../../../core/wire/member-messages.ts";
import type { PrincipalItem } from "../../../../core/wire/reply-messages.ts";
import { ADMIN_DIRECTORY } from "../../../../node/settings/admin-directory.ts";
import {
  ADMIN_KEY_FILE,
  addedClusterSecrets,
  nodeFileName,
} from "../../../../node/settings/cluster-secrets.ts";
import { replaceFile } from "../../../../node/storage/directory/text-files.ts";
import { USER_SEAL_FILE } from "../../../../node/storage/format/schema.ts";
import { AUTHORITY_CERT_FILE } from "../../../../system/certificates/authority.ts";
import { readKeyFile } from "../../../../system/io/key-file.ts";
import { type Token, verifierOf } from "../../../../system/io/principal-token.ts";
import { SystemCrypto } from "../../../../system/io/system-crypto.ts";
import { SystemRandom } from "../../../../system/io/system-random.ts";
import { pollMembers } from "../../../../tools/monitor/poll.ts";
import { membersBefore, upgradeOf } from "../../../../tools/monitor/upgrade.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import type { Result } from "../../../shared/program/result.ts";
import { isEncrypted } from "../../../shared/session/cluster-access.ts";
import { SETTINGS_DIRECTORY } from "../../../shared/session/local-node.ts";
import { timeoutOf, withClient } from "../../../shared/session/session.ts";
import { differs, ifMissingOption } from "../../../shared/syntax/if-missing.ts";
import { typedAddress } from "../../../shared/syntax/member-address.ts";
import { demandYes } from "../../../shared/terminal/confirmation.ts";
import { type Growth, growthOf, refuseWaiting } from "../../members/growth.ts";
import { openToNetwork } from "../../members/opening.ts";
import { registerAdmin } from "../../secrets/admin-client.ts";
import { CERTIFICATE_OPTIONS, writeIfMissing } from "../../secrets/admin-files.ts";

const RESTART = "systemctl restart kvd";

/** `kvadm cluster secure`. */
export const secureCommand: Command = {
  usage: "secure",
  describe: "prepare a running cluster for other machines",
  details:
    "Creates an admin key and a CA, and encrypts a cluster that is unencrypted. It takes effect when the nodes restart.",
  options: {
    address: {
      type: "string",
      describe: "for a single node: HOST[:PORT] at which other machines will reach it",
    },
    out: {
      type: "string",
      describe: `a new directory for the node files, the first admin's key and a CA [${ADMIN_DIRECTORY}, for the package's node with --address]`,
    },
    force: { type: "boolean", describe: "accept an --address that this machine lacks, as behind a NAT" },
    yes: { type: "boolean", alias: "y", describe: "keep the users of an unencrypted cluster without asking" },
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
  if (!args.flag("if-missing")) {
    const fix =
      members.length === 1
        ? ". To change its address, run kvadm member update, and then kvadm cert renew"
        : "";
    throw new ProgramError(message + fix, { reason: "unsafe", code: "has_keys" });
  }
  const named = args.has("address") && formatEndpoint(typedAddress(args.text("address")));
  if (named && members.every(({ address }) => formatEndpoint(address) !== named))
    throw differs(
      `the cluster is encrypted, but has no member at ${named}: change the address with kvadm member update`,
    );
  return { kind: "cluster_secured", json: { changed: false }, text: `${message}\n` };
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

function directoryOf({ args }: Run, growth: Growth | undefined): string {
  const directory = args.optionalPath("out") ?? (growth?.packagedFile && ADMIN_DIRECTORY);
  if (directory !== undefined) return directory;
  throw usageError(
    "--out is missing: specify a new directory for the keys. If the package runs this node, run the command as root with --address instead",
  );
}

function filesJson(directory: string) {
  return {
    dir: directory,
    key_file: join(directory, ADMIN_KEY_FILE),
    ca_file: join(directory, AUTHORITY_CERT_FILE),
  };
}

async function secureWith(run: Run, client: Client): Promise<Result> {
  const view = await client.operator.members();
  if (!(await isEncrypted(run))) return encrypt(run, client, view);
  const [from, ...others] = view.membership.members;
  const isLocal = from !== undefined && others.length === 0 && isLoopback(from.address);
  const isAsked = run.args.has("address") || !run.args.flag("if-missing");
  const growth = isLocal && isAsked ? await growthOf(run, view.membership) : undefined;
  if (from === undefined || growth === undefined) return alreadySecure(run, view.membership);
  const { member: to, packagedFile } = growth;
  const directory = directoryOf(run, growth);
  await openToNetwork(run, client, { view, from, to, directory });
  const restart = packagedFile === undefined ? "its next restart" : RESTART;
  return {
    kind: "cluster_secured",
    json: {
      ...filesJson(directory),
      members: [{ node: to.name, file: null }],
      existing_principals: [],
      changed: true,
    },
    text: [
      `${to.name} will listen at ${formatEndpoint(to.address)} after ${restart}\n`,
      moveAdvice(directory),
    ],
  };
}

/** Any local account can create a user in an unencrypted cluster, and would keep that access. */
async function confirmUsers({ args, terminal }: Run, users: readonly PrincipalItem[]): Promise<void> {
  if (users.length === 0 || args.flag("yes")) return;
  const lines = [
    "these users were created without authentication, and would keep their access:",
    ...users.map(({ id, role }) => `  ${id}${role === "none" ? "" : ` (${role})`}`),
    "revoke any that you do not recognize: kvadm key revoke ID",
    ...(users.some(({ role }) => role === "admin")
      ? [
          "if an earlier run created the admin, use that run's directory: all nodes need their files from one run",
        ]
      : []),
  ].join("\n");
  if (!terminal.isInteractive) throw usageError(`${lines}\nto keep them, add --yes`);
  terminal.err(`${lines}\n`);
  await demandYes(terminal, "keep them?");
}

async function encrypt(
  run: Run,
  client: Client,
  { clusterId, genesis, membership }: MembersView,
): Promise<Result> {
  const growth = await growthOf(run, membership);
  const packaged = growth?.packagedFile;
  const directory = directoryOf(run, growth);
  const members = growth === undefined ? membership.members : [growth.member];
  const endpoints = members.map(({ name, address }) => ({ name, ...address }));
  let confirmed: readonly PrincipalItem[] = [];
  const earlier = await writeIfMissing(run, directory, endpoints, async () => {
    refuseWaiting(packaged);
    for (const { address } of membership.members)
      await client.ping(address).catch((error: unknown) => {
        throw withAdvice(error, "nothing was changed, because all members must be running");
      });
    const deps = { crypto: new SystemCrypto(), random: new SystemRandom() };
    const { principals } = await client.principals();
    // A concurrent run may have written the directory, and registered its admin.
    if (!existsSync(join(directory, ADMIN_KEY_FILE))) await confirmUsers(run, principals);
    confirmed = principals;
    const taken = principals.map(({ id }) => id);
    return addedClusterSecrets({ clusterId, genesis, joined: { ...membership, members } }, taken, deps);
  });
  if (earlier !== undefined && earlier.cluster_id !== clusterId.toHex()) {
    throw differs(
      `'${directory}' has the keys of another cluster: move it elsewhere, or specify another with --out`,
    );
  }
  const admin = readKeyFile(join(directory, ADMIN_KEY_FILE));
  const { isSealed, isNewAdmin } = await sealWith(run, client, admin, confirmed).catch((error: unknown) => {
    if (!hasCode(error, "principal_exists"))
      throw withAdvice(
        error,
        `the keys are in '${directory}'; to finish, repeat the command with --if-missing`,
      );
    // Nodes that got their keys from different directories could not communicate.
    if (earlier === undefined) rmSync(directory, { recursive: true });
    const own = earlier === undefined ? "was removed" : "must not be used";
    const message =
      `another run has created this cluster's keys, so '${directory}' ${own}: use that run's directory for every node, ` +
      `or to start over, delete the file ${USER_SEAL_FILE} in each data directory`;
    throw new ProgramError(message, { reason: "negative", code: "principal_exists" });
  });
  const others = (await client.principals()).principals.filter(({ id }) => id !== admin.id);
  const changed = (packaged !== undefined && handToPackage(directory, packaged)) || isNewAdmin;
  const told = members.map((member) => ({
    node: member.name,
    file: packaged ?? join(directory, nodeFileName(member)),
  }));
  return {
    kind: "cluster_secured",
    json: {
      ...filesJson(directory),
      members: told,
      existing_principals: others.map(({ id }) => id),
      changed,
    },
    text: [
      growth?.packagedFile ? restartAdvice(growth, directory) : addKeysAdvice(told, directory),
      isSealed
        ? "no user can be created or changed until the restart\n"
        : "a node before 0.14.0 lets anybody create users until the restart, so check kvadm key ls after it\n",
    ],
  };
}

/** Stops all changes to users, has the final ones confirmed, and then registers the admin. */
async function sealWith(
  run: Run,
  client: Client,
  admin: Token,
  confirmed: readonly PrincipalItem[],
): Promise<{ isSealed: boolean; isNewAdmin: boolean }> {
  const members = await pollMembers(client, timeoutOf(run));
  const isSealed = membersBefore(CLUSTER_0_14, upgradeOf(members)).length === 0;
  const seal = sealedAdmin({ id: admin.id, verifier: verifierOf(admin) }, new SystemCrypto());
  // In one order, so that the first of two concurrent runs wins at every node.
  for (const { address } of isSealed ? members : []) await client.operator.sealUsers(address, seal);
  // A member that was added meanwhile needs the seal too.
  const { membership } = await client.operator.members();
  if (membership.members.some(({ name }) => members.every((polled) => polled.name !== name)))
    return sealWith(run, client, admin, confirmed);
  const { principals } = await client.principals();
  const isRegistered = principals.some(({ keyTag }) => keyTag === keyTagOf(verifierOf(admin)));
  if (!isRegistered && !isDeepStrictEqual(principals.map(withoutGrace), confirmed.map(withoutGrace)))
    await confirmUsers(run, principals);
  return { isSealed, isNewAdmin: await registerAdmin(client, admin) };
}

function withAdvice(error: unknown, advice: string): unknown {
  if (!(error instanceof KvdError)) return error;
  return new KvdError({ ...error.failure, message: `${error.failure.message}; ${advice}` });
}

function withoutGrace({ graceLeftMs: _, ...principal }: PrincipalItem) {
  return principal;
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

function restartAdvice({ member }: Growth, directory: string): readonly string[] {
  return [
    `${member.name} will be encrypted, at ${formatEndpoint(member.address)}, after: ${RESTART}\n`,
    "then every client but root needs an access key: see kvadm key create --help\n",
    moveAdvice(directory),
  ];
}

function moveAdvice(directory: string): string {
  return `${directory} has the admin's key and the CA: move it off this machine once the cluster has grown\n`;
}
