import { setTimeout as sleep } from "node:timers/promises";
import type { Address } from "../../../src/core/base/seams.ts";
import type { Way } from "../../framework/machines/relay.ts";
import { until } from "../../framework/until.ts";
import type { Rate } from "./closed-loop.ts";
import { PathNetwork } from "./network.ts";
import { WorkerHandle } from "./worker-handle.ts";

const NODES = [0, 1, 2];
const CLIENT = 3;
const HOSTS = ["n1", "n2", "n3", "client"];
const PORT = 7400;
/** Values of 64 KiB: a state of 8 MiB. */
const FILL_VALUES = 128;
const FILL_BYTES = FILL_VALUES * 65_536;
/** Existing links adapt to a changed path within this time, and a new link needs it to speed up. */
const SETTLE_MS = 6000;
const SETTLE_TCP_MS = 2000;
const TRANSFER_MS_MAX = 15_000;
const BULK_MS_MAX = 10_000;
const POLL_MS = 100;

/** The conditions of the paths between the nodes. The client's path is always good. */
export interface Path {
  readonly name: string;
  readonly way: Way;
  /** Drops all packets to one follower, or all packets from it. */
  readonly cut?: "to follower" | "from follower";
}

/** Puts with and without a concurrent snapshot. Over TCP, a second connection carries as many bytes. */
export interface Measurements {
  readonly puts: Rate;
  readonly mibPerSecond: number;
  readonly putsBeside: Rate;
}

export interface Cell {
  readonly kvd: Omit<Measurements, "mibPerSecond" | "putsBeside"> & Partial<Measurements>;
  /** Requests and answers of the size that puts have between a leader and one follower. */
  readonly tcp: Measurements | undefined;
}

/** Three nodes and a client at hosts of their own, whose interfaces have one MTU. */
export class PathCluster {
  readonly #network: PathNetwork;
  readonly #workers: readonly WorkerHandle[];

  private constructor(network: PathNetwork) {
    this.#network = network;
    this.#workers = HOSTS.map((_, host) => new WorkerHandle(network, host));
  }

  static async open(mtuBytes: number): Promise<PathCluster> {
    const network = await PathNetwork.open(HOSTS);
    network.setMtu(mtuBytes);
    const cluster = new PathCluster(network);
    const addresses: Address[] = NODES.map((node) => ({ host: network.addressOf(node), port: PORT }));
    await Promise.all(NODES.map((index) => cluster.#at(index).call("makeNode", { index, addresses })));
    await Promise.all(NODES.map((node) => cluster.#at(node).call("serveTcp", network.addressOf(node))));
    await cluster.#at(CLIENT).call("openClient", addresses);
    return cluster;
  }

  async measure(path: Path, seconds: number): Promise<Cell> {
    const leader = await this.#leader();
    const follower = (leader + 1) % NODES.length;
    const last = (leader + 2) % NODES.length;
    if (path.cut === undefined) await this.#leaveBehind(last);
    this.#shape(path.way);
    for (const other of [leader, last]) {
      if (path.cut === "to follower") this.#network.relay.set(other, follower, { loss: 1 });
      if (path.cut === "from follower") this.#network.relay.set(follower, other, { loss: 1 });
    }
    try {
      const client = this.#at(CLIENT);
      await client.call("startPuts", null);
      const puts = await this.#rate(client, SETTLE_MS, seconds);
      const beside = path.cut === undefined ? await this.#transfer(last, leader) : undefined;
      this.#shape({});
      await client.call("stopRequests", null);
      if (beside === undefined) return { kvd: { puts }, tcp: undefined };
      const goal = (await this.#at(leader).call("status", null)).applied;
      await until("all have caught up", async () => {
        const { applied } = await this.#at(last).call("status", null);
        return applied >= goal;
      });
      this.#shape(path.way);
      return { kvd: { puts, ...beside }, tcp: await this.#overTcp(seconds) };
    } finally {
      this.#shape({});
    }
  }

  /** Counts all IP packets, and the fragments among them. */
  count(): Promise<{ readonly packets: number; readonly fragments: number }> {
    return this.#network.relay.count();
  }

  async close(): Promise<void> {
    for (const worker of this.#workers) worker.end();
    await this.#network.close();
  }

  #at(host: number): WorkerHandle {
    return this.#workers[host] as WorkerHandle;
  }

  #shape(way: Way): void {
    for (const from of NODES) for (const to of NODES) this.#network.relay.set(from, to, way);
  }

  async #leader(): Promise<number> {
    let leader = -1;
    await until("a node leads", async () => {
      const all = await Promise.all(NODES.map((node) => this.#at(node).call("status", null)));
      leader = all.findIndex(({ isLeader }) => isLeader);
      return leader >= 0;
    });
    return leader;
  }

  /** Rewrites all values while the node is down, so that it needs a snapshot. */
  async #leaveBehind(node: number): Promise<void> {
    await this.#at(node).call("stopNode", null);
    await this.#at(CLIENT).call("fill", FILL_VALUES);
  }

  async #rate(worker: WorkerHandle, settleMs: number, seconds: number): Promise<Rate> {
    await sleep(settleMs);
    const sinceMs = Date.now();
    await sleep(seconds * 1000);
    return worker.call("rate", { sinceMs, untilMs: Date.now() });
  }

  /** Starts a node that was left behind, and waits until it has caught up, or time is over. */
  async #transfer(node: number, leader: number): Promise<Pick<Measurements, "mibPerSecond" | "putsBeside">> {
    const goal = (await this.#at(leader).call("status", null)).applied;
    const startMs = Date.now();
    await this.#at(node).call("startNode", null);
    while (Date.now() - startMs < TRANSFER_MS_MAX) {
      await sleep(POLL_MS);
      const { applied } = await this.#at(node).call("status", null);
      if (applied >= goal) break;
    }
    const { mibPerSecond, ...span } = await this.#at(node).call("transfer", null);
    const putsBeside = await this.#at(CLIENT).call(
      "rate",
      mibPerSecond > 0 ? span : { sinceMs: startMs, untilMs: Date.now() },
    );
    return { mibPerSecond, putsBeside };
  }

  async #overTcp(seconds: number): Promise<Measurements> {
    const from = this.#at(0);
    await from.call("startTcpRequests", this.#network.addressOf(1));
    const puts = await this.#rate(from, SETTLE_TCP_MS, seconds);
    const sinceMs = Date.now();
    await from.call("sendBulk", {
      host: this.#network.addressOf(2),
      bytes: FILL_BYTES,
      msMax: BULK_MS_MAX,
    });
    const putsBeside = await from.call("rate", { sinceMs, untilMs: Date.now() });
    await from.call("stopRequests", null);
    return { puts, mibPerSecond: await this.#at(2).call("takeBulkRate", null), putsBeside };
  }
}
