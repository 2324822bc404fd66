import type { Client } from "../../client/client.ts";
import { openClient } from "../../client/open.ts";
import { KvdError } from "../../core/base/errors.ts";
import { SystemCrypto } from "../../system/io/system-crypto.ts";
import { SystemRandom } from "../../system/io/system-random.ts";
import { pause } from "../../system/io/system-timers.ts";
import type { DevCluster } from "./cluster.ts";
import { Counter } from "./counter.ts";
import { runToEnd } from "./programs.ts";

const CLIENTS = 6;
/** Fewer counters than clients, to create contention. */
const COUNTERS = 3;
/** Longer than any fault, so that every request gets a definite outcome. */
const LONG_TIMEOUT = { timeoutMs: 60_000 };
const FAULT_MS_MAX = 2_000;
const FAULTS = ["kill", "pause", "restart"] as const;
const TARGETS = ["the leader", "the leader", "a node", "a node", "a majority", "all nodes"] as const;

export interface ChaosOptions {
  /** Seeds the fault schedule. Timing is not deterministic, so the affected requests vary between runs. */
  readonly seed: number;
  /** Stops further fault injection when aborted. */
  readonly signal: AbortSignal;
  /** Called with a description of each cluster event. */
  readonly tell: (event: string) => void;
}

export interface ChaosReport {
  readonly faults: number;
  readonly writes: number;
  readonly reads: number;
  /** The first guarantee that the cluster violated. */
  readonly violation: string | undefined;
}

/**
 * Kills, pauses and restarts nodes of a running cluster while clients increment and read counters, and checks every
 * answer. It leaves all nodes running. Unless a guarantee was violated, it also removes its keys.
 */
export class Chaos {
  readonly #cluster: DevCluster;
  readonly #options: ChaosOptions;
  readonly #prefix = `kvd-chaos/${new SystemRandom().bytes(6).toHex()}/`;
  readonly #counters = Array.from({ length: COUNTERS }, (_, index) => new Counter(`${this.#prefix}${index}`));
  readonly #counts = { faults: 0, writes: 0, reads: 0 };
  #draws = 0;
  #isLoading = true;
  #violation: string | undefined;

  constructor(cluster: DevCluster, options: ChaosOptions) {
    this.#cluster = cluster;
    this.#options = options;
  }

  async run(): Promise<ChaosReport> {
    const { access } = this.#cluster;
    const addresses = this.#cluster.addresses();
    await using judge = await openClient(access);
    // Each client starts at a different node, so that followers also serve reads.
    const loads = Array.from({ length: CLIENTS }, async (_, index) => {
      const first = index % addresses.length;
      await using client = await openClient({
        ...access,
        endpoints: [...addresses.slice(first), ...addresses.slice(0, first)],
      });
      await this.#checked(() => this.#load(client, index));
    });
    await this.#checked(async () => {
      while (!this.#options.signal.aborted && this.#violation === undefined) await this.#injectFault(judge);
    });
    this.#isLoading = false;
    await Promise.all(loads);
    if (this.#violation === undefined) await this.#checked(() => this.#checkEnd(judge));
    return { ...this.#counts, violation: this.#violation };
  }

  async #checked(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      const { message } = error as Error;
      this.#violation ??=
        error instanceof KvdError ? `a request failed after the nodes had recovered: ${message}` : message;
    }
  }

  async #load(client: Client, index: number): Promise<void> {
    const counter = this.#counters[index % COUNTERS] as Counter;
    while (this.#isLoading && this.#violation === undefined) {
      await counter.increment(async () =>
        numberIn((await client.modify(counter.key, { op: "incr" }, LONG_TIMEOUT)).value),
      );
      this.#counts.writes++;
      await this.#read(client, counter);
    }
  }

  async #read(client: Client, counter: Counter): Promise<void> {
    await counter.read(async () => {
      const { record } = await client.get(counter.key, LONG_TIMEOUT);
      return numberIn(record?.value);
    });
    this.#counts.reads++;
  }

  async #injectFault(judge: Client): Promise<void> {
    const cluster = this.#cluster;
    const { tell } = this.#options;
    await pause(this.#draw(FAULT_MS_MAX));
    this.#refuseEnded();
    const fault = this.#pick(FAULTS);
    const target = this.#pick(TARGETS);
    const names = await this.#namesOf(target, judge);
    const lastingMs = 100 + this.#draw(FAULT_MS_MAX);
    tell(`${fault} ${target} (${names.join(", ")})${fault === "restart" ? "" : ` for ${lastingMs} ms`}`);
    this.#counts.faults++;
    await Promise.all(
      names.map(async (name) => {
        if (fault === "restart") return cluster.restart(name);
        await cluster[fault](name);
        await pause(lastingMs);
        return fault === "kill" ? cluster.restart(name) : cluster.resume(name);
      }),
    );
    await cluster.waitForLeader(LONG_TIMEOUT.timeoutMs);
    tell(`serving; ${this.#counts.writes} writes and ${this.#counts.reads} reads checked so far`);
  }

  async #namesOf(target: (typeof TARGETS)[number], judge: Client): Promise<readonly string[]> {
    const names = this.#cluster.list().map(({ id }) => id);
    const first = this.#draw(names.length);
    const drawn = [...names.slice(first), ...names.slice(0, first)];
    if (target === "all nodes") return names;
    if (target === "a majority") return drawn.slice(0, Math.floor(names.length / 2) + 1).sort();
    if (target === "a node") return drawn.slice(0, 1);
    // Write responses come from the leader.
    return [(await judge.put(`${this.#prefix}leader`, "", LONG_TIMEOUT)).servedBy];
  }

  async #checkEnd(judge: Client): Promise<void> {
    this.#refuseEnded();
    for (const counter of this.#counters) await this.#read(judge, counter);
    const { keyFile } = this.#cluster;
    const key = keyFile === undefined ? [] : ["--key-file", keyFile];
    this.#options.tell("compare the data of all nodes");
    await runToEnd("kvadm", ["check", "--endpoints", this.#cluster.endpoints().join(","), ...key]);
    await judge.deleteRange({ prefix: this.#prefix, ...LONG_TIMEOUT });
  }

  #refuseEnded(): void {
    const ended = this.#cluster.list().find(({ state }) => state === "stopped");
    if (ended !== undefined) throw new Error(`${ended.id} exited unexpectedly; see ${ended.log}`);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#draw(items.length)] as Item;
  }

  /** A number in [0, limit) derived from the seed. */
  #draw(limit: number): number {
    const hash = new SystemCrypto().sha256(Buffer.from(`${this.#options.seed} ${this.#draws++}`));
    return Buffer.from(hash).readUInt32BE() % limit;
  }
}

/** An absent counter is 0. */
function numberIn(value: Uint8Array | undefined): number {
  return Number(new TextDecoder().decode(value));
}
