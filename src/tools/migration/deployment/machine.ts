import { lookup } from "node:dns/promises";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { chmod, mkdir, rm, rmdir } from "node:fs/promises";
import { hostname, networkInterfaces } from "node:os";
import { dirname, join } from "node:path";
import { z } from "zod";
import type { Client } from "../../../client/client.ts";
import { openClient } from "../../../client/open.ts";
import type { Job } from "../../../core/base/job.ts";
import { hinted, localError, ProgramError, usageError } from "../../../core/base/program-error.ts";
import { isLoopback } from "../../../core/base/text/endpoint-text.ts";
import { ADMIN_KEY_FILE } from "../../../node/settings/cluster-secrets.ts";
import { type Config, loadConfig } from "../../../node/settings/config.ts";
import { readInherited } from "../../../node/settings/inherited.ts";
import { readLogOffline } from "../../../node/storage/offline/offline-log.ts";
import { removeTree } from "../../../system/files/descriptors.ts";
import { asOwner, isExposed } from "../../../system/files/owner.ts";
import { textIn } from "../../../system/files/text-file.ts";
import { local, renameDurably, WholeFile } from "../../../system/files/whole-file.ts";
import { readYaml } from "../../../system/files/yaml-file.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { unfence } from "./fence.ts";
import type { Login } from "./live-etcd.ts";
import { OFFER } from "./member-file.ts";
import { endpointOf, PLANNED_MEMBER, type Plan, type PlannedMember } from "./plan-file.ts";
import { execute, type Services } from "./services.ts";

/** The end of a freshly restored log with no accepted entries. */
export const FIRST_SLOT = 2;

/** The etcd database from which a cluster was bootstrapped. */
const ORIGIN = z.object({
  from: z.string(),
  hash: z.string(),
  clusterId: z.string(),
  revision: z.number(),
  keys: z.number(),
  /** A digest of all keys with their values and revisions. */
  digest: z.string(),
  /** The digest of the users and roles. A journal from before 0.8.0 lacks it. */
  access: z.string().optional(),
});
export type Origin = z.infer<typeof ORIGIN>;

const BEGUN = z.object({
  /** The plan's `cluster_id`. */
  plan: z.string(),
  member: PLANNED_MEMBER,
  /** The settings file's contents before the migration; null if it did not exist. */
  settingsBefore: z.string().nullable(),
});
const JOURNAL = z.discriminatedUnion("stage", [
  /** The node's files are being created, and it has not been started. */
  BEGUN.extend({ stage: z.literal("restoring") }),
  /** The node may have started. `moved`: it is serving and verified. */
  BEGUN.extend({ stage: z.literal(["started", "moved"]), offer: OFFER, origin: ORIGIN }),
  /** Rolling back. `revision` was kvd's before the etcd listener closed. `returned`: etcd has the data. */
  BEGUN.extend({
    stage: z.literal(["closed", "returned"]),
    members: z.array(PLANNED_MEMBER),
    revision: z.number(),
    /** The settings and journal needed to reopen the etcd listener. */
    open: z.object({ settings: z.string(), journal: z.string().nullable() }),
  }),
]);
/** A machine's progress. Each stage is recorded before its first step, so that a rerun knows what may exist. */
export type Journal = z.infer<typeof JOURNAL>;

/** The options shared by all commands on a machine. */
export interface Migration {
  readonly plan: Plan;
  readonly machine: Machine;
  /** The member's name, if it cannot be inferred from the machine's addresses. */
  readonly node: string | undefined;
  /** The local etcd configuration. */
  readonly etcdConfig: string | undefined;
  /** Timeout for unresponsive machines. */
  readonly waitMsMax: number;
  /** Credentials that a dry run presents to both stores, in addition to those it discovers. */
  readonly login: Login;
  readonly job: Job;
  /** Tells the operator what to do next, while the command continues. */
  readonly say: (text: string) => void;
}

/** The files that a migration changes on one machine. Methods reject with a ProgramError. */
export class Machine {
  readonly services: Services;
  readonly #settingsPath: string;
  readonly #journalPath: string;

  constructor(services: Services) {
    this.services = services;
    this.#settingsPath = join(services.settingsDirectory, "kvd.yaml");
    this.#journalPath = join(services.settingsDirectory, "move.json");
  }

