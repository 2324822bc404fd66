import type { ChildProcess } from "node:child_process";
import { closeSync, openSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePorts } from "../../../src/tools/dev/ports.ts";
import { endpointsAt } from "../machines/network.ts";
import { type CommandLine, endChild, isInstalled, outputOf, startChild } from "../processes/processes.ts";

const START_MS_MAX = 120_000;
const POLL_MS = 50;

export interface EtcdOptions {
  /** An existing directory for the members' data and logs. */
  readonly dir: string;
  /** By default one. */
  readonly members?: number;
  /** `HOST:PORT` of each member, for clients. By default they get free ports. */
  readonly endpoints?: readonly string[];
  /** By default the etcd on the PATH. */
  readonly program?: string;
  readonly tls?: {
    /** If given, each client needs a certificate from the authority in this file. */
    readonly authority?: string;
    /** The file with a member's certificate and key: one for all members, or one for each. */
    readonly own: string | readonly string[];
  };
  readonly flags?: readonly string[];
}

/** A real etcd, 3.4 or later, for tests and benches. Its members are numbered from 0, and end with this process. */
export class EtcdCluster {
  readonly endpoints: readonly string[];
  readonly urls: readonly string[];
  readonly #options: EtcdOptions;
  readonly #peerUrls: readonly string[];
  /** These answer /health and /metrics without a certificate or a password. */
  readonly healthUrls: readonly string[];
  readonly #running = new Map<number, ChildProcess>();

  private constructor(options: EtcdOptions, clients: Addresses, peers: Addresses, health: Addresses) {
    this.#options = options;
    this.endpoints = clients;
    const scheme = options.tls ? "https" : "http";
    this.urls = clients.map((address) => `${scheme}://${address}`);
    this.#peerUrls = peers.map((address) => `${scheme}://${address}`);
    this.healthUrls = health.map((address) => `http://${address}`);
  }

  /** Chooses the addresses, and starts nothing. */
  static async plan(options: EtcdOptions): Promise<EtcdCluster> {
    const { endpoints, members = endpoints?.length ?? 1 } = options;
    const clients = endpoints ?? endpointsAt(await freePorts(members, "tcp"));
    const onSameHosts = async () => {
      const ports = await freePorts(clients.length, "tcp");
      return clients.map((address, member) => address.replace(/\d+$/, `${ports[member]}`));
    };
    return new EtcdCluster(options, clients, await onSameHosts(), await onSameHosts());
  }

  static async up(options: EtcdOptions): Promise<EtcdCluster> {
    const cluster = await EtcdCluster.plan(options);
    await cluster.startAll();
    return cluster;
  }

  /** For a caller that runs the members itself. */
  get commands(): readonly CommandLine[] {
    const { program = "etcd", tls, flags = [] } = this.#options;
    const ownOf = (member: number) => (typeof tls?.own === "string" ? tls.own : tls?.own[member]);
    return this.urls.map((url, member) => [
      program,
      ...this.#identity(member),
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      `--listen-peer-urls=${this.#peerUrls[member]}`,
      `--listen-metrics-urls=${this.healthUrls[member]}`,
      ...(tls ? [`--cert-file=${ownOf(member)}`, `--key-file=${ownOf(member)}`, "--peer-auto-tls"] : []),
      ...(tls?.authority ? [`--trusted-ca-file=${tls.authority}`, "--client-cert-auth"] : []),
      "--logger=zap",
      "--log-level=error",
      ...flags,
    ]);
  }

  dataDir(member: number): string {
    return join(this.#options.dir, `etcd-${member}`);
  }

  /** Replaces the data of all members, which must be stopped, by a snapshot. */
  async restore(file: string, flags: readonly string[] = []): Promise<void> {
    const tool = isInstalled("etcdutl") ? "etcdutl" : "etcdctl";
    for (const member of this.urls.keys()) {
      rmSync(this.dataDir(member), { recursive: true, force: true });
      await outputOf([tool, "snapshot", "restore", file, ...this.#identity(member), ...flags]);
    }
  }

  /** Returns at once. */
  start(member: number): void {
    const log = openSync(this.#logOf(member), "a");
    this.#running.set(
      member,
      startChild(this.commands[member] as CommandLine, { stdio: ["ignore", log, log] }),
    );
    closeSync(log);
  }

  /** Returns when all members serve. If one does not, all are stopped again. */
  async startAll(): Promise<void> {
    for (const member of this.urls.keys()) this.start(member);
    await this.untilServing().catch(async (error: unknown) => {
      await this.down();
      throw error;
    });
  }

  /** Rejects with the end of a member's log if that member ends, or does not become healthy. */
  async untilServing(): Promise<void> {
    const signal = AbortSignal.timeout(START_MS_MAX);
    for (const [member, child] of this.#running) {
      while (!(await fetch(`${this.healthUrls[member]}/health`, { signal }).catch(() => undefined))?.ok) {
        if (signal.aborted || child.exitCode !== null)
          throw new Error(`etcd does not serve: ${readFileSync(this.#logOf(member), "utf8").slice(-2000)}`);
        await sleep(POLL_MS);
      }
    }
  }

  pid(member: number): number | undefined {
    return this.#running.get(member)?.pid;
  }

  signal(member: number, signal: NodeJS.Signals): void {
    this.#running.get(member)?.kill(signal);
  }

  /** Returns when the member has ended. */
  async kill(member: number, signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    const child = this.#running.get(member);
    this.#running.delete(member);
    if (child !== undefined) await endChild(child, signal);
  }

  /** The data stay. */
  async down(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((member) => this.kill(member)));
  }

  #identity(member: number): readonly string[] {
    return [
      `--name=n${member}`,
      `--data-dir=${this.dataDir(member)}`,
      `--initial-advertise-peer-urls=${this.#peerUrls[member]}`,
      `--initial-cluster=${this.#peerUrls.map((url, other) => `n${other}=${url}`).join()}`,
    ];
  }

  #logOf(member: number): string {
    return `${this.dataDir(member)}.log`;
  }
}

type Addresses = readonly string[];
