import { execFile } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, realpathSync, rmSync, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { hinted, localError } from "../../../core/base/program-error.ts";
import { replaceFile } from "../../../node/storage/directory/text-files.ts";
import { withPinned } from "../../../system/files/descriptors.ts";
import { readOwned, statsOf } from "../../../system/files/owner.ts";
import { pause } from "../../../system/io/system-timers.ts";
import { type ProcessIdentity, signalProcess, stateOf } from "../../../system/processes/process-identity.ts";
import { startDaemon } from "../../dev/programs.ts";

/** Must match the package's schedule-backup script. */
export const BACKUP_OPTIONS = "--follow --every 1m --keep 7d --keep-size 20%";
const BACKUP_VARIABLES = "/etc/kvd/backup.env";
const FOLLOW_SCRIPT = "/etc/kvd/follow.sh";
const FOLLOW_UNIT = "/etc/systemd/system/kvd-follow.service";
const FOLLOW_UNIT_TEXT = `[Unit]
Description=copies etcd's files for TLS to kvd whenever they change
ConditionPathExists=${FOLLOW_SCRIPT}
PartOf=kvd.service

[Service]
User=root
ExecStart=/bin/sh ${FOLLOW_SCRIPT}
Restart=on-failure

[Install]
WantedBy=kvd.service
`;
const BACKUP_UNITS = ["kvd-backup.timer", "kvd-backup.service"];

/** Manages a node's files and service. Methods are idempotent, and reject with a ProgramError. */
export interface Services {
  readonly settingsDirectory: string;
  /** The default, which the settings may override. */
  readonly dataDirectory: string;
  readonly backupDirectory: string;
  /** Where the node writes the key for its backup. */
  readonly backupKey: string;
  /** The user and group of the node, unless it runs as this user. */
  readonly owner: string | undefined;
  /** Whether the node runs in the sandbox of kvd.service. */
  readonly isConfined: boolean;
  /** Instructions for viewing the node's log. */
  readonly logAdvice: string;
  /** Rejects unless the node can be set up here. */
  demandUsable(): Promise<void>;
  /** Keeps the copies in sync with their originals while the node runs. Returns false if unsupported. */
  follow(originals: ReadonlyMap<string, string>): boolean;
  /** Undoes `follow`. Call after `stopNode`. */
  unfollow(): void;
  startNode(): Promise<void>;
  /** Why the node exited, if it did and will not be restarted. */
  lastWords(): string | undefined;
  restartNode(): Promise<void>;
  /** `keyFile` is undefined in an unencrypted cluster. */
  startBackup(endpoint: string, keyFile: string | undefined): Promise<void>;
  stopBackup(): Promise<void>;
  stopNode(): Promise<void>;
}

/** Runs a program to completion. Rejects with a ProgramError that includes its last output and `advice`. */
export function execute(program: string, words: readonly string[], advice: string): Promise<string> {
  return new Promise((done, fail) => {
    // etcdctl rejects environment variables that are shadowed by a flag.
    const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("ETCD")));
    execFile(program, words, { env }, (cause, stdout, stderr) => {
      if (cause === null) return done(stdout);
      const why = stderr.trim().split("\n").at(-1) || `status ${cause.code}`;
      const message = `${[program, ...words].join(" ")} failed: ${why}; ${advice}`;
      fail(localError("command", message, cause));
    });
  });
}

