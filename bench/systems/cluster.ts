import type { ChildProcess } from "node:child_process";
import { closeSync, openSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { onClientHost, onHost } from "../../test/framework/machines/network.ts";
import { childrenOf } from "../../test/framework/processes/process-usage.ts";
import { type CommandLine, endChild, startChild } from "../../test/framework/processes/processes.ts";
import type { UsersLoad } from "../load/etcd-users.ts";
import type { Load } from "../load/load.ts";
import { Generator } from "./generator.ts";

const READY_MS = 120_000;
const POLL_MS = 20;
const FILL_MS_MAX = 3_600_000;

/** A prepared cluster of kvd or of a peer: how to run its processes and how to ask them. */
export interface System {
  readonly name: string;
  /** Holds all its files, and is removed with the cluster. */
  readonly directory: string;
  readonly servers: readonly CommandLine[];
  /** `HOST:PORT` of each server, for clients. */
  readonly endpoints: readonly string[];
  readonly generator: CommandLine;
  /** Whether the servers have child processes, which count as a part of them. */
  readonly hasChildren?: boolean;
  /** Rejects while the server neither leads nor follows a leader. */
  isLeader(server: number): Promise<boolean>;
  /** Whether a server has put off writes that it will do without a further request. */
  hasDeferredWork?(): Promise<boolean>;
  close?(): void;
}

/** The running servers of a system, and its load generator. Servers are numbered from 0. */
export class Cluster<S extends System = System> {
  readonly system: S;
  readonly generator: Generator;
  readonly #servers = new Map<number, ChildProcess>();
  /** The number of keys written so far, by value size. */
  readonly #filled = new Map<number, number>();

  private constructor(system: S) {
    this.system = system;
    this.generator = new Generator(onClientHost(system.generator), system.directory);
  }

  /** Starts all servers, and returns when they have a leader. */
  static async start<S extends System>(system: S): Promise<Cluster<S>> {
    const cluster = new Cluster(system);
    for (const server of system.servers.keys()) cluster.startServer(server);
    await cluster.leader();
    return cluster;
  }

  /** Throws, with the end of its log, when the server has ended by itself. */
  pid(server: number): number {
    const child = this.#servers.get(server) as ChildProcess;
    if (child.exitCode === null && child.signalCode === null) return child.pid as number;
    const last = this.outputOf(server).trimEnd().split("\n").slice(-10);
    throw new Error(`a server of ${this.system.name} ended. Its log ends with:\n${last.join("\n")}`);
  }

  /** All that the server has printed, over all of its starts. */
  outputOf(server: number): string {
    return readFileSync(this.#logOf(server), "utf8");
  }

  pids(): readonly number[] {
    return [...this.#servers.keys()].flatMap((server) => this.pidsOf(server));
  }

  /** All processes of a server. */
  pidsOf(server: number): readonly number[] {
    const pid = this.pid(server);
    return this.system.hasChildren ? [pid, ...childrenOf(pid)] : [pid];
  }

  startServer(server: number): void {
    const command = onHost(server, this.system.servers[server] as CommandLine);
    const log = openSync(this.#logOf(server), "a");
    this.#servers.set(
      server,
      startChild(command, { cwd: this.system.directory, stdio: ["ignore", log, log] }),
    );
    closeSync(log);
  }

  async killServer(server: number): Promise<void> {
    await endChild(this.#servers.get(server) as ChildProcess);
    this.#servers.delete(server);
  }

  /** Waits until one running server leads and the others follow, and returns the leader. */
  async leader(): Promise<number> {
    let leaders: readonly number[] = [];
    const isSettled = await this.waitFor(async () => {
      const running = [...this.#servers.keys()];
      const leads = await Promise.all(running.map((server) => this.system.isLeader(server)));
      leaders = running.filter((_, index) => leads[index]);
      return leaders.length === 1;
    }, READY_MS);
    if (!isSettled) throw new Error(`${this.system.name} had no leader after ${READY_MS / 1000} s`);
    return leaders[0] as number;
  }

  /** Returns a follower, or the only server. */
  async follower(): Promise<number> {
    return ((await this.leader()) + 1) % this.system.servers.length;
  }

  /** Polls until `holds` resolves to true, and returns whether it did in time. Rejects when a server ends. */
  async waitFor(holds: () => Promise<boolean>, limitMs: number): Promise<boolean> {
    for (const endMs = performance.now() + limitMs; performance.now() < endMs; await sleep(POLL_MS)) {
      this.pids();
      if (await holds().catch(() => false)) return true;
    }
    return false;
  }

  /** Writes the keys of the load once. */
  async fill(load: Load | UsersLoad["load"]): Promise<void> {
    if ((this.#filled.get(load.valueBytes) ?? 0) >= load.keys) return;
    this.generator.send("fill", { ...load, leader: this.system.endpoints[await this.leader()] as string });
    this.#filled.set(load.valueBytes, Number(await this.generator.read(FILL_MS_MAX)));
  }

  /** Kills all processes and removes their data. */
  async remove(): Promise<void> {
    this.system.close?.();
    await this.generator.stop();
    await Promise.all([...this.#servers.keys()].map((server) => this.killServer(server)));
    rmSync(this.system.directory, { recursive: true });
  }

  #logOf(server: number): string {
    return join(this.system.directory, `server-${server}.log`);
  }
}
