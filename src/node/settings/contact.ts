import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readOwned } from "../../system/files/owner.ts";
import { replaceFile } from "../storage/directory/text-files.ts";

const CONTACT_FILE = "contact";

/**
 * What a node tells the programs on its own machine. It writes this into its data directory at each start and each change of
 * members, as one line of words. The package's script schedule-backup reads that line too.
 */
export interface Contact {
  readonly name: string;
  /** HOST:PORT, as this machine reaches the node. */
  readonly endpoint: string;
  /** In hexadecimal digits. */
  readonly clusterId: string;
  /** HOST:PORT in the membership if the node listens on all addresses, and else the same as `endpoint`. */
  readonly address: string;
  /** HOST:PORT of each other member, for the time when this node is down. */
  readonly others: readonly string[];
}

export function writeContact(
  directory: string,
  { name, endpoint, clusterId, address, others }: Contact,
): void {
  const text = `${[name, endpoint, clusterId, address, ...others].join(" ")}\n`;
  if (textIn(directory) !== text) replaceFile(directory, CONTACT_FILE, text);
}

/** Undefined if no node has started from this directory, or if this user may not read it. */
export function readContact(directory: string): Contact | undefined {
  const line = textIn(directory).trim();
  // Root's commands print these words.
  if (/\p{Cc}/u.test(line)) return undefined;
  const [name, endpoint, clusterId, address, ...others] = line.split(" ");
  return name && endpoint && clusterId && address
    ? { name, endpoint, clusterId, address, others }
    : undefined;
}

function textIn(directory: string): string {
  try {
    return readOwned(join(directory, CONTACT_FILE), (path) => readFileSync(path, "utf8"));
  } catch {
    return "";
  }
}
