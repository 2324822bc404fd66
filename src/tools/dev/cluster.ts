import { existsSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import type { Client } from "../../client/client.ts";
import { openClient } from "../../client/open.ts";
import type { ClientOptions } from "../../client/options.ts";
import { KvdError } from "../../core/base/errors.ts";
import { usageError } from "../../core/base/program-error.ts";
import type { Address } from "../../core/base/seams.ts";
import { parseEndpoint } from "../../core/base/text/endpoint-text.ts";
import { pause, ticks } from "../../system/io/system-timers.ts";
import type { ProcessState } from "../../system/processes/process-identity.ts";
import { signalProcess, stateOf } from "../../system/processes/process-identity.ts";
import { makeDirectories } from "./make-directories.ts";
import { freePorts } from "./ports.ts";
import { runToEnd, startDaemon } from "./programs.ts";
import type { NodeEntry } from "./state-file.ts";
import { readState, refuseForeign, whileLocked, writeState } from "./state-file.ts";

const HOST = "127.0.0.1";
const CLUSTER_FILE = "cluster.yaml";
/** Only in an encrypted cluster: the files that `kvadm cluster new --out` writes. */
const SECRETS_DIRECTORY = "secrets";
const READY_MS = 30_000;
/** A leadership transfer takes at most two election timeouts, and closing storage a little longer. */
const STOP_MS = 10_000;
const POLL_MS = 20;

/** `kvd-dev` in the temporary directory. */
export const DEFAULT_DEV_DIR = join(tmpdir(), "kvd-dev");

/** A node as listed by `kvadm dev ls`. */
export interface DevNode {
  /** Its name, such as `n1`. */
  readonly id: string;
  /** Undefined when the node is stopped. */
  readonly pid: number | undefined;
  readonly endpoint: string;
  /** The HTTP API URL, such as `http://127.0.0.1:7480`. */
  readonly url: string;
  /** Its data directory. */
  readonly dir: string;
  /** The log file for its stderr. */
  readonly log: string;
  readonly state: ProcessState;
}

export interface DevOptions {
  readonly dir?: string;
  /** The number of nodes. Defaults to three, or to the size of an existing cluster. */
  readonly nodes?: number;
  /** Whether a new cluster is encrypted. Defaults to false. */
  readonly isEncrypted?: boolean;
  /** Whether to call `startTracing` before the nodes start. */
  readonly isTraced?: boolean;
  /** Whether to call `enableEtcdApi`. A cluster that has etcd listeners keeps them. */
  readonly hasEtcdApi?: boolean;
  /** Extra arguments for every `kvd start`. */
  readonly startArguments?: readonly string[];
}

export interface NewCluster {
  readonly dir: string;
  /** The cluster gets one node for each name. */
  readonly names: readonly string[];
  /** Advertised `HOST:PORT` peer addresses when using a relay. Defaults to the nodes' own addresses. */
  readonly advertised?: readonly string[];
  readonly isEncrypted?: boolean;
  /** Runs the commands that create the directories. By default they are child processes. */
  readonly run?: typeof runToEnd;
}

/**
 * A local cluster of real `kvd` processes. They outlive this process, and later commands find them through `dev.json`
 * in the cluster directory. Error messages are a single line; invalid arguments cause usage errors.
 */
export class DevCluster {
  readonly dir: string;
  readonly #startArguments: readonly string[];
  #entries: readonly NodeEntry[];

  constructor(dir: string, entries: readonly NodeEntry[], startArguments: readonly string[] = []) {
    this.dir = dir;
    this.#entries = entries;
    this.#startArguments = startArguments;
  }

  /**
   * Creates the cluster if needed, starts any stopped nodes, and waits until a leader is serving and all started nodes
   * respond.
   */
  static async up(options: DevOptions = {}): Promise<DevCluster> {
    const dir = resolve(options.dir ?? DEFAULT_DEV_DIR);
    const found = readState(dir);
    if (found !== undefined && options.nodes !== undefined && options.nodes !== found.length) {
      throw usageError(
        `${dir} holds a cluster of ${found.length} nodes: use another directory, or remove it`,
      );
    }
    const { isEncrypted = false, nodes = 3 } = options;
    const entries = found ?? (await createNodes({ dir, names: numberedNames(nodes), isEncrypted }));
    const cluster = new DevCluster(dir, entries, options.startArguments);
    if (isEncrypted && cluster.keyFile === undefined)
      throw usageError(`${dir} holds an unencrypted cluster: use another directory, or remove it`);
    if (options.isTraced === true) cluster.startTracing();
    if (options.hasEtcdApi === true) await cluster.enableEtcdApi();
    const stopped = cluster.list().filter(({ state }) => state === "stopped");
    for (const { id } of stopped) cluster.start(id);
    await cluster.waitForLeader();
    // A leader can be elected before the last node is listening.
    await Promise.all(stopped.map(({ id }) => cluster.waitForAnswer(id)));
    if (cluster.etcdUrls().length > 0) await cluster.#waitForRevision();
    return cluster;
  }

  /** Creates a cluster without starting its nodes. */
  static async create(options: NewCluster): Promise<DevCluster> {
    return new DevCluster(options.dir, await createNodes(options));
  }

  static exists(dir: string): boolean {
    return readState(resolve(dir)) !== undefined;
  }

  /** Opens the cluster that `up` created in `dir`. */
  static open(options: Pick<DevOptions, "dir" | "startArguments"> = {}): DevCluster {
    const dir = resolve(options.dir ?? DEFAULT_DEV_DIR);
    const entries = readState(dir);
    if (entries === undefined) throw new Error(`there is no cluster in ${dir}: start one with kvadm dev up`);
    return new DevCluster(dir, entries, options.startArguments);
  }

  /** Adds and starts a node. It is promoted to voter once it has caught up. */
  async join(id: string): Promise<void> {
    const [entry] = await newEntries(this.dir, [id]);
    if (entry === undefined) return;
    const file = join(this.dir, `${id}.join`);
    const key = this.keyFile === undefined ? [] : ["--key-file", this.keyFile];
    const where = ["--endpoints", this.endpoints().join(","), "--timeout", `${READY_MS}ms`, ...key];
    await runToEnd("kvadm", ["member", "add", id, entry.endpoint, "--file", file, ...where]);
    await runToEnd("kvd", ["init", "--join", file, "--data-dir", entry.dir]);
    const etcdPorts = this.etcdUrls().length > 0 ? await freePorts(1, "tcp") : [];
    this.#entries = [
      ...this.#entries,
      { ...entry, ...(etcdPorts[0] && { etcd: `${HOST}:${etcdPorts[0]}` }) },
    ];
    this.start(id);
  }

  /** The path of the admin's key. Undefined for an unencrypted cluster. */
  get keyFile(): string | undefined {
    const path = join(this.dir, SECRETS_DIRECTORY, "admin.key");
    return existsSync(path) ? path : undefined;
  }

  /** Paths to the CA certificate and to the admin's certificate and key. Undefined if TLS is disabled. */
  get certificateFiles(): { readonly authority: string; readonly admin: string } | undefined {
    const authority = join(this.dir, SECRETS_DIRECTORY, "ca.crt");
    return existsSync(authority)
      ? { authority, admin: join(this.dir, SECRETS_DIRECTORY, "admin.pem") }
      : undefined;
  }

  /** Assigns each node an etcd listener port. Running nodes are stopped, because the change requires a restart. */
  async enableEtcdApi(): Promise<void> {
    if (this.etcdUrls().length > 0) return;
    await this.down();
    const ports = await freePorts(this.#entries.length, "tcp");
    this.#entries = this.#entries.map((entry, index) => ({ ...entry, etcd: `${HOST}:${ports[index]}` }));
    writeState(this.dir, this.#entries);
  }

  /** The URL of every node's etcd listener, such as `http://127.0.0.1:2379`. Empty if the cluster has no etcd listeners. */
  etcdUrls(): readonly string[] {
    const scheme = this.certificateFiles === undefined ? "http" : "https";
    return this.#entries.flatMap(({ etcd }) => (etcd === undefined ? [] : [`${scheme}://${etcd}`]));
  }

  /** While this directory exists, each node that starts appends its trace to `NAME.jsonl` in it. */
  get traceDir(): string {
    return join(this.dir, "traces");
  }

  startTracing(): void {
    if (existsSync(this.traceDir)) return;
    if (this.pids().length > 0)
      throw usageError("nodes are running without a trace: stop them first with kvadm dev down");
    makeDirectories(this.traceDir);
  }

  /** `HOST:PORT` of every node. */
  endpoints(): readonly string[] {
    return this.#entries.map((entry) => entry.endpoint);
  }

  /** Each node's HTTP API URL, such as `http://127.0.0.1:7480`. */
  urls(): readonly string[] {
    return this.#entries.map((entry) => `http://${entry.http}`);
  }

  addresses(): readonly Address[] {
    return this.#entries.map((entry) => addressOf(entry));
  }

  /** Client options for connecting to this cluster. */
  get access(): Pick<ClientOptions, "endpoints" | "keyFile"> {
    const { keyFile } = this;
    return { endpoints: this.addresses(), ...(keyFile !== undefined && { keyFile }) };
  }

  /** The PIDs of running and paused nodes. */
  pids(): readonly number[] {
    return this.list().flatMap(({ pid }) => (pid === undefined ? [] : [pid]));
  }

  /** The current state of each node, sorted by name. */
  list(): readonly DevNode[] {
    return this.#entries.map(({ id, endpoint, http, dir, log, process }) => {
      const state = stateOf(process);
      const pid = state === "stopped" ? undefined : process?.pid;
      return { id, pid, endpoint, url: `http://${http}`, dir, log, state };
    });
  }

  /** Sends SIGKILL and waits for the process to exit. */
  async kill(id: string): Promise<void> {
    this.#signal(id, "SIGKILL");
    await this.#untilStopped([id], STOP_MS);
  }

  /** Sends SIGSTOP. */
  pause(id: string): void {
    this.#signal(id, "SIGSTOP");
  }

  /** Sends SIGCONT. */
  resume(id: string): void {
    this.#signal(id, "SIGCONT");
  }

  resumeAll(): void {
    for (const { process } of this.#entries) signalProcess(process, "SIGCONT");
  }

  /** Starts a stopped node without waiting for it. */
  start(id: string): void {
    whileLocked(this.dir, () => this.#startLocked(id));
  }

  #startLocked(id: string): void {
    // Another command may have started nodes since this one read the file.
    const latest = new Map(readState(this.dir)?.map((entry) => [entry.id, entry]));
    this.#entries = this.#entries.map((entry) => latest.get(entry.id) ?? entry);
    const entry = this.#entry(id);
    if (stateOf(entry.process) !== "stopped") throw new Error(`${id} is already running`);
    const own = ["--data-dir", entry.dir, "--listen", entry.endpoint, "--security", "auto"];
    if (existsSync(this.traceDir)) own.push("--trace", join(this.traceDir, `${id}.jsonl`));
    if (entry.etcd !== undefined) own.push("--etcd-listen", entry.etcd);
    // Developers try their clients' logins here, and have no data to protect.
    if (entry.etcd !== undefined && !this.#startArguments.includes("--etcd-partial-auth"))
      own.push("--etcd-partial-auth", "on");
    const args = ["start", ...own, "--http-listen", entry.http, ...this.#startArguments];
    const process = startDaemon(args, entry.log);
    this.#entries = this.#entries.map((other) => (other.id === id ? { ...entry, process } : other));
    writeState(this.dir, this.#entries);
  }

  /** Stops the node as a service manager would, and waits for the process to exit. */
  async stop(id: string): Promise<void> {
    await this.#stop([id]);
  }

  /** Gracefully stops the node if it is running, restarts it, and waits until it responds. */
  async restart(id: string): Promise<void> {
    await this.#stop([id]);
    this.start(id);
    await this.waitForAnswer(id);
  }

  /** Stops every node with SIGTERM, followed by SIGKILL after ten seconds. The data is kept. */
  async down(): Promise<void> {
    await this.#stop(this.#entries.map((entry) => entry.id));
  }

  /** Resolves once a leader is serving. Rejects if a node exits or the timeout expires. */
  async waitForLeader(timeoutMs = READY_MS): Promise<void> {
    await this.#withClient((client) =>
      this.#unlessEnded(client.get("kvd-dev-ready", { timeoutMs }).then(() => undefined)),
    );
  }

  /** Waits until the node responds, with or without a quorum. */
  async waitForAnswer(id: string, timeoutMs = READY_MS): Promise<void> {
    const address = addressOf(this.#entry(id));
    await this.#withClient((client) =>
      this.#unlessEnded(
        client.ping(address, { timeoutMs }).then(() => undefined),
        [id],
      ),
    );
  }

  /** The etcd listeners are about to consume revision 1. Doing so here ensures that the next write gets revision 2. */
  async #waitForRevision(): Promise<void> {
    await this.#withClient((client) => client.advanceRevision(1, { timeoutMs: READY_MS }));
  }

  async #withClient<T>(use: (client: Client) => Promise<T>): Promise<T> {
    await using client = await openClient(this.access);
    try {
      return await use(client);
    } catch (error) {
      if (!(error instanceof KvdError)) throw error;
      throw new Error(`the cluster in ${this.dir} is not ready: ${error.message}`, { cause: error });
    }
  }

  /** Waits for `ready`. If a required node exits first, rejects with the last line of its log. */
  async #unlessEnded(ready: Promise<void>, ids?: readonly string[]): Promise<void> {
    let isReady = false;
    const settled = ready.finally(() => {
      isReady = true;
    });
    settled.catch(() => undefined);
    const watched = ids ?? this.list().flatMap(({ id, state }) => (state === "stopped" ? [] : [id]));
    while (!isReady) {
      const ended = this.list().find((node) => watched.includes(node.id) && node.state === "stopped");
      if (ended !== undefined)
        throw new Error(`${ended.id} ended: ${lastLine(ended.log)} (see ${ended.log})`);
      await Promise.race([settled, pause(POLL_MS)]);
    }
    await settled;
  }

  async #stop(ids: readonly string[]): Promise<void> {
    const chosen = ids.map((id) => this.#entry(id));
    for (const { process } of chosen) {
      signalProcess(process, "SIGTERM");
      signalProcess(process, "SIGCONT");
    }
    if (await this.#areStopped(ids, STOP_MS)) return;
    for (const { process } of chosen) signalProcess(process, "SIGKILL");
    await this.#untilStopped(ids, STOP_MS);
  }

  async #untilStopped(ids: readonly string[], timeoutMs: number): Promise<void> {
    if (!(await this.#areStopped(ids, timeoutMs))) throw new Error(`${ids.join(", ")} did not stop`);
  }

  async #areStopped(ids: readonly string[], timeoutMs: number): Promise<boolean> {
    for await (const _ of ticks({ everyMs: POLL_MS, forMs: timeoutMs }))
      if (ids.every((id) => stateOf(this.#entry(id).process) === "stopped")) return true;
    return false;
  }

  #signal(id: string, signal: NodeJS.Signals): void {
    if (!signalProcess(this.#entry(id).process, signal)) throw new Error(`${id} is not running`);
  }

  #entry(id: string): NodeEntry {
    const entry = this.#entries.find((candidate) => candidate.id === id);
    if (entry !== undefined) return entry;
    const names = this.#entries.map((candidate) => candidate.id).join(", ");
    throw usageError(`there is no node '${id}' in ${this.dir}; the nodes are ${names}`);
  }
}

export function numberedNames(count: number): readonly string[] {
  return Array.from({ length: count }, (_, index) => `n${index + 1}`);
}

async function createNodes(options: NewCluster): Promise<readonly NodeEntry[]> {
  const { dir, names, advertised, isEncrypted = false, run = runToEnd } = options;
  makeDirectories(dir);
  refuseForeign(dir);
  const entries = await newEntries(dir, names);
  const members = entries.map(({ id, endpoint }, index) => `${id}=${advertised?.[index] ?? endpoint}`);
  const [file, secrets] = [join(dir, CLUSTER_FILE), join(dir, SECRETS_DIRECTORY)];
  const madeOf = (id: string): readonly string[] =>
    isEncrypted ? [join(secrets, `${id}.node`)] : ["--cluster", file, "--node", id];
  await run("kvadm", [
    "cluster",
    "new",
    ...members,
    ...(isEncrypted ? ["--out", secrets] : ["--file", file]),
  ]);
  await Promise.all(
    entries.map((entry) => run("kvd", ["init", ...madeOf(entry.id), "--data-dir", entry.dir])),
  );
  writeState(dir, entries);
  return entries;
}

async function newEntries(dir: string, names: readonly string[]): Promise<readonly NodeEntry[]> {
  const ports = await freePorts(names.length);
  const httpPorts = await freePorts(names.length, "tcp");
  return names.map((id, index): NodeEntry => {
    const endpoint = `${HOST}:${ports[index]}`;
    const http = `${HOST}:${httpPorts[index]}`;
    return { id, endpoint, http, dir: join(dir, id), log: join(dir, `${id}.log`), process: undefined };
  });
}

function addressOf(entry: NodeEntry): Address {
  const address = parseEndpoint(entry.endpoint);
  if (address === undefined) throw new Error(`'${entry.endpoint}' is not HOST:PORT`);
  return address;
}

function lastLine(path: string): string {
  try {
    return readFileSync(path, "utf8").trimEnd().split("\n").at(-1) ?? "";
  } catch {
    return "no log was written";
  }
}
