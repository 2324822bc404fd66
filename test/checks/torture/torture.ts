import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "../../../src/client/client.ts";
import { type OpenOptions, openClient } from "../../../src/client/open.ts";
import type { Slot } from "../../../src/core/base/ids.ts";
import type { Address } from "../../../src/core/base/seams.ts";
import type { NodeStatus } from "../../../src/core/wire/status-messages.ts";
import {
  History,
  historyLines,
  type Operation,
  type Violation,
} from "../../../src/lab/oracles/history/history.ts";
import { checkKey } from "../../../src/lab/oracles/history/key-checker.ts";
import { decodeTagged } from "../../../src/lab/workload/stored-value.ts";
import type { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { NodeCaller } from "../../framework/clusters/node-caller.ts";
import { etcdClientsOf } from "../../framework/clusters/packaged-cluster.ts";
import { faultOfCheck } from "../../framework/clusters/replicas.ts";
import { type EtcdCounts, EtcdWatcher, etcdCounts, operationsOf } from "./etcd-watcher.ts";
import { unexplainedKeys } from "./exported-history.ts";
import { ReplicaAgreement } from "./replica-agreement.ts";
import { chooseVictims, planRound, type RoundPlan } from "./round-plan.ts";
import { ShardMoves } from "./shard-moves.ts";
import { type StoreCounts, type StoreFault, StoreWorkload } from "./store-workload.ts";
import { Workload } from "./workload.ts";

/**
 * The longest time from when a majority is up to the next acknowledged write: an election and a recovery, on
 * a machine that may be busy with other things.
 */
const SERVICE_BACK_MS_MAX = 30_000;
/** How long the replicas may take to become alike after the load. */
const CONVERGE_MS_MAX = 30_000;
const POLL_MS = 10;
/** How often the replicas are compared. */
const WATCH_MS = 50;

export interface TortureOptions {
  /** How the clients connect; by default over UDP. */
  readonly access?: OpenOptions | undefined;
  readonly rounds: number;
  /** Clients with keys of their own, which they put, delete and get. */
  readonly clients: number;
  /** Clients that use every kind of operation, on keys that they share. */
  readonly storeClients: number;
  /** Clients with keys of their own that use the etcd listeners. With them, each etcd listener also has a watcher. */
  readonly etcdClients?: number;
  readonly thinkMsMax: number;
  /** Whether the keys are sharded, and move between groups all the time. */
  readonly isSharded?: boolean;
}

export interface TortureSummary {
  readonly rounds: number;
  readonly acknowledgedWrites: number;
  readonly unknownWrites: number;
  readonly reads: number;
  /** The calls that have failed and changed nothing: reads, and refused writes. */
  readonly failedCalls: number;
  readonly keys: number;
  readonly store: StoreCounts;
  /** Groups of shared keys whose every answer was explained. */
  readonly groups: number;
  readonly moves: number;
  readonly etcdApi: EtcdCounts;
  /** Ms from the moment when a majority was up to the first write that began later and was acknowledged. */
  readonly serviceBackMs: readonly number[];
  readonly violation: Violation | undefined;
}

/**
 * Kills and pauses nodes under load, round after round, and checks what the clients were told. Ends at the
 * first round that shows a broken promise.
 */
export class Torture {
  readonly history: History;
  #store: StoreWorkload | undefined;
  #moves: ShardMoves | undefined;
  #etcdWatchers: readonly EtcdWatcher[] = [];
  readonly #cluster: DevCluster;
  readonly #names: readonly string[];
  readonly #options: TortureOptions;
  readonly #random: SeededRandom;
  readonly #report: (line: string) => void;
  readonly #serviceBackMs: number[] = [];
  readonly #agreement = new ReplicaAgreement();
  #divergence: Violation | undefined;
  #isWatching = false;

  constructor(
    cluster: DevCluster,
    options: TortureOptions,
    deps: { readonly random: SeededRandom; readonly report: (line: string) => void },
  ) {
    const startMs = performance.now();
    this.history = new History(() => performance.now() - startMs);
    this.#cluster = cluster;
    this.#names = cluster.list().map(({ id }) => id);
    this.#options = options;
    this.#random = deps.random;
    this.#report = deps.report;
  }

  async run(): Promise<TortureSummary> {
    const cluster = this.#cluster;
    const { access, clients, storeClients, thinkMsMax, etcdClients = 0, isSharded = false } = this.#options;
    const urls = etcdClients > 0 ? cluster.etcdUrls() : [];
    const workload = await Workload.open(
      { cluster, access, clients, etcdClients, thinkMsMax },
      this.history,
      this.#random.fork(),
    );
    const store = await StoreWorkload.open(
      { cluster, access, clients: storeClients, thinkMsMax, isSharded },
      this.#random.fork(),
    );
    this.#store = store;
    const observer = await openClient(cluster.access);
    if (isSharded) this.#moves = new ShardMoves(observer, this.#random.fork());
    this.#etcdWatchers = urls.map((_, first) => new EtcdWatcher(etcdClientsOf(cluster), first, this.history));
    this.#isWatching = true;
    const watching = this.#watchReplicas(observer);
    const stop = async (): Promise<void> =>
      void (await Promise.all([workload.stop(), store.stop(), this.#moves?.stop()]));
    try {
      workload.start();
      store.start();
      await this.#moves?.start();
      const midway = await this.#rounds(workload, store, observer);
      await stop();
      const violation = midway ?? (await this.#finalCheck(workload, store, observer));
      return this.#summary(violation, store);
    } finally {
      await stop();
      this.#isWatching = false;
      await Promise.all([watching, ...this.#etcdWatchers.map((watcher) => watcher.stop())]);
      workload.close();
      store.close();
      observer.close();
    }
  }

  /** The history of all keys that have one writer, as lines of JSON. */
  get lines(): readonly string[] {
    return historyLines([...this.history.keys()].flatMap((key) => this.history.of(key)));
  }

  /** The requests that concern the keys of a violation, with their answers, one on a line. */
  linesOf({ key }: Violation): readonly string[] {
    const shared = this.#store?.linesOf(key) ?? [];
    return shared.length > 0 ? shared : historyLines(this.history.of(key));
  }

  async #rounds(workload: Workload, store: StoreWorkload, observer: Client): Promise<Violation | undefined> {
    const plans = this.#random.fork();
    const first = await this.#waitForService(this.history.order);
    if (first === undefined) return serviceMissing("at the start");
    for (let round = 1; round <= this.#options.rounds; round++) {
      const before = this.history.counts;
      const told = await this.#round(plans, observer);
      if (typeof told !== "string") return told;
      const after = this.history.counts;
      const delta = (name: keyof typeof after): number => after[name] - before[name];
      this.#report(
        `round ${round}: ${told}; ${delta("acknowledgedWrites")} writes, ${delta("unknownWrites")} unknown, ${delta("reads")} reads`,
      );
      const violation = this.#check(workload.keys.takeRetired()) ?? asViolation(store.checkRetired());
      if (violation !== undefined) return violation;
    }
    return undefined;
  }

  /** Runs one round. Returns a line about it, or what went wrong. */
  async #round(random: SeededRandom, observer: Client): Promise<string | Violation> {
    const names = this.#names;
    const plan = planRound(random);
    await sleep(plan.loadMs);
    const target = await this.#moves?.target(() => this.#statuses(observer));
    const leader = target?.leader ?? (await this.#leader(observer));
    const shown = (name: string): string =>
      name === leader ? `${name} (${target?.leader === undefined ? "leader" : target.role})` : name;
    const victims = chooseVictims(plan.kind, { names, leader }, random);
    const ended = this.#endedByItself();
    if (ended !== undefined) return ended;
    if (plan.kind === "pause") {
      const paused = target !== undefined && random.isLucky(0.5) ? random.pick(names) : leader;
      return this.#pause(plan, paused, shown(paused));
    }
    await this.#kill(victims, plan.killGapMs);
    // A group has three members, so any two nodes may be its majority.
    const quorum = target !== undefined ? names.length - 1 : Math.floor(names.length / 2) + 1;
    let up = names.length - victims.length;
    let backMs: number | undefined;
    const awaitService = async (): Promise<void> => {
      backMs = await this.#waitForService(this.history.order);
    };
    if (up >= quorum) await awaitService();
    await sleep(plan.downMs);
    for (const victim of victims) {
      this.#cluster.start(victim);
      up += 1;
      if (up === quorum) await awaitService();
      await sleep(plan.restartGapMs);
    }
    const killed = victims.map(shown).join(", ");
    const endedSince = this.#endedByItself();
    if (endedSince !== undefined) return endedSince;
    if (backMs === undefined) return serviceMissing(`after ${killed} had been killed`);
    this.#serviceBackMs.push(backMs);
    return `${killed} killed; back after ${Math.round(backMs)} ms`;
  }

  /** Pauses a node until the others have gone on without it, and for some time more. */
  async #pause(plan: RoundPlan, name: string, shown: string): Promise<string | Violation> {
    this.#cluster.pause(name);
    const backMs = await this.#waitForService(this.history.order);
    await sleep(plan.downMs);
    this.#cluster.resume(name);
    if (backMs === undefined) return serviceMissing(`after ${shown} had been paused`);
    this.#serviceBackMs.push(backMs);
    return this.#endedByItself() ?? `${shown} paused; back after ${Math.round(backMs)} ms`;
  }

  async #watchReplicas(observer: Client): Promise<void> {
    while (this.#isWatching) {
      for (const status of await this.#statuses(observer)) {
        const contradiction = status && this.#agreement.contradiction(status);
        if (contradiction !== undefined) this.#divergence ??= { key: "", message: contradiction };
      }
      await sleep(WATCH_MS);
    }
  }

  async #kill(victims: readonly string[], gapMs: number): Promise<void> {
    const gone: Promise<void>[] = [];
    for (const victim of victims) {
      gone.push(this.#cluster.kill(victim));
      if (gapMs > 0) await sleep(gapMs);
    }
    await Promise.all(gone);
  }

  /** Finds a node that ended without being killed. */
  #endedByItself(): Violation | undefined {
    const ended = this.#cluster.list().find(({ state }) => state !== "running");
    if (ended === undefined) return undefined;
    const lastLine = readFileSync(ended.log, "utf8").trimEnd().split("\n").at(-1);
    return { key: "", message: `${ended.id} ended by itself: ${lastLine ?? "it left no log"}` };
  }

  /** Ms until a write that was invoked after the moment `since` is acknowledged and all groups serve, or undefined. */
  async #waitForService(since: number): Promise<number | undefined> {
    const startMs = performance.now();
    while (this.history.lastAcknowledgedInvoked <= since) {
      if (performance.now() - startMs > SERVICE_BACK_MS_MAX) return undefined;
      await sleep(POLL_MS);
    }
    if ((await this.#moves?.isServed(SERVICE_BACK_MS_MAX)) === false) return undefined;
    return performance.now() - startMs;
  }

  async #leader(observer: Client): Promise<string> {
    for (const status of await this.#statuses(observer)) {
      if (status?.role === "leader" && status.serving) return status.name;
    }
    return this.#names[0] as string;
  }

  #statuses(observer: Client): Promise<readonly (NodeStatus | undefined)[]> {
    const ask = (endpoint: Address): Promise<NodeStatus | undefined> =>
      observer.status(endpoint, { timeoutMs: 1_000 }).catch(() => undefined);
    return Promise.all(this.#cluster.addresses().map(ask));
  }

  #check(keys: Iterable<string>): Violation | undefined {
    // The revisions of different groups are not one order.
    const known = (this.#moves === undefined ? this.history.violations[0] : undefined) ?? this.#divergence;
    if (known !== undefined) return known;
    for (const key of keys) {
      const verdict = checkKey(this.history.of(key));
      if (verdict.kind === "impossible") {
        return {
          key,
          message: `${describe(verdict.operation)}; possible were ${JSON.stringify(verdict.states)}`,
        };
      }
    }
    return undefined;
  }

  async #finalCheck(
    workload: Workload,
    store: StoreWorkload,
    observer: Client,
  ): Promise<Violation | undefined> {
    await workload.readAll(this.history.keys());
    const unread = [...this.history.keys()].find(
      (key) => this.history.of(key).at(-1)?.outcome.kind !== "read",
    );
    if (unread !== undefined) return { key: unread, message: "could not be read after the last round" };
    return (
      this.#check(this.history.keys()) ??
      unexplainedKeys(this.lines).map((key) => ({
        key,
        message: "its exported history is not linearizable",
      }))[0] ??
      asViolation(await store.finalCheck()) ??
      (await Promise.all(this.#etcdWatchers.map((watcher) => watcher.finalCheck()))).find(Boolean) ??
      (await this.#compareReplicas(observer))
    );
  }

  async #compareReplicas(observer: Client): Promise<Violation | undefined> {
    if (this.#moves === undefined) return (await this.#difference(observer)) ?? this.#replicaFault();
    // The last round may have only just started a node, and `kvadm check` gives each one a second to answer.
    const endMs = performance.now() + CONVERGE_MS_MAX;
    while ((await this.#statuses(observer)).includes(undefined) && performance.now() < endMs)
      await sleep(POLL_MS);
    const message = (await this.#moves.finalFault()) ?? (await faultOfCheck(this.#cluster));
    return this.#endedByItself() ?? (message === undefined ? undefined : { key: "", message });
  }

  /** Waits until all nodes are alike: the same slots applied, with the same digest over them. */
  async #difference(observer: Client): Promise<Violation | undefined> {
    const startMs = performance.now();
    for (;;) {
      const statuses = await this.#statuses(observer);
      const alike = new Set(
        statuses.map((status) => status && `${status.applied} ${status.digest} ${status.revision}`),
      );
      if (alike.size === 1 && !alike.has(undefined)) return undefined;
      if (performance.now() - startMs > CONVERGE_MS_MAX) {
        return { key: "", message: `the replicas did not become alike: ${[...alike].join(" | ")}` };
      }
      await sleep(100);
    }
  }

  /** Compares what each replica holds with what the last read of each key saw. */
  async #replicaFault(): Promise<Violation | undefined> {
    for (const [index, endpoint] of this.#cluster.addresses().entries()) {
      const caller = await NodeCaller.open(endpoint, this.#cluster.keyFile);
      try {
        const records = await caller.allRecords(0 as Slot, SERVICE_BACK_MS_MAX);
        for (const key of this.history.keys()) {
          const last = this.history.of(key).at(-1);
          const expected = last?.outcome.kind === "read" ? last.outcome.record : undefined;
          const record = records.get(key)?.record;
          const found = record && `${decodeTagged(record.value)} ${record.version} ${record.modRevision}`;
          if (found === (expected && `${expected.tag} ${expected.version} ${expected.modRevision}`)) continue;
          const name = this.#names[index];
          return {
            key,
            message: `${name} holds ${found ?? "nothing"}, read was ${expected?.tag ?? "nothing"}`,
          };
        }
      } finally {
        caller.close();
      }
    }
    return undefined;
  }

  #summary(
    violation: Violation | undefined,
    { counts: store, checked: groups }: StoreWorkload,
  ): TortureSummary {
    const keys = [...this.history.keys()].length;
    const rounds = this.#serviceBackMs.length;
    return {
      ...this.history.counts,
      rounds,
      failedCalls: operationsOf(this.history).filter(({ outcome }) => outcome.kind === "not-applied").length,
      keys,
      store,
      groups,
      moves: this.#moves?.count ?? 0,
      etcdApi: etcdCounts(this.history, this.#etcdWatchers),
      serviceBackMs: this.#serviceBackMs,
      violation,
    };
  }
}

function asViolation(fault: StoreFault | undefined): Violation | undefined {
  return fault && { key: fault.group, message: fault.message };
}

function serviceMissing(when: string): Violation {
  return { key: "", message: `the cluster did not serve for ${SERVICE_BACK_MS_MAX} ms ${when}` };
}

function describe({ client, action, outcome, invoked, returned }: Operation): string {
  const what = action.kind === "put" ? `put ${action.tag}` : action.kind;
  return `${client}'s ${what} over [${invoked}, ${returned}] cannot have answered ${JSON.stringify(outcome)}`;
}
