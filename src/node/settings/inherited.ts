import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { z } from "zod";
import { readOwned } from "../../system/files/owner.ts";
import { INHERITED_FILES } from "../storage/format/schema.ts";

// A node that joins inherits the members' settings, such as their etcd listener. `kvadm member add` asks one of them, the
// node file carries the answer, and `kvd init` stores it in the data directory. The node's own settings take precedence.

const SETTINGS_FILE = INHERITED_FILES.settings;
/** The members' client CAs and revocation list. */
export const TRUST_FILE = INHERITED_FILES.trust;
/** The path for a revocation list that was too long to send. The TLS ports stay closed until the operator copies it there. */
export const LIST_FILE = "inherited.crl";
const HEAD =
  "# The settings of the other members when this node was added. Each of its own settings overrides these.\n";

export const INHERITED = z.strictObject({
  /** Paths are relative to the data directory. */
  settings: z.record(z.string(), z.string()),
  trust: z.string(),
});
export type Inherited = z.infer<typeof INHERITED>;

/** The files for the data directory, by name. */
export function inheritedFiles({ settings, trust }: Inherited): ReadonlyMap<string, string> {
  const files = new Map<string, string>(trust === "" ? [] : [[TRUST_FILE, trust]]);
  return files.set(SETTINGS_FILE, HEAD + stringify(settings, { lineWidth: 0 }));
}

/** Undefined if the node has inherited nothing, or if its directory is inaccessible to this user. */
export function readInherited(
  directory: string,
): { readonly path: string; readonly text: string } | undefined {
  const path = join(directory, SETTINGS_FILE);
  return existsSync(path) ? { path, text: readOwned(path, (file) => readFileSync(file, "utf8")) } : undefined;
}

/** How `etcd.listen` and `etcd.metrics_listen` are compared between members, whose addresses differ. */
export const REACHES: Readonly<Record<string, string>> = {
  "0.0.0.0": "on for all IPv4 addresses",
  "::": "on for all addresses",
  "127.0.0.1": "on for loopback",
};
export const OWN_ADDRESS = "on for one address";

/** The PEM texts of a node's `tls.ca` and `tls.crl`. `ca` is undefined if its own certificate's CAs are used. */
export interface ClientTrust {
  readonly ca: string | undefined;
  /** Empty if the node has a list that it cannot send. */
  readonly crl: string | undefined;
}

/** Appended to a node's own certificates in replies. Earlier versions read only the first two. */
export function trustText({ ca, crl }: ClientTrust): string {
  return [ca === undefined ? "" : `# tls.ca\n${ca}`, crl === undefined ? "" : `# tls.crl\n${crl}`].join("");
}

export function trustIn(text: string): ClientTrust {
  const section = (name: string) => new RegExp(`^# tls\\.${name}\n([^#]*)`, "m").exec(text)?.[1];
  return { ca: section("ca"), crl: section("crl") };
}
