import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";

/** The settings of the packaged backup, and its default directory. */
const SETTINGS = "/etc/default/kvd-backup";
const PACKAGED = "/var/backups/kvd";
const REMEMBERED_MAX = 10;

type Environment = Readonly<Record<string, string | undefined>>;

/** Possible backup locations on this machine: `KVD_BACKUP_DIR`, or else the package's directory and this user's. */
export function knownDirectories(environment: Environment): readonly string[] {
  const named = environment["KVD_BACKUP_DIR"];
  if (named) return [named];
  const packaged = [...textOf(SETTINGS).matchAll(/^\s*BACKUP_DIR=(["']?)(.+?)\1\s*$/gm)].at(-1)?.[2];
  return [packaged ?? PACKAGED, ...remembered(environment)];
}

/** Adds a directory to this user's list. This is best-effort and never throws. */
export function rememberDirectory(environment: Environment, directory: string): void {
  const [list, known] = [listPath(environment), remembered(environment)];
  if (list === undefined || known[0] === resolve(directory)) return;
  try {
    mkdirSync(dirname(list), { recursive: true });
    writeFileSync(list, [...new Set([resolve(directory), ...known])].slice(0, REMEMBERED_MAX).join("\n"));
  } catch {
    // A service may have no home directory.
  }
}

function remembered(environment: Environment): readonly string[] {
  return textOf(listPath(environment)).split("\n").filter(Boolean);
}

function listPath({ XDG_STATE_HOME: state, HOME: home }: Environment): string | undefined {
  const base = state || (home && join(home, ".local", "state"));
  return base ? join(base, "kvd", "backups") : undefined;
}

/** These files are optional. */
function textOf(path: string | undefined): string {
  try {
    return path === undefined ? "" : readFileSync(path, "utf8");
  } catch {
    return "";
  }
}
