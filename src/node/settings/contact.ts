import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readOwned } from "../../system/files/owner.ts";
import { replaceFile } from "../storage/directory/text-files.ts";

const CONTACT_FILE = "contact";

/**
 * Connection details for local clients. The node writes them to its data directory as one space-separated line, at startup
 * and on each membership change. The packaged schedule-backup script also reads that line.
 */
export interface Contact {
  readonly name: string;
  /** The HOST:PORT for local connections to the node. */
  readonly endpoint: string;
  /** Hex-encoded. */
  readonly clusterId: string;
  /** The membership's HOST:PORT if the node listens on all addresses; otherwise the same as `endpoint`. */
  readonly address: string;
  /** HOST:PORT of each other member, for use while this node is down. */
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
  // Commands running as root print these fields.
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
