import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { metricOf } from "../../../core/base/metrics.ts";
import type { PrincipalItem } from "../../../core/wire/reply-messages.ts";
import { ADMIN_DIRECTORY } from "../../../node/settings/admin-directory.ts";
import { ADMIN_KEY_FILE, FIRST_ADMIN, freeId } from "../../../node/settings/cluster-secrets.ts";
import { AUTHORITY_KEY_FILE } from "../../../system/certificates/authority.ts";
import type { Finding } from "../../../tools/monitor/findings.ts";
import type { PolledMember } from "../../../tools/monitor/poll.ts";
import type { Run } from "../../shared/program/command.ts";
import { accessOf } from "../../shared/session/cluster-access.ts";
import { localNodeOf } from "../../shared/session/local-node.ts";

// The admin key and the CA stay valid after the machine that stores them is removed.

/** Advisory only, because this is the initial state of any cluster expanded from a single node. */
export async function secretsOnNodes(
  run: Run,
  members: readonly PolledMember[],
): Promise<readonly Finding[]> {
  const places = members
    .filter(({ status }) => metricOf(status?.measures, "admin_directory") === 1)
    .map(({ name }) => ({ name, directory: ADMIN_DIRECTORY }));
  const local = await localNodeOf(run.terminal);
  if (local?.keysPath !== undefined && places.every(({ name }) => name !== local.name)) {
    const keyFile = (await accessOf(run)).keyFile?.[1];
    const directory = [ADMIN_DIRECTORY, ...(keyFile ? [resolve(dirname(keyFile))] : [])].find((one) =>
      [ADMIN_KEY_FILE, AUTHORITY_KEY_FILE].some((file) => existsSync(join(one, file))),
    );
    if (directory !== undefined) places.push({ name: local.name, directory });
  }
  return places.map(({ name, directory }) => ({
    severity: "advice",
    subject: name,
    evidence: `its machine has ${directory}, which contains the admin key and the CA`,
    consequence: `they are lost with that machine, and anyone who can read its disk has admin access, even after ${name} is removed`,
    remedy: `copy the directory to a machine that is not a node, set up /etc/default/kvd-cert-renew there, and then delete it on ${name}`,
  }));
}

/** The commands that revoke every credential a removed machine may hold. The CA comes first, because it can certify an admin. */
export function endingCommands(principals: readonly Pick<PrincipalItem, "id" | "role">[]): readonly string[] {
  const firstAdmins = principals.filter(
    ({ id, role }) => role === "admin" && id.replace(/-\d+$/, "") === FIRST_ADMIN,
  );
  const id = firstAdmins.at(-1)?.id;
  const key =
    id === undefined ? `create --id ${freeId(principals.map((one) => one.id))} --role admin` : `rotate ${id}`;
  return [
    "kvadm cert new-authority --ca fresh",
    "kvadm cert renew --ca fresh --force",
    `kvadm key ${key} --ca fresh --out fresh/admin.key --cert fresh/admin.pem`,
    "kvadm cluster rotate-key --key-file fresh/admin.key",
  ];
}

export function removalAdvice(name: string, commands: readonly string[]): string {
  return (
    `kvadm: ${name} has lost its access. If others can read its disk, also run: kvadm cluster rotate-key\n` +
    `kvadm: if it ever held the admin's key and the CA, as a first machine does in ${ADMIN_DIRECTORY}, both still work. ` +
    "These commands revoke them; TLS clients then need fresh/ca.crt and new certificates:\n" +
    commands.map((command) => `  ${command}\n`).join("")
  );
}
