import { existsSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Finding } from "../../../tools/monitor/findings.ts";
import type { PolledMember } from "../../../tools/monitor/poll.ts";
import type { Run } from "../../shared/program/command.ts";
import { accessOf } from "../../shared/session/cluster-access.ts";
import { PACKAGED_SETTINGS, SETTINGS_DIRECTORY, settingIn } from "../../shared/session/local-node.ts";

/** The package script that installs a node file at startup. */
const FIRST_START = "/usr/lib/kvd/first-start";

/** Whether the command runs as root against this machine's packaged node. */
export async function isPackaged(run: Run): Promise<boolean> {
  const { KVD_SERVER_DATA_DIR: directory, KVD_CONFIG: settings = PACKAGED_SETTINGS } =
    run.terminal.environment;
  if (directory || settings !== PACKAGED_SETTINGS) return false;
  return process.getuid?.() === 0 && existsSync(FIRST_START) && (await accessOf(run)).local !== undefined;
}

/** A node loads its node file only at startup. Until then it looks healthy, but runs with its old configuration. */
export async function unusedNodeFiles(run: Run): Promise<readonly Finding[]> {
  if (!existsSync(SETTINGS_DIRECTORY) || !(await isPackaged(run))) return [];
  const names = readdirSync(SETTINGS_DIRECTORY).filter((name) => name.endsWith(".node"));
  if (names.length === 0) return [];
  // Loaded lazily, so that `kvadm status` starts without their parsers.
  const { hasPairOf } = await import("../../../node/settings/directory-security.ts");
  const { earlierPlanIn } = await import("../../shared/settings/new-node.ts");
  const keysPath = (await accessOf(run)).local?.keysPath;
  const isUsed = (name: string): boolean => {
    const keys = earlierPlanIn(join(SETTINGS_DIRECTORY, name))?.keys;
    return keys !== undefined && keysPath !== undefined && hasPairOf(dirname(keysPath), keys);
  };
  return names
    .filter((name) => !isUsed(name))
    .map((name) => ({
      severity: "warning",
      subject: "this host",
      evidence: `kvd has not used ${join(SETTINGS_DIRECTORY, name)} yet`,
      consequence: "the node has not loaded the keys and membership from this file",
      remedy: "run systemctl restart kvd; if that fails, see journalctl -u kvd",
    }));
}

/** Only advice without the package, or with `security: plain`, because such clusters are unencrypted on purpose. */
export async function openCluster(run: Run, members: readonly PolledMember[]): Promise<readonly Finding[]> {
  if (!members.some(({ status }) => status?.measures?.settings.get("security") === "plain")) return [];
  const isInstalled = await isPackaged(run);
  const isChosen = isInstalled && (await settingIn(PACKAGED_SETTINGS, "security")) === "plain";
  const first = isChosen ? `set security: auto in ${PACKAGED_SETTINGS}, ` : "";
  return [
    {
      severity: isInstalled && !isChosen ? "warning" : "advice",
      subject: "cluster",
      evidence: "it is unencrypted, and open to every account on its machine",
      consequence: "any local user can read and change all keys without authentication",
      remedy: isInstalled
        ? `${first}give its clients keys with kvadm key create, run kvadm cluster secure --address HOST, and then systemctl restart kvd`
        : "unless it is for development, run kvadm cluster secure --out DIR",
    },
  ];
}
