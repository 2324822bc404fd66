import { cpSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, openClient } from "../../../src/client/open.ts";
import { slot } from "../../../src/core/base/ids.ts";
import type { Address } from "../../../src/core/base/seams.ts";
import { parseEndpoint } from "../../../src/core/base/text/endpoint-text.ts";
import type { NodeStatus } from "../../../src/core/wire/status-messages.ts";
import type { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { NodeCaller } from "../../framework/clusters/node-caller.ts";
import { Backups } from "../../framework/clusters/packaged-cluster.ts";
import { SteadyCalls } from "../../framework/clusters/steady-calls.ts";
import type { Faults } from "../../framework/long-check.ts";
import { Daemon, type DaemonOptions, type Ending } from "./daemon.ts";
import { Deviation } from "./fault.ts";
import { Load } from "./load.ts";
import { Witness } from "./witness.ts";

/** A long time-out, because the machine may be busy with many other things. */
export const TIMEOUT_MS = 180_000;
const POLL_MS = 50;
/** A log so short that no lost state can be rebuilt from it. */
const SETTINGS = ["--tail-slots", "20"];
/**
 * A node that finds damage while it runs ends, and repairs it at its next start. It may do so this many
 * times.
 */
const RESTARTS_MAX = 3;

interface Member {
  readonly name: string;
  readonly dir: string;
  readonly endpoint: string;
  readonly address: Address;
  /** The flags that open its etcd listener, if it has one. */
  readonly etcdFlags: readonly string[];
  daemon: Daemon | undefined;
}

export interface Victim {
  readonly name: string;
  readonly dir: string;
  /** A copy of `dir` as it was when the node was killed. */
  readonly saved: string;
}

/** Three daemons under writes. One at a time gets a fault of its disk. */
export class Bench {
  readonly directory: string;
  readonly random: SeededRandom;
  readonly client: Client;
  readonly load: Load;
  readonly calls: SteadyCalls;
  /** It has made the nodes, but does not run them. */
  readonly cluster: DevCluster;
  readonly #backups: Backups;
  readonly #members: readonly Member[];

  private constructor(cluster: DevCluster, random: SeededRandom, members: readonly Member[], client: Client) {
    this.directory = dirname(cluster.dir);
    this.cluster = cluster;
    this.calls = new SteadyCalls(cluster);
    this.#backups = new Backups(cluster);
    this.random = random;
    this.client = client;
    this.#members = members;
    this.load = new Load(client, random);
  }

  /** Resolves when all nodes have the keys in their states, and only a tail in their logs. */
  static async open(directory: string, random: SeededRandom, isPlain: boolean): Promise<Bench> {
    const cluster = await DevCluster.create({
      dir: join(directory, "nodes"),
      names: ["n1", "n2", "n3"],
      isEncrypted: !isPlain,
    });
    if (!isPlain) await cluster.enableEtcdApi();
    const members = cluster.list().map(({ id: name, dir, endpoint }, index): Member => {
      const address = parseEndpoint(endpoint);
      if (address === undefined) throw new Error(`'${endpoint}' is no endpoint`);
      const url = cluster.etcdUrls()[index];
      const etcdFlags = url === undefined ? [] : ["--etcd-listen", new URL(url).host];
      return { name, dir, endpoint, address, etcdFlags, daemon: undefined };
    });
    const client = await openClient(cluster.access);
    const bench = new Bench(cluster, random, members, client);
    try {
      await bench.#begin();
    } catch (error) {
      await bench.close();
      throw error;
    }
    return bench;
  }

  /** Ends the writes, and checks the backups. */
  async finish(): Promise<Faults> {
    await this.#hold();
    return this.#backups.finish();
  }

  async close(): Promise<void> {
    await this.#backups.kill();
    await this.#hold().catch(() => undefined);
    this.client.close();
    for (const { daemon } of this.#members) await daemon?.kill();
  }

  start(name: string, options: Partial<DaemonOptions> = {}): Daemon {
    const member = this.member(name);
    const { dir, endpoint } = member;
    const extra = [...SETTINGS, ...member.etcdFlags, ...(options.extra ?? [])];
    member.daemon = new Daemon({ dir, endpoint, ...options, extra });
    return member.daemon;
  }

  async stop(name: string): Promise<void> {
    await this.member(name).daemon?.stop();
  }

  async kill(name: string): Promise<void> {
    await this.member(name).daemon?.kill();
  }

  member(name: string): Member {
    const member = this.#members.find((one) => one.name === name);
    if (member === undefined) throw new Error(`there is no ${name}`);
    return member;
  }

  daemon(name: string): Daemon {
    const { daemon } = this.member(name);
    if (daemon === undefined) throw new Error(`${name} was never started`);
    return daemon;
  }

  async status(name: string): Promise<NodeStatus | undefined> {
    return this.client.status(this.member(name).address, { timeoutMs: 2000 }).catch(() => undefined);
  }

  async leader(): Promise<string> {
    let leader = "";
    await this.until("somebody leads", async () => {
      for (const { name } of this.#members) {
        if ((await this.status(name))?.serving === true) leader = name;
      }
      return leader !== "";
    });
    return leader;
  }

  /** A node that does not lead. */
  async follower(): Promise<string> {
    const leader = await this.leader();
    return this.random.pick(this.#members.filter(({ name }) => name !== leader)).name;
  }

  async handOverTo(name: string): Promise<void> {
    await this.until(`${name} leads`, async () => {
      if ((await this.status(name))?.serving === true) return true;
      await this.client.operator.handOver(name, { timeoutMs: 5000 }).catch(() => undefined);
      return false;
    });
  }

  async until(what: string, holds: () => Promise<boolean> | boolean, timeoutMs = TIMEOUT_MS): Promise<void> {
    const endMs = performance.now() + timeoutMs;
    while (!(await holds())) {
      if (performance.now() > endMs) throw new Deviation(`timed out: ${what}`);
      await sleep(POLL_MS);
    }
  }

  /**
   * Kills a follower, and saves its directory. Neither copy is in use until the follower is started again.
   */
  async victim(): Promise<Victim> {
    return this.victimNamed(await this.follower());
  }

  async victimNamed(name: string): Promise<Victim> {
    await this.kill(name);
    const { dir } = this.member(name);
    const saved = `${dir}.saved`;
    this.copy(dir, saved);
    return { name, dir, saved };
  }

  /** A member other than `name`. */
  other(name: string): string {
    return this.random.pick(this.#members.filter((one) => one.name !== name)).name;
  }

  /** The status of a node that belongs to another cluster by now, and does not answer clients of this one. */
  async foreignStatus(name: string, foreign: DevCluster): Promise<NodeStatus | undefined> {
    const { address } = this.member(name);
    const client = await openClient({ ...foreign.access, endpoints: [address] });
    try {
      return await client.status(address, { timeoutMs: 2000 }).catch(() => undefined);
    } finally {
      client.close();
    }
  }

  /** Whether this node itself answers a linearizable read. */
  async answersReads(name: string): Promise<boolean> {
    const caller = await this.#caller(name);
    try {
      await caller.get("base/0000", 2000);
      return true;
    } catch {
      return false;
    } finally {
      caller.close();
    }
  }

  /** Copies a directory. Anything that was at `to` is removed. */
  copy(from: string, to: string): void {
    rmSync(to, { recursive: true, force: true });
    cpSync(from, to, { recursive: true });
  }

  /** Checks that the node ends with this status, and that its last line matches. Returns both. */
  async ends(daemon: Daemon, status: number, line: RegExp): Promise<string> {
    const ending = await daemon.endingWithin(TIMEOUT_MS);
    if (ending === undefined) throw new Deviation(`it runs on: ${lastLine(daemon.text)}`);
    const said = lastLine(ending.text);
    if (ending.status !== status)
      throw new Deviation(`it ended with ${ending.status ?? ending.signal}: ${said}`);
    if (!line.test(said)) throw new Deviation(`it does not say ${line}: ${said}`);
    return `exit ${status}: ${said.slice(0, 100)}`;
  }

  /**
   * Waits until a started node serves the same data as the others, or exits. A wrong answer meanwhile is a deviation.
   */
  async outcome(name: string): Promise<Ending | "equal"> {
    const witness = Witness.start(await this.#caller(name), this.load, this.random);
    try {
      for (let restarts = 0; ; restarts++) {
        const ending = await this.#untilEqual(name);
        if (witness.wrong !== undefined) throw new Deviation(witness.wrong);
        if (ending === undefined) return "equal";
        if (!isMending(ending) || restarts === RESTARTS_MAX) return ending;
        this.start(name);
      }
    } finally {
      await witness.close();
    }
  }

  /**
   * Waits for `work`, which needs this node. If the node ends meanwhile because it found damage, it is
   * started again, as a service manager does. Returns how often that happened.
   */
  async restartsDuring(name: string, work: Promise<void>): Promise<number> {
    work.catch(() => undefined);
    for (let restarts = 0; ; restarts++) {
      const ending = await Promise.race([
        work.then(() => undefined),
        this.daemon(name).endingWithin(TIMEOUT_MS),
      ]);
      if (ending === undefined) return work.then(() => restarts);
      if (!isMending(ending) || restarts === RESTARTS_MAX) throw new Deviation(endingText(ending));
      this.start(name);
    }
  }

  /** Checks that the node comes back by itself. `says` must match its log. */
  async returns(name: string, says?: RegExp): Promise<string> {
    const outcome = await this.outcome(name);
    if (outcome !== "equal") throw new Deviation(endingText(outcome));
    const { text } = this.daemon(name);
    if (says === undefined) return "equal to the others";
    const [found] = says.exec(text) ?? [];
    if (found === undefined) throw new Deviation(`its log does not say ${says}`);
    return `${found}; equal to the others`;
  }

  /**
   * Resolves to undefined once the node has the same data as the others, or to how it ended if it did so
   * before.
   */
  async #untilEqual(name: string): Promise<Ending | undefined> {
    const daemon = this.daemon(name);
    const goal = Math.max(...(await this.#statuses()).map((status) => status?.applied ?? 0));
    let last: NodeStatus | undefined;
    try {
      await this.until("it catches up", async () => {
        if (!daemon.isRunning) return true;
        last = await this.status(name);
        return last !== undefined && last.applied >= goal && last.damaged === 0 && last.alarms.length === 0;
      });
    } catch (error) {
      throw error instanceof Deviation ? new Deviation(`${error.message}: ${standing(last)}`) : error;
    }
    if (!daemon.isRunning) return daemon.endingWithin(TIMEOUT_MS);
    await this.#hold();
    const difference = await this.#difference();
    this.load.begin();
    this.calls.begin();
    if (!daemon.isRunning) return daemon.endingWithin(TIMEOUT_MS);
    if (difference !== undefined) throw new Deviation(difference);
    return undefined;
  }

  async #begin(): Promise<void> {
    for (const { name } of this.#members) this.start(name);
    await this.leader();
    await this.load.writeBase();
    await this.#backups.start();
    const { applied } = await this.client.status(this.member(await this.leader()).address, {
      timeoutMs: TIMEOUT_MS,
    });
    this.load.begin();
    this.calls.begin();
    await this.until("the keys are flushed, and the logs are cut", async () => {
      const all = await this.#statuses();
      return all.every(
        (status) => status !== undefined && status.firstKept > 1 && status.stateDurable >= applied,
      );
    });
  }

  async #hold(): Promise<void> {
    await Promise.all([this.load.hold(), this.calls.hold()]);
  }

  #caller(name: string): Promise<NodeCaller> {
    return NodeCaller.open(this.member(name).address, this.cluster.keyFile);
  }

  #statuses(): Promise<readonly (NodeStatus | undefined)[]> {
    return Promise.all(this.#members.map(({ name }) => this.status(name)));
  }

  /** Compares the idle running nodes with each other and with the writes. Returns a difference, if any. */
  async #difference(): Promise<string | undefined> {
    const running = this.#members.filter(({ daemon }) => daemon?.isRunning === true);
    let all: NodeStatus[] = [];
    await this.until("all have applied the same", async () => {
      all = (await this.#statuses()).flatMap((status) => (status === undefined ? [] : [status]));
      const isSame = all.every(({ applied, chosen }) => applied === all[0]?.applied && applied === chosen);
      return (all.length === running.length && isSame) || running.some(({ daemon }) => !daemon?.isRunning);
    });
    const essences = all.map(
      ({ applied, revision, keys, digest }) => `${applied} ${revision} ${keys} ${digest}`,
    );
    if (new Set(essences).size > 1) return `they differ: ${essences.join("; ")}`;
    const contents = new Set<string>();
    for (const { name, daemon } of running) {
      const caller = await this.#caller(name);
      try {
        // A node that exits on reading damaged data never answers.
        const ending = daemon?.endingWithin(TIMEOUT_MS).then(() => undefined);
        const records = await Promise.race([caller.allRecords(slot(0), TIMEOUT_MS), ending]);
        if (records === undefined) throw new Deviation(`${name} does not tell what it has`);
        const texts = [...records].map(([key, { record }]) => [key, textOf(record)] as const);
        const fault = this.load.faultIn(new Map(texts));
        if (fault !== undefined) return `${name}: ${fault}`;
        contents.add(
          JSON.stringify([...records].map(([key, { record }]) => [key, record?.modRevision, textOf(record)])),
        );
      } catch (error) {
        if (daemon?.isRunning !== true) return undefined;
        throw error;
      } finally {
        caller.close();
      }
    }
    return contents.size > 1 ? "their contents differ" : undefined;
  }
}

/** Whether the node ended because it found damage while it ran. Its next start repairs that. */
function isMending({ signal, text }: Ending): boolean {
  return signal === "SIGKILL" && /rebuilt at the next start/.test(text);
}

function endingText({ status, signal, text }: Ending): string {
  return `it ended with ${status ?? signal}: ${lastLine(text)}`;
}

function textOf(record: { readonly value: Uint8Array } | undefined): string {
  return record === undefined ? "" : Buffer.from(record.value).toString();
}

/** LMDB's own thread may print a line after the node's last one. */
export function lastLine(text: string): string {
  return (
    text
      .trimEnd()
      .split("\n")
      .findLast((line) => !line.startsWith("mdb_")) ?? ""
  );
}

function standing(status: NodeStatus | undefined): string {
  if (status === undefined) return "it does not answer";
  const { applied, chosen, damaged, alarms } = status;
  return `applied ${applied} of ${chosen}, ${damaged} damaged, alarms: ${alarms.join("; ")}`;
}
