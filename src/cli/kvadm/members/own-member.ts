// What `member join` and `cluster bootstrap` know about the node that they create. Both read the same environment variables, so
// that an operator can run the second in a container that is configured for the first.

import { usageError } from "../../../core/base/program-error.ts";
import type { Member } from "../../../core/paxos/membership/membership.ts";
import type { Run } from "../../shared/program/command.ts";
import { accessOf } from "../../shared/session/cluster-access.ts";
import { memberAddress, typedAddress } from "../../shared/syntax/member-address.ts";
import { HOST_OPTION } from "../secrets/certificate-options.ts";

export const OWN_POSITIONALS = {
  name: { type: "string", describe: "this node's name; or KVD_SERVER_NAME" },
  address: { type: "string", describe: "the HOST:PORT that other members connect to; or KVD_MEMBER_ADDRESS" },
} as const;

export const OWN_OPTIONS = {
  "data-dir": { type: "string", describe: "the directory to create; or KVD_SERVER_DATA_DIR" },
  host: { ...HOST_OPTION.host, describe: `${HOST_OPTION.host.describe}; or KVD_MEMBER_HOSTS` },
} as const;

export type OwnMember = Pick<Member, "name" | "address">;

export async function ownMemberOf(run: Run, isEncrypted: boolean): Promise<OwnMember> {
  const { args, terminal } = run;
  const name = args.optionalText("name") ?? terminal.environment["KVD_SERVER_NAME"];
  const address = args.optionalText("address") ?? terminal.environment["KVD_MEMBER_ADDRESS"];
  if (!name || !address)
    throw usageError("specify this node's name and address, or set KVD_SERVER_NAME and KVD_MEMBER_ADDRESS");
  const { endpoints, local } = await accessOf(run);
  if (endpoints === undefined || local !== undefined)
    throw usageError("specify the other members with --endpoints, KVD_ENDPOINTS or a context");
  return { name, address: await memberAddress(typedAddress(address), isEncrypted) };
}

/** Takes `--host` from the environment, unless it is given. */
export function withOwnHosts(run: Run): Run {
  const hosts = run.args.optionalText("host") ?? (run.terminal.environment["KVD_MEMBER_HOSTS"] || undefined);
  return { ...run, args: run.args.with("host", hosts) };
}
