// Opens a single encrypted node to other machines. Until then it has needed neither an admin nor a CA.
//
// The address changes last, so an interrupted run leaves the node on loopback, and the next run continues with its files.

import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Client } from "../../../client/client.ts";
import { keyTagOf } from "../../../core/kv/access/certified.ts";
import type { Member } from "../../../core/paxos/membership/membership.ts";
import type { MembersView } from "../../../core/wire/member-messages.ts";
import { ADMIN_KEY_FILE, freeId } from "../../../node/settings/cluster-secrets.ts";
import { AUTHORITY_KEY_FILE, Authority } from "../../../system/certificates/authority.ts";
import { WholeFile } from "../../../system/files/whole-file.ts";
import { certificatesIn, hostsOf, isSignedBy } from "../../../system/io/certificates.ts";
import { readKeyFile } from "../../../system/io/key-file.ts";
import { formatToken, newToken, verifierOf } from "../../../system/io/principal-token.ts";
import { changeMembers } from "../../../tools/members/change.ts";
import type { Run } from "../../shared/program/command.ts";
import { differs } from "../../shared/syntax/if-missing.ts";
import { registerAdmin } from "../secrets/admin-client.ts";
import { ADMIN_CERTIFICATE_FILE } from "../secrets/admin-files.ts";
import { certifiedHost, furtherHostsOf } from "../secrets/certificate-options.ts";
import { keptLifetimeMs } from "../secrets/due-certificate.ts";
import { INITIAL_MEMBERS_FILE, initialMembersIn, initialMembersOf } from "../secrets/initial-members.ts";
import { writeSecretDirectory } from "../secrets/secret-directory.ts";

interface Opening {
  readonly view: MembersView;
  /** The only member, before and after the change. */
  readonly from: Member;
  readonly to: Member;
  /** The admin directory. */
  readonly directory: string;
}

/** Completes the admin directory, and gives the node a certificate and its new address. */
export async function openToNetwork(run: Run, client: Client, opening: Opening): Promise<void> {
  const { view, from, to, directory } = opening;
  if ((initialMembersIn(directory)?.cluster_id ?? view.clusterId.toHex()) !== view.clusterId.toHex())
    throw differs(
      `'${directory}' has the keys of another cluster: move it elsewhere, or specify another with --out`,
    );
  const further = furtherHostsOf(run) ?? [];
  const authority = await authorityFor(run, directory);
  const held = certificatesIn(await client.operator.certificates(from.address));
  const [old] = held;
  if (old !== undefined && !authority.trusted.some((one) => isSignedBy(old, one)))
    throw differs(
      `${from.name} already has a certificate: specify the directory of its CA with --out or --ca`,
    );

  const keyFile = join(directory, ADMIN_KEY_FILE);
  const taken = (await client.principals()).principals.map(({ id }) => id);
  const admin = existsSync(keyFile) ? readKeyFile(keyFile) : newToken(freeId(taken));
  const members = initialMembersOf({ ...view, joined: { ...view.membership, members: [to] } });
  await writeMissing(directory, [
    [INITIAL_MEMBERS_FILE, `${JSON.stringify({ ...members, hosts: further })}\n`],
    ...authority.files,
    [ADMIN_KEY_FILE, `${formatToken(admin)}\n`],
    [ADMIN_CERTIFICATE_FILE, await authority.forClient(admin.id, keyTagOf(verifierOf(admin)))],
  ]);
  await registerAdmin(client, admin);

  const hosts = [to.address.host, ...further, ...(old ? hostsOf(old) : [])].map(certifiedHost);
  const certificate = await authority.forNode(to.name, hosts, keptLifetimeMs(held));
  await client.operator.installCertificate(from.address, certificate);
  const step = { kind: "update", name: to.name, address: to.address } as const;
  await changeMembers(client.operator, { step, dryRun: false });
}

async function authorityFor(run: Run, directory: string): Promise<Authority> {
  const source = run.args.optionalPath("ca");
  const named = source === undefined ? undefined : Authority.read(source);
  const own = existsSync(join(directory, AUTHORITY_KEY_FILE)) ? Authority.read(directory) : undefined;
  if (named && own && !named.certificate.publicKey.equals(own.certificate.publicKey))
    throw differs(`'${directory}' has a different CA than '${source}': specify another directory`);
  return own ?? named ?? Authority.create();
}

/** `kvadm cert new-authority` may have created the directory for the node's own TLS clients. */
async function writeMissing(directory: string, files: readonly (readonly [string, string])[]): Promise<void> {
  if (!existsSync(join(directory, AUTHORITY_KEY_FILE)))
    return writeSecretDirectory(directory, new Map(files));
  for (const [name, text] of files)
    if (!existsSync(join(directory, name)))
      await WholeFile.save(join(directory, name), Buffer.from(text), false);
}
