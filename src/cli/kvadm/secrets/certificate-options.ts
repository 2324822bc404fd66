import { existsSync } from "node:fs";
import { isIP, isIPv6 } from "node:net";
import { dirname, join } from "node:path";
import { domainToASCII } from "node:url";
import { localError, usageError } from "../../../core/base/program-error.ts";
import { ADMIN_DIRECTORY } from "../../../node/settings/admin-directory.ts";
import { AUTHORITY_KEY_FILE, AUTHORITY_VALID_MS, Authority } from "../../../system/certificates/authority.ts";
import { parseDuration } from "../../../system/text/duration.ts";
import type { Run } from "../../shared/program/command.ts";
import { accessOf } from "../../shared/session/cluster-access.ts";

const HOST_NAME = /^(?:\*\.)?[\w-]{1,63}(?:\.[\w-]{1,63})*$/;

export const CA_OPTION = {
  ca: {
    type: "string",
    describe: "the directory with ca.crt and ca.key [your key file's directory, or /etc/kvd/admin]",
  },
} as const;

export const HOST_OPTION = {
  host: {
    type: "string",
    describe:
      "additional names or IP addresses for the certificates, such as a load balancer's: HOST[,HOST...]",
  },
} as const;

/** The CA directory, which may not exist yet. */
export async function authorityDirectoryOf(run: Run): Promise<string> {
  const named = run.args.optionalPath("ca");
  if (named !== undefined) return named;
  const { keyFile, local } = await accessOf(run);
  if (keyFile !== undefined) return dirname(keyFile[1]);
  if (local !== undefined) return ADMIN_DIRECTORY;
  throw usageError("specify the CA's directory with --ca, or the admin's key next to it with --key-file");
}

/** Undefined if `--ca` is absent and there is no CA next to the key file. */
export async function optionalAuthorityOf(run: Run): Promise<Authority | undefined> {
  const directory = await authorityDirectoryOf(run);
  const isThere = run.args.has("ca") || existsSync(join(directory, AUTHORITY_KEY_FILE));
  return isThere ? Authority.read(directory) : undefined;
}

export async function authorityOf(run: Run): Promise<Authority> {
  const authority = await optionalAuthorityOf(run);
  if (authority !== undefined) return authority;
  const message =
    `there is no ${AUTHORITY_KEY_FILE} in '${await authorityDirectoryOf(run)}': specify the CA's directory ` +
    "with --ca; if the cluster has none, run kvadm cert new-authority";
  throw localError("no_authority", message);
}

/** The value of `--valid`, if it is given. */
export function validMsOf(run: Run): number | undefined {
  const text = run.args.optionalText("valid");
  if (text === undefined) return undefined;
  return parseDuration(text, "--valid", { msMin: 1_000, msMax: 10 * AUTHORITY_VALID_MS });
}

/** The value of `--host`, if it is given. */
export function furtherHostsOf(run: Run): readonly string[] | undefined {
  const typed = run.args.optionalText("host")?.split(",");
  return typed?.flatMap((part) => {
    if (part.trim() === "") return [];
    const host = certifiedHost(part.trim());
    if (isIP(host) !== 0 || HOST_NAME.test(host)) return [host];
    throw usageError(`--host: '${part}' is not a host name or an IP address; omit any scheme and port`);
  });
}

/** Normalizes a host for certificate matching: names become lowercase ASCII, and addresses lose their zone. */
export function certifiedHost(host: string): string {
  const bare = host.replace(/^\[(.*)\]$/, "$1");
  if (isIPv6(bare)) return new URL(`http://[${bare.replace(/%.*/, "")}]`).hostname.slice(1, -1);
  return (domainToASCII(bare) || bare).replace(/\.$/, "");
}
