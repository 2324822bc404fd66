import { mkdtemp, readdir, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { present, unreachable } from "../../core/base/assert.ts";
import type { Address } from "../../core/base/seams.ts";
import { Endpoint } from "../../core/transport/endpoint.ts";
import { type Answer, type ChiWorld, HAND_OVER_MS, TIMEOUT_MS } from "../../lab/chi/chi-world.ts";
import { leaderAmong } from "../../lab/chi/leader-among.ts";
import { NodeCaller } from "../../lab/chi/node-caller.ts";
import { cutPairs } from "../../lab/chi/partition.ts";
import type { NodeAction, Question } from "../../lab/chi/script.ts";
import type { ScriptEvent } from "../../lab/chi/step-events.ts";
import {
  type EventLine,
  encodeTraceLine,
  type HeaderLine,
  TRACE_VERSION,
} from "../../node/recorder/trace-line.ts";
import { SystemClock } from "../../system/io/system-clock.ts";
import { SystemCrypto } from "../../system/io/system-crypto.ts";
import { SystemRandom } from "../../system/io/system-random.ts";
import { pause, SystemTimers } from "../../system/io/system-timers.ts";
import { openUdpNetwork } from "../../system/io/udp-network.ts";
import { DevCluster } from "../../tools/dev/cluster.ts";
import { UdpRelay } from "../../tools/dev/udp-relay.ts";
import { WRITER } from "./lab-recorder.ts";

/** A running node reports its status within this time, even on a busy machine. */
const STATUS_MS = 1_000;
/** A node writes its trace every 100 ms. */
const TRACE_DELAY_MS = 150;

/** A cluster of real processes in a temporary directory. A relay between them injects partitions. */
export class ChiCluster implements ChiWorld {
  readonly #members: readonly string[];
  readonly #cluster: DevCluster;
  readonly #relay: UdpRelay;
  readonly #beganMs = Date.now();
  readonly #events: EventLine[] = [];
  #closing: Promise<void> | undefined;

  private constructor(members: readonly string[], cluster: DevCluster, relay: UdpRelay) {
    this.#members = members;
    this.#cluster = cluster;
    this.#relay = relay;
  }

  /** Creates and bootstraps the cluster, then stops all nodes. A node that the scenario never starts counts as down. */
  static async create(members: readonly string[], isTraced = false): Promise<ChiCluster> {
    const dir = await mkdtemp(join(tmpdir(), "kvd-chi-"));
    const relay = await UdpRelay.open(members);
    try {
      const cluster = await DevCluster.create({ dir, names: members, advertised: relay.advertised });
      relay.connect(cluster.addresses());
      await found(cluster);
      if (isTraced) cluster.startTracing();
      return new ChiCluster(members, cluster, relay);
    } catch (error) {
      relay.close();
      await rm(dir, { recursive: true, force: true });
      throw error;
    }
  }

  /** Waits until a started node responds, so that its load time does not affect the scenario. */
  async act(action: NodeAction, node: string): Promise<void> {
    switch (action) {
      case "start":
      case "recover":
        // A process that is started now would outlive this one.
        if (this.#closing !== undefined) throw new Error("interrupted");
        this.#cluster.start(node);
        return await this.#cluster.waitForAnswer(node).catch((error: unknown) => {
          // The node was stopped during cluster shutdown, and its log was deleted.
          throw this.#closing === undefined ? error : new Error("interrupted");
        });
      case "fail":
        await this.#cluster.kill(node);
        return this.record({ who: node, kind: "down", detail: "killed" });
      case "pause":
        return this.#cluster.pause(node);
      case "resume":
        return this.#cluster.resume(node);
      default:
        return unreachable(action);
    }
  }

  async partition(groups: readonly (readonly string[])[]): Promise<void> {
    this.#relay.cutOnly(cutPairs(this.#members, groups));
  }

  async heal(): Promise<void> {
    this.#relay.cutOnly([]);
  }

  wait(ms: number): Promise<void> {
    return pause(ms);
  }

  ask(question: Question): Promise<Answer> {
    return this.#call(question.node, (caller) => caller.ask(question, TIMEOUT_MS));
  }

  handOver(leader: string, node: string): Promise<void> {
    return this.#call(leader, (caller) => caller.handOver(node, HAND_OVER_MS));
  }

  async leader(): Promise<string | undefined> {
    const running = this.#cluster.list().filter(({ state }) => state === "running");
    const statuses = running.map(({ id }) => this.#call(id, (caller) => caller.status(STATUS_MS)));
    return leaderAmong(await Promise.all(statuses));
  }

  /** Appends an event to the script's trace at the current time. */
  record(event: ScriptEvent): void {
    this.#events.push({ type: "event", at: Date.now() - this.#beganMs, ...event });
  }

  /** The node and script traces, if tracing is enabled. Valid until `close`. */
  async traceFiles(): Promise<readonly string[]> {
    await pause(TRACE_DELAY_MS);
    const { dir, traceDir } = this.#cluster;
    const header: HeaderLine = {
      type: "trace",
      version: TRACE_VERSION,
      writer: WRITER,
      members: {},
      at: 0,
      wallMs: this.#beganMs,
    };
    const own = join(dir, "script.jsonl");
    await writeFile(own, [header, ...this.#events].map(encodeTraceLine).join(""));
    const files = [own];
    for (const name of await readdir(traceDir)) {
      // A node that was killed immediately has not even written its header.
      if ((await stat(join(traceDir, name))).size > 0) files.push(join(traceDir, name));
    }
    return files;
  }

  /** Stops all processes and removes all files. Idempotent. */
  close(): Promise<void> {
    this.#closing ??= this.#clear();
    return this.#closing;
  }

  async #clear(): Promise<void> {
    const left = this.#cluster.list().filter(({ state }) => state !== "stopped");
    await Promise.all(left.map(({ id }) => this.#cluster.kill(id)));
    this.#relay.close();
    await rm(this.#cluster.dir, { recursive: true, force: true });
  }

  async #call<T>(node: string, use: (caller: NodeCaller) => Promise<T>): Promise<T> {
    const caller = await openCaller(this.#addressOf(node));
    try {
      return await use(caller);
    } finally {
      caller.close();
    }
  }

  #addressOf(node: string): Address {
    return present(this.#cluster.addresses()[this.#members.indexOf(node)], "a script names only members");
  }
}

async function found(cluster: DevCluster): Promise<void> {
  const names = cluster.list().map(({ id }) => id);
  try {
    for (const name of names) cluster.start(name);
    await cluster.waitForLeader();
  } finally {
    await Promise.all(names.map((name) => cluster.kill(name)));
  }
}

async function openCaller(address: Address): Promise<NodeCaller> {
  return new NodeCaller(address, {
    network: await openUdpNetwork({ host: address.host, port: 0 }),
    openTransport: (options, deps) => new Endpoint(options, deps),
    clock: new SystemClock(),
    timers: new SystemTimers(),
    random: new SystemRandom(),
    crypto: new SystemCrypto(),
  });
}
