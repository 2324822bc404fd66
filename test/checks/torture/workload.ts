import type { Client } from "../../../src/client/client.ts";
import { type OpenOptions, openClient } from "../../../src/client/open.ts";
import type { History } from "../../../src/lab/oracles/history/history.ts";
import { KeyRing } from "../../../src/lab/workload/key-ring.ts";
import type { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { NodeCaller } from "../../framework/clusters/node-caller.ts";
import { etcdClientsOf } from "../../framework/clusters/packaged-cluster.ts";
import { EtcdWorker } from "./etcd-worker.ts";
import { Worker } from "./worker.ts";

export interface WorkloadOptions {
  /** How the clients connect; by default over UDP. */
  readonly access?: OpenOptions | undefined;
  readonly cluster: DevCluster;
  readonly clients: number;
  /** Further clients, which use the etcd listeners. */
  readonly etcdClients?: number;
  /** Each client waits up to this long between two requests. */
  readonly thinkMsMax: number;
}

/** Clients that never pause. Their puts, gets and deletes are all recorded in one history. */
export class Workload {
  readonly keys: KeyRing;
  readonly #workers: readonly Worker[];
  readonly #etcdWorkers: readonly EtcdWorker[];
  readonly #closeable: readonly { close(): void }[];
  #running: Promise<unknown> = Promise.resolve();

  private constructor(
    keys: KeyRing,
    workers: readonly Worker[],
    etcdWorkers: readonly EtcdWorker[],
    closeable: readonly { close(): void }[],
  ) {
    this.#etcdWorkers = etcdWorkers;
    this.keys = keys;
    this.#workers = workers;
    this.#closeable = closeable;
  }

  static async open(options: WorkloadOptions, history: History, random: SeededRandom): Promise<Workload> {
    const { cluster, thinkMsMax } = options;
    const names = Array.from({ length: options.clients }, (_, index) => `c${index + 1}`);
    const etcdNames = Array.from({ length: options.etcdClients ?? 0 }, (_, index) => `d${index + 1}`);
    const keys = new KeyRing([...names, ...etcdNames]);
    const clients = await Promise.all(names.map(() => openClient(options.access ?? cluster.access)));
    const callers = await Promise.all(
      cluster.addresses().map((endpoint) => NodeCaller.open(endpoint, cluster.keyFile)),
    );
    const workers = names.map((name, index) => {
      const client = clients[index] as Client;
      return new Worker({ name, client, callers, history, keys, random: random.fork(), thinkMsMax });
    });
    const connections = etcdClientsOf(cluster);
    const etcdWorkers = etcdNames.map(
      (name) => new EtcdWorker({ name, connections, history, keys, random: random.fork(), thinkMsMax }),
    );
    return new Workload(keys, workers, etcdWorkers, [...clients, ...callers, ...connections]);
  }

  start(): void {
    this.#running = Promise.all([...this.#workers, ...this.#etcdWorkers].map((worker) => worker.run()));
  }

  /** Resolves once every client has its last answer. Rejects when one of them failed in an unexpected way. */
  async stop(): Promise<void> {
    for (const worker of [...this.#workers, ...this.#etcdWorkers]) worker.stop();
    await this.#running;
  }

  /** Reads each key once, linearizably, and records that in the history. All clients share the work. */
  async readAll(keys: Iterable<string>): Promise<void> {
    const waiting = [...keys];
    const drain = async (worker: Worker): Promise<void> => {
      for (let key = waiting.pop(); key !== undefined; key = waiting.pop()) await worker.read(key);
    };
    await Promise.all(this.#workers.map(drain));
  }

  close(): void {
    for (const each of this.#closeable) each.close();
  }
}
