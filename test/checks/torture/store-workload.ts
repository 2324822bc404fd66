import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "../../../src/client/client.ts";
import { openClient } from "../../../src/client/open.ts";
import { CallLog, type StoreCall } from "../../../src/lab/oracles/history/call-log.ts";
import { callText } from "../../../src/lab/oracles/history/judgement.ts";
import { checkStore } from "../../../src/lab/oracles/history/store-checker.ts";
import { Violation } from "../../../src/lab/oracles/violation.ts";
import { HotKeys } from "../../../src/lab/workload/hot-keys.ts";
import type { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { StoreGroups } from "./store-groups.ts";
import { StoreWorker } from "./store-worker.ts";
import type { WorkloadOptions } from "./workload.ts";

const CLIENTS_PER_GROUP = 3;
/** Far more than a correct history needs. Reaching it counts as a fault. */
const CONFIGURATIONS_MAX = 200_000;

/** A broken promise, and the group of keys whose calls show it. */
export interface StoreFault {
  readonly group: string;
  readonly message: string;
}

interface StoreOptions extends WorkloadOptions {
  readonly isSharded: boolean;
}

export type StoreCounts = Record<"changes" | "reads" | "sequentialReads" | "refusals" | "unknown", number>;

/** Clients that use every kind of operation on keys that they share, checked by the model of the lab. */
export class StoreWorkload {
  /** A log for each order of revisions: one in all, or one for each tag of a sharded prefix. */
  readonly #logs = new Map<string, CallLog>();
  readonly #byGroup = new Map<string, { readonly hot: HotKeys; readonly calls: StoreCall[] }>();
  readonly #groups: StoreGroups;
  readonly #clients: readonly Client[];
  readonly #workers: readonly StoreWorker[];
  readonly #thinkMs: () => number;
  #running: Promise<unknown> = Promise.resolve();
  #isStopping = false;
  #fault: StoreFault | undefined;
  /** The number of groups whose whole history was explained. */
  checked = 0;

  private constructor(
    clients: readonly Client[],
    { thinkMsMax, isSharded }: StoreOptions,
    random: SeededRandom,
  ) {
    const logOf = ({ prefix }: HotKeys): CallLog => {
      const order = isSharded ? prefix : "";
      const log = this.#logs.get(order) ?? new CallLog();
      this.#logs.set(order, log);
      return log;
    };
    this.#groups = new StoreGroups(Math.ceil(clients.length / CLIENTS_PER_GROUP));
    this.#clients = clients;
    this.#workers = clients.map(
      (client, at) => new StoreWorker({ name: `s${at + 1}`, client, clients, logOf, random: random.fork() }),
    );
    this.#thinkMs = () => random.below(thinkMsMax + 1);
  }

  static async open(options: StoreOptions, random: SeededRandom): Promise<StoreWorkload> {
    const { cluster, clients, access = cluster.access } = options;
    const opened = await Promise.all(Array.from({ length: clients }, () => openClient(access)));
    return new StoreWorkload(opened, options, random);
  }

  get counts(): StoreCounts {
    const counts = { changes: 0, reads: 0, sequentialReads: 0, refusals: 0, unknown: 0 };
    for (const { answer, revision, level } of [...this.#logs.values()].flatMap(({ calls }) => calls)) {
      if (answer === undefined) counts.unknown++;
      else if (revision === undefined) counts.refusals++;
      else if (answer.kind === "result") counts.changes++;
      else counts[level === "sequential" ? "sequentialReads" : "reads"]++;
    }
    return counts;
  }

  start(): void {
    this.#running = Promise.all(
      this.#workers.map((worker, at) => this.#run(worker, Math.floor(at / CLIENTS_PER_GROUP))),
    );
  }

  /** Resolves once every client has its last answer. Rejects when one of them failed in an unexpected way. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#running;
  }

  /** Checks the groups that went out of use since the last call. */
  checkRetired(): StoreFault | undefined {
    return this.#check(this.#groups.takeRetired());
  }

  /** Reads and checks every group that is left. Call it after `stop`. */
  async finalCheck(): Promise<StoreFault | undefined> {
    const { names } = this.#groups;
    for (const name of names)
      await this.#record(name, async (hot) => this.#workers[0]?.range(hot, name, 100, "linearizable"));
    return this.#check(names);
  }

  /** One line for each call on a group, in the order in which they were made. */
  linesOf(group: string): readonly string[] {
    const calls = this.#byGroup.get(group)?.calls ?? [];
    return calls.toSorted((left, right) => left.invoked - right.invoked).map(callText);
  }

  close(): void {
    for (const client of this.#clients) client.close();
  }

  async #run(worker: StoreWorker, index: number): Promise<void> {
    while (!this.#isStopping) {
      const group = this.#groups.begin(index);
      const call = await this.#record(group, (hot) => worker.request(hot));
      this.#groups.ended(group, call !== undefined && call.answer === undefined);
      await sleep(this.#thinkMs());
    }
  }

  async #record(
    group: string,
    request: (hot: HotKeys) => Promise<StoreCall | undefined>,
  ): Promise<StoreCall | undefined> {
    const known = this.#byGroup.get(group) ?? { hot: new HotKeys(group), calls: [] };
    this.#byGroup.set(group, known);
    try {
      const call = await request(known.hot);
      if (call !== undefined) known.calls.push(call);
      return call;
    } catch (thrown) {
      if (!(thrown instanceof Violation)) throw thrown;
      this.#fault ??= { group, message: thrown.message };
      return undefined;
    }
  }

  #check(names: readonly string[]): StoreFault | undefined {
    if (this.#fault !== undefined) return this.#fault;
    for (const group of names) {
      const verdict = checkStore(this.#byGroup.get(group)?.calls ?? [], CONFIGURATIONS_MAX);
      if (verdict.kind === "gave-up")
        return { group, message: `no order of effects was found in ${verdict.configurations} steps` };
      if (verdict.kind === "impossible")
        return { group, message: `no order of effects explains ${callText(verdict.operation)}` };
      this.checked += 1;
    }
    return undefined;
  }
}
