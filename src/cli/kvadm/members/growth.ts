import { existsSync } from "node:fs";
import { isIP } from "node:net";
import { join } from "node:path";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import { isLoopback } from "../../../core/base/text/endpoint-text.ts";
import type { Member, Membership } from "../../../core/paxos/membership/membership.ts";
import { ADMIN_DIRECTORY } from "../../../node/settings/admin-directory.ts";
import { nodeFileName } from "../../../node/settings/cluster-secrets.ts";
import { withoutLocalhost } from "../../../system/text/listen-address.ts";
import { Arguments, type Run } from "../../shared/program/command.ts";
import { isOwnAddress, PACKAGED_SETTINGS, SETTINGS_DIRECTORY } from "../../shared/session/local-node.ts";
import { configOf } from "../../shared/settings/config-options.ts";
import { typedAddress, unreachableReason } from "../../shared/syntax/member-address.ts";
import { certifiedHost } from "../secrets/certificate-options.ts";
import { isPackaged } from "./packaged-node.ts";

/** The address change that takes a single node off loopback so that others can join. */
export interface Growth {
  /** The member, with its new address. */
  readonly member: Member;
  /** The node file's staging path. Undefined unless the command runs as root against the packaged node. */
  readonly packagedFile: string | undefined;
}

/** Parses `--address`, if given. Rejects with a ProgramError if the node cannot serve at that address. */
export async function growthOf(run: Run, { members }: Membership): Promise<Growth | undefined> {
  const text = run.args.optionalText("address");
  if (text === undefined) {
    if (members.length > 1 || run.args.has("out") || !(await isPackaged(run))) return undefined;
    throw usageError(
      "--address is missing: specify the host name or IP address at which other machines reach this one",
    );
  }
  const [only, ...others] = members;
  if (only === undefined || others.length > 0) {
    throw usageError(
      `--address is for a single node, and this cluster has ${members.length} members: remove the others first; ` +
        "or encrypt all of them without --address, and give them new addresses with kvd move",
    );
  }
  const member = { ...only, address: withoutLocalhost(typedAddress(text, `--address: '${text}'`)) };
  if (isLoopback(member.address) || unreachableReason([member]) !== undefined)
    throw usageError(
      `--address: other machines cannot reach ${text}: specify this machine's host name or IP address`,
    );
  if (
    isIP(member.address.host) !== 0 &&
    !isOwnAddress(certifiedHost(member.address.host)) &&
    !run.args.flag("force")
  )
    throw usageError(
      `--address: this machine does not have the address ${member.address.host}: specify one of its own, or add --force if a NAT forwards it`,
    );
  const packagedFile = (await isPackaged(run)) ? join(SETTINGS_DIRECTORY, nodeFileName(member)) : undefined;
  if (packagedFile !== undefined) await refuseObstacles(run);
  return { member, packagedFile };
}

/** Throws a ProgramError if an earlier run has already staged a node file. */
export function refuseWaiting(file: string | undefined): void {
  if (file !== undefined && existsSync(file)) {
    const message = `${file} is already staged for the next start: run systemctl restart kvd. To start over instead, delete that file and ${ADMIN_DIRECTORY}`;
    throw new ProgramError(message, { reason: "unsafe", code: "has_keys" });
  }
}

async function refuseObstacles(run: Run): Promise<void> {
  const { config } = await configOf({ ...run, args: new Arguments({ config: PACKAGED_SETTINGS }) });
  if (config.security === "plain")
    throw usageError(`${PACKAGED_SETTINGS} sets 'security: plain': change that to 'security: auto' first`);
  if (config.listen !== undefined && isLoopback(config.listen))
    throw usageError(`${PACKAGED_SETTINGS} binds the node to loopback: remove the setting 'listen' first`);
}
