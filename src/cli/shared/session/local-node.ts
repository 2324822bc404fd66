import { existsSync, readFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { isLoopback, parseEndpoint } from "../../../core/base/text/endpoint-text.ts";
import type { Terminal } from "../terminal/terminal.ts";

export const SETTINGS_DIRECTORY = "/etc/kvd";
export const PACKAGED_SETTINGS = `${SETTINGS_DIRECTORY}/kvd.yaml`;
export const PACKAGED_DIRECTORY = "/var/lib/kvd/main";

/** The local node, for a user who can read its data directory. */
export interface LocalNode {
  readonly name: string;
  /** The node's own endpoint, followed by those of the other known members. */
  readonly endpoints: readonly string[];
  readonly isLoopbackOnly: boolean;
  /** The node's secrets file; undefined if the node is unencrypted. */
  readonly keysPath: string | undefined;
}

/** Locates the data directory as the daemon does, falling back to the package's default. */
export async function localNodeOf({ environment }: Terminal): Promise<LocalNode | undefined> {
  const { KVD_SERVER_DATA_DIR: named, KVD_CONFIG: settings } = environment;
  const directory =
    named || (await settingIn(settings || PACKAGED_SETTINGS, "data_dir")) || PACKAGED_DIRECTORY;
  if (!existsSync(directory)) return undefined;
  // These parts are loaded lazily, so that commands on other machines start faster.
  const { readContact } = await import("../../../node/settings/contact.ts");
  const { secretsPath } = await import("../../../node/storage/directory/text-files.ts");
  const contact = readContact(directory);
  if (contact === undefined) return undefined;
  const { name, endpoint, address, others } = contact;
  // Reports show the address that the client used, and the member's address is more informative than loopback.
  const place = parseEndpoint(address);
  const isHere = address !== endpoint && isOwnAddress(place?.host ?? "");
  return {
    name,
    endpoints: [isHere ? address : endpoint, ...others],
    isLoopbackOnly: place !== undefined && isLoopback(place),
    keysPath: secretsPath(directory),
  };
}

/** Whether the IP address is currently assigned to this machine. */
export function isOwnAddress(host: string): boolean {
  return ownAddresses().includes(host);
}

export function ownAddresses(): readonly string[] {
  return Object.values(networkInterfaces()).flatMap((own) => own?.map(({ address }) => address) ?? []);
}

/** Reads one setting without validating the file. */
export async function settingIn(settings: string, key: "data_dir" | "security"): Promise<string | undefined> {
  try {
    // The packaged file is nearly all comments, which the parser takes long to read.
    const text = readFileSync(settings, "utf8").replaceAll(/^[ \t]*#.*\n/gm, "");
    const { readYaml } = await import("../../../system/files/yaml-file.ts");
    const value = readYaml(text).document.get(key);
    return typeof value === "string" ? value : undefined;
  } catch {
    // Most users cannot read the configuration, and most machines have none.
    return undefined;
  }
}
