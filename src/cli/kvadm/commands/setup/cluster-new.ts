import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { usageError } from "../../../../core/base/program-error.ts";
import type { Address } from "../../../../core/base/seams.ts";
import { DEFAULT_PORT, formatEndpoint } from "../../../../core/base/text/endpoint-text.ts";
import {
  formatClusterFile,
  type NamedEndpoint,
  parseClusterFile,
  planCluster,
} from "../../../../node/settings/cluster-file.ts";
import {
  ADMIN_KEY_FILE,
  newClusterSecrets,
  nodeFileName,
} from "../../../../node/settings/cluster-secrets.ts";
import { keyOf } from "../../../../node/settings/node-keys-text.ts";
import { AUTHORITY_CERT_FILE } from "../../../../system/certificates/authority.ts";
import { refuseForeignLinks } from "../../../../system/files/output-file.ts";
import { parseToken, type Token } from "../../../../system/io/principal-token.ts";
import { readPrivateFile, readSavedText } from "../../../../system/io/private-file.ts";
import { SystemCrypto } from "../../../../system/io/system-crypto.ts";
import { SystemRandom } from "../../../../system/io/system-random.ts";
import { withoutLocalhost } from "../../../../system/text/listen-address.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import type { Result } from "../../../shared/program/result.ts";
import { findsEarlierFile, ifMissingOption } from "../../../shared/syntax/if-missing.ts";
import { memberAddress, typedAddress, unreachableReason } from "../../../shared/syntax/member-address.ts";
import { CERTIFICATE_OPTIONS, writeIfMissing } from "../../secrets/admin-files.ts";
import { initialMembersOf, refuseOtherInitialMembers } from "../../secrets/initial-members.ts";
import { cannotWrite } from "../../secrets/token-file.ts";

/** `kvadm cluster new`. */
export const newCommand: Command = {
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
  refuseUnreachable(members);
  const changed = !findsEarlierFile(run, path);
  const plan = changed ? fresh : orUsage(() => parseClusterFile(readSavedText(path).text, crypto));
  refuseOtherInitialMembers(path, initialMembersOf(plan), members);
  if (changed) refuseForeignLinks(dirname(path));
  try {
    if (changed) await writeFile(path, formatClusterFile(plan), { flag: "wx", mode: 0o644 });
  } catch (error) {
    throw cannotWrite(path, error, " with -f");
  }
  const names = members.map((member) => member.name);
  return {
    kind: "cluster",
    json: { file: path, cluster_id: plan.clusterId.toHex(), nodes: names, changed },
    text: !changed
      ? `${path}: unchanged\n`
      : [
          `${path}: cluster ${plan.clusterId.toHex().slice(0, 16)} of ${names.join(", ")}\n`,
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
  refuseUnreachable(members);
  const earlier = await writeIfMissing(run, directory, members, () => secrets);
  const told = members.map((member) => ({
    node: member.name,
    endpoint: formatEndpoint(member),
    file: join(directory, nodeFileName(member)),
  }));
  const keyFile = join(directory, ADMIN_KEY_FILE);
  const nodes = told.map(({ node }) => node);
  const [first] = members;
  // A restored cluster derives its id from the snapshot, too.
  const id = lost === undefined ? (earlier?.cluster_id ?? secrets.clusterId.toHex()) : null;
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

function refuseUnreachable(members: readonly NamedEndpoint[]): void {
  const reason = unreachableReason(members.map((member) => ({ name: member.name, address: member })));
  if (reason !== undefined) throw usageError(reason);
}

function adminIn(directory: string): Token {
  const path = join(directory, ADMIN_KEY_FILE);
  const token = existsSync(path) ? parseToken(readPrivateFile(path).trim()) : undefined;
  if (token !== undefined) return token;
  throw usageError(
    `--replaces: there is no access key in '${path}'; if it is lost, use --ca instead, which creates a new one`,
  );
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
