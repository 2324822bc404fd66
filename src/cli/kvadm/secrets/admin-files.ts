import { existsSync } from "node:fs";
import { join } from "node:path";
import { present } from "../../../core/base/assert.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import { keyTagOf } from "../../../core/kv/access/certified.ts";
import type { NamedEndpoint } from "../../../node/settings/cluster-file.ts";
import { ADMIN_KEY_FILE, type ClusterSecrets, nodeFileName } from "../../../node/settings/cluster-secrets.ts";
import { formatNodeFile, plannedMember } from "../../../node/settings/node-file.ts";
import { AUTHORITY_CERT_FILE, Authority } from "../../../system/certificates/authority.ts";
import { parseToken, verifierOf } from "../../../system/io/principal-token.ts";
import { readSavedText } from "../../../system/io/private-file.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import type { Run } from "../../shared/program/command.ts";
import { warn } from "../../shared/program/output.ts";
import { differs } from "../../shared/syntax/if-missing.ts";
import { certifiedHost, furtherHostsOf, HOST_OPTION } from "./certificate-options.ts";
import {
  hostsIn,
  INITIAL_MEMBERS_FILE,
  type InitialMembers,
  initialMembersIn,
  initialMembersOf,
  refuseOtherInitialMembers,
} from "./initial-members.ts";
import { writeSecretDirectory } from "./secret-directory.ts";

export const ADMIN_CERTIFICATE_FILE = "admin.pem";

/** Options of the commands that write an admin directory. */
export const CERTIFICATE_OPTIONS = {
  ...HOST_OPTION,
  ca: {
    type: "string",
    describe: "copy the CA (ca.crt, ca.key) from this directory [generate a new one]",
  },
} as const;

/** Writes the secrets, unless `--if-missing` finds those of another run. Returns that run's members. */
export async function writeIfMissing(
  run: Run,
  directory: string,
  members: readonly NamedEndpoint[],
  newSecrets: () => ClusterSecrets | Promise<ClusterSecrets>,
): Promise<InitialMembers | undefined> {
  const earlier = await earlierInitialMembers(run, directory, members);
  if (earlier !== undefined) return earlier;
  try {
    await writeSecretDirectory(directory, await withCertificates(run, await newSecrets()));
    return undefined;
  } catch (error) {
    // A concurrent run may have won the race.
    const isTaken = error instanceof ProgramError && error.code === "exists";
    const winner = isTaken ? await earlierInitialMembers(run, directory, members) : undefined;
    if (winner === undefined) throw error;
    return winner;
  }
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

/** The CA directory of the cluster being replaced. An etcd migration plan has no CA of its own. */
async function lostAuthorityOf(run: Run): Promise<string | undefined> {
  const lost = run.args.optionalPath("replaces");
  if (lost === undefined || existsSync(join(lost, AUTHORITY_CERT_FILE))) return lost;
  const { PLAN_FILE, readPlan } = await import("../../../tools/migration/deployment/plan-file.ts");
  const { etcdCaOf } = await import("../../../tools/migration/deployment/tls-setup.ts");
  return existsSync(join(lost, PLAN_FILE)) ? etcdCaOf(await readPlan(lost)) : lost;
}

/** The value of `--host`, which defaults to that of the cluster being replaced. */
function certifiedHostsOf(run: Run): readonly string[] {
  const lost = run.args.optionalPath("replaces");
  const earlier = lost === undefined ? [] : hostsIn(lost);
  const hosts = furtherHostsOf(run) ?? earlier;
  const dropped = earlier.filter((host) => !hosts.includes(host));
  if (dropped.length > 0)
    warn(run, `--host omits ${dropped.join(", ")}, which the lost cluster's TLS clients may use`);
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