/** The Debian package, under systemd. */
export function packagedServices(): Services {
  const systemctl = async (...words: string[]): Promise<void> =>
    void (await execute("systemctl", words, "see journalctl -u kvd -u kvd-backup"));
  const follower = () => (existsSync(FOLLOW_UNIT) ? [basename(FOLLOW_UNIT)] : []);
  return {
    settingsDirectory: "/etc/kvd",
    dataDirectory: "/var/lib/kvd/main",
    backupDirectory: "/var/backups/kvd",
    backupKey: "/var/lib/kvd-backup/key",
    owner: "kvd:kvd",
    isConfined: true,
    logAdvice: "see journalctl -u kvd",
    async demandUsable() {
      const advice = "install kvd's package and run this as root";
      const message = `cannot set up the kvd service: ${advice}`;
      if (process.getuid?.() !== 0 || !existsSync("/etc/kvd"))
        throw hinted("directory", localError("no_package", message));
      await execute("systemctl", ["cat", "kvd.service"], advice).catch((error: Error) => {
        throw hinted("directory", error);
      });
    },
    follow(originals) {
      const quoted = (path: string): string => `'${path.replaceAll("'", "'\\''")}'`;
      const lines = [...originals].map(([copy, original]) => `  copy ${quoted(original)} ${quoted(copy)}\n`);
      const copy =
        'copy() { cmp -s "$1" "$2" || { install -m 640 -g kvd "$1" "$2.new" && mv "$2.new" "$2"; }; }';
      writeFileSync(
        FOLLOW_SCRIPT,
        `# Written by kvadm move.\n${copy}\nwhile sleep 3; do\n${lines.join("")}done\n`,
      );
      mkdirSync(dirname(FOLLOW_UNIT), { recursive: true });
      writeFileSync(FOLLOW_UNIT, FOLLOW_UNIT_TEXT);
      return true;
    },
    unfollow() {
      for (const path of [FOLLOW_UNIT, FOLLOW_SCRIPT]) rmSync(path, { force: true });
    },
    async startNode() {
      // Otherwise, starting without a data directory would bootstrap a single-node cluster.
      rmSync("/etc/kvd/first-start", { force: true });
      await systemctl("enable", "--now", "kvd.service", ...follower());
    },
    lastWords: () => undefined,
    restartNode: () => systemctl("restart", "kvd.service"),
    async startBackup(endpoint, keyFile) {
      const key = keyFile === undefined ? "" : `KVD_KEY_FILE=${keyFile}\n`;
      writeFileSync(BACKUP_VARIABLES, `${key}KVD_ENDPOINTS=${endpoint}\nBACKUP_OPTIONS=${BACKUP_OPTIONS}\n`);
      await systemctl("enable", "--now", "kvd-backup.timer");
    },
    async stopBackup() {
      await systemctl("disable", "--now", ...BACKUP_UNITS);
      rmSync(BACKUP_VARIABLES, { force: true });
    },
    stopNode: () => systemctl("disable", "--now", "kvd.service", ...follower()),
  };
}

/** Keeps everything in one directory, and runs in the background as `owner` or the current user, with no automatic restart. */
export function directoryServices(given: string, owner?: string): Services {
  const directory = resolve(given);
  const at = (name: string): string => join(directory, name);
  const processOf = (name: string): ProcessIdentity | undefined => processIn(at(`${name}.pid`));
  const start = async (name: string, program: "kvd" | "kvadm", words: readonly string[]): Promise<void> => {
    if (stateOf(processOf(name)) !== "stopped") return;
    // The directory now belongs to the owner, who could create symlinks in it.
    await withPinned(owner === undefined ? realpathSync(directory) : directory, (path) => {
      const { uid, gid } = statSync(path);
      if (owner !== undefined && uid === 0)
        throw localError("file", `'${directory}' was replaced: repeat the command`);
      const started = startDaemon(
        words,
        join(path, `${name}.log`),
        program,
        owner === undefined ? {} : { uid, gid },
      );
      replaceFile(path, `${name}.pid`, JSON.stringify(started));
    });
  };
  const stop = async (name: string): Promise<void> => {
    const running = processOf(name);
    signalProcess(running, "SIGTERM");
    while (stateOf(running) === "running") await pause(20);
  };
  const startNode = () => start("kvd", "kvd", ["start", "--config", at("kvd.yaml")]);
  return {
    settingsDirectory: directory,
    dataDirectory: at("data"),
    backupDirectory: at("backup"),
    backupKey: at("backup.key"),
    owner,
    isConfined: false,
    logAdvice: `see ${at("kvd.log")}`,
    demandUsable: async () => undefined,
    follow: () => false,
    unfollow: () => undefined,
    startNode,
    lastWords() {
      const started = processOf("kvd");
      if (started === undefined || stateOf(started) !== "stopped") return undefined;
      return readOwned(at("kvd.log"), (path) => readFileSync(path, "utf8"))
        .trim()
        .split("\n")
        .at(-1);
    },
    restartNode: () => stop("kvd").then(startNode),
    startBackup: (endpoint, keyFile) =>
      start("backup", "kvadm", [
        ...`backup run ${BACKUP_OPTIONS}`.split(" "),
        ...["--to", at("backup"), "-E", endpoint, ...(keyFile === undefined ? [] : ["--key-file", keyFile])],
      ]),
    stopBackup: () => stop("backup"),
    stopNode: () => stop("kvd"),
  };
}

/** Reads a PID file. A file owned by another user may only refer to that user's processes. */
export function processIn(file: string): ProcessIdentity | undefined {
  if (!existsSync(file)) return undefined;
  return readOwned(file, (path) => {
    const named: ProcessIdentity = JSON.parse(readFileSync(path, "utf8"));
    const authors = [process.geteuid?.(), statsOf(`/proc/${Number(named.pid)}`)?.uid];
    return authors.includes(statSync(path).uid) ? named : undefined;
  });
}