  /** Undefined if no migration has started on this machine. */
  journal(): Journal | undefined {
    if (!existsSync(this.#journalPath)) return undefined;
    try {
      return JOURNAL.parse(JSON.parse(readFileSync(this.#journalPath, "utf8")));
    } catch (cause) {
      const message = `cannot read '${this.#journalPath}': run this as root, and with the kvadm that began the migration`;
      throw localError("file", message, cause);
    }
  }

  record(journal: Journal | undefined): Promise<void> {
    return this.write(this.#journalPath, journal === undefined ? null : JSON.stringify(journal));
  }

  /** Null if there is no such file. */
  settingsText(): string | null {
    return existsSync(this.#settingsPath)
      ? textIn(readFileSync(this.#settingsPath), this.#settingsPath)
      : null;
  }

  writeSettings(text: string | null): Promise<void> {
    return this.write(this.#settingsPath, text);
  }

  dataDirectory(): string {
    const named = readYaml(this.settingsText() ?? "").document.get("data_dir");
    return typeof named === "string" ? named : this.services.dataDirectory;
  }

  /** Whether the node's log is non-empty. Undefined if the log is missing or unreadable. */
  async hasAccepted(): Promise<boolean | undefined> {
    await using log = await readLogOffline(this.dataDirectory(), new SystemCrypto()).catch(() => undefined);
    return log && log.recovered.end > FIRST_SLOT;
  }

  /** The rollback file, which exists until the rollback completes. */
  fileForEtcd(): string {
    return join(dirname(this.dataDirectory()), "etcd.db");
  }

  /** Merges these settings into `text`, preserving its other settings and comments. Throws if kvd would reject the result. */
  settingsWith(text: string | null, settings: Readonly<Record<string, string>>): string {
    const { document, problems } = readYaml(text ?? "");
    if (problems.length === 0)
      for (const [name, value] of Object.entries({ data_dir: this.dataDirectory(), ...settings })) {
        if (document.has(name)) document.set(name, value);
        else document.setIn(name.split("."), value);
      }
    const merged = problems.length === 0 ? document.toString({ lineWidth: 0 }) : (text ?? "");
    this.configOf(merged);
    return merged;
  }

  /** Throws if kvd would refuse these settings. */
  configOf(text: string): Config {
    const file = { path: this.#settingsPath, text };
    return loadConfig({ file, environment: {}, flags: {}, mayHaveCertificate: () => true, readInherited })
      .config;
  }

  /** Writes a file that is writable only by root and readable by the node. Null deletes it. */
  async write(path: string, content: string | Uint8Array | null): Promise<void> {
    if (content === null) return local(path, () => rm(path, { force: true }));
    await local(path, () => mkdir(dirname(path), { recursive: true, mode: 0o700 }));
    await WholeFile.save(path, Buffer.from(content), "afresh");
    const group = this.services.owner?.replace(/.*:/, "");
    // A dry run's directory belongs to the node's user, who could replace the file with a link.
    if (group === undefined || !this.services.isConfined) return;
    await execute("chgrp", [group, path], "install kvd's package");
    await chmod(path, 0o640);
  }

  /** Gives the node ownership of a directory on a new disk, where everything is still owned by root. */
  async handOver(directory: string): Promise<void> {
    const { owner } = this.services;
    if (owner !== undefined && !isExposed(directory))
      await execute("chown", ["-R", owner, directory], "install kvd's package");
  }

  /** Stops the node permanently, restores the settings, and lets etcd start. Returns the new location of its data, if any. */
  async retire({ settingsBefore, member }: Journal): Promise<string | undefined> {
    const { services } = this;
    await services.stopBackup();
    await services.stopNode();
    services.unfollow();
    await this.write(services.backupKey, null);
    const data = this.dataDirectory();
    const kept = await setAside(data, `${data}.${timeStamp()}`);
    await this.writeSettings(settingsBefore);
    await unfence(member);
    return kept;
  }
}

/** Creates a directory for the duration of `use`, which receives the topmost directory created. */
export async function inTemporary<Value>(
  directory: string,
  use: (made: string) => Promise<Value>,
): Promise<Value> {
  await local(directory, () => removeTree(directory));
  const made =
    (await local(directory, () => mkdir(directory, { recursive: true, mode: 0o700 }))) ?? directory;
  try {
    return await use(made);
  } finally {
    await removeTree(directory);
    await removeEmpty(dirname(directory), made);
  }
}

/** Removes `directory` and its parents up to `topmost`, except those in which a command has left something. */
export async function removeEmpty(directory: string, topmost: string): Promise<void> {
  for (let at = directory; at.startsWith(topmost); at = dirname(at)) await rmdir(at).catch(() => undefined);
}

/** Used in the names of archived directories. */
export function timeStamp(): string {
  return new Date().toISOString().replaceAll(/[-:]|\.\d+/g, "");
}

export function namesIn(directory: string): readonly string[] {
  return existsSync(directory) ? readdirSync(directory).filter((name) => name !== "lost+found") : [];
}

/** Renames a directory unless it is missing or empty, and returns the new location. */
export async function setAside(directory: string, path: string): Promise<string | undefined> {
  const names = namesIn(directory).filter((name) => !name.startsWith("before-"));
  if (names.length === 0) return undefined;
  return local(path, () =>
    renameDurably(directory, path).then(
      () => path,
      // A mount point cannot be renamed.
      (error: NodeJS.ErrnoException) =>
        error.code === "EBUSY" ? setAsideWithin(directory, names) : Promise.reject(error),
    ),
  );
}

/** Moves these entries into a new subdirectory and returns its path. */
export function setAsideWithin(directory: string, names: readonly string[]): Promise<string> {
  const aside = `before-${timeStamp()}`;
  const migration = async (path: string): Promise<string> => {
    await mkdir(join(path, aside), { recursive: true });
    for (const name of names) await renameDurably(join(path, name), join(path, aside, name));
    return join(directory, aside);
  };
  return local(join(directory, aside), () => asOwner(directory, migration, "packaged"));
}

/** Finds the `named` member, defaulting to the one with a local address. Rejects with a usage error. */
export async function ownMember(
  members: readonly PlannedMember[],
  named: string | undefined,
): Promise<PlannedMember> {
  const own = Object.values(networkInterfaces()).flatMap((list) => list?.map(({ address }) => address) ?? []);
  const isHere = async ({ name, etcd_name, endpoint }: PlannedMember): Promise<boolean> => {
    if (named !== undefined) return named === name || named === etcd_name;
    const found = await lookup(endpointOf(endpoint).host, { all: true }).catch(() => []);
    return found.some(({ address }) => own.includes(address) || isLoopback({ host: address, port: 0 }));
  };
  const marks = await Promise.all(members.map(isHere));
  const [member, other] = members.filter((_, index) => marks[index]);
  if (member !== undefined && other === undefined) return member;
  const why =
    named === undefined
      ? `${member === undefined ? "no member has" : "several members have"} an address of ${hostname()}`
      : `no member is named '${named}'`;
  throw hinted("node", usageError(`${why}: specify one of ${members.map(({ name }) => name).join(", ")}`));
}

/** Runs `use` with a client authenticated by the plan's admin key. If a member is given, only it is contacted. */
export async function asAdmin<Value>(
  plan: Plan,
  members: readonly PlannedMember[],
  use: (client: Client) => Promise<Value>,
): Promise<Value> {
  const key = plan.is_encrypted && { keyFile: join(plan.directory, ADMIN_KEY_FILE) };
  const client = await openClient({
    endpoints: members.map(({ endpoint }) => endpoint),
    onlyEndpoints: members.length === 1,
    ...key,
  });
  return use(client).finally(() => client.close());
}

/** Appends the operator's next step to an error message. */
export function withAdvice(error: unknown, advice: string): unknown {
  if (!(error instanceof ProgramError)) return error;
  const { message, reason, code, details } = error;
  return new ProgramError(`${message}\n${advice}`, { reason, code, details, cause: error });
}

export function unsafe(code: string, message: string): ProgramError {
  return new ProgramError(message, { reason: "unsafe", code });
}

/** A difference in behavior between kvd and etcd. Named ones can be overridden by the operator. */
export interface Obstacle {
  readonly name?: string | undefined;
  readonly text: string;
}

/** An error that carries its obstacles, so that they can be recorded. */
export class BlockedError extends ProgramError {
  readonly obstacles: readonly Obstacle[];

  constructor(message: string, obstacles: readonly Obstacle[]) {
    super(message, { reason: "refused", code: "blocked" });
    this.obstacles = obstacles;
  }
}

/** Throws a BlockedError that lists them. */
export function demandNone(obstacles: readonly Obstacle[], { directory }: Plan, remedy = "fix that"): void {
  if (obstacles.length === 0) return;
  const names = [...new Set(obstacles.flatMap(({ name }) => name ?? []))];
  const accepting =
    names.length === 0
      ? ""
      : `, or accept the difference with kvadm migrate run ${directory} --ignore ${names}`;
  const lines = [
    ...obstacles.map(({ text }) => `blocking: ${text}`),
    `nothing was changed; ${remedy}${accepting}`,
  ];
  throw new BlockedError(lines.join("\n"), obstacles);
}
